/* The active warnings. Each evaluation lists them anew, and the differences are recorded. */
#ifndef GLBP_WARNING_LIST_H
#define GLBP_WARNING_LIST_H

#include "proto/types.h"

#define GLBP_WARNINGS     32 /* active at one time */
#define GLBP_WARNING_SIZE 384

struct glbp_agent;
struct glbp_agent_group;

/* A warning is identified by its text, which must not change while it is active. */
struct glbp_warning {
    const char *mnemonic;                 /* NULL: its start and its end are logged elsewhere */
    bool logged;                          /* the module that found it has logged its start */
    const struct glbp_agent_group *group; /* optional fields of its events */
    const char *reason;
    char node[GLBP_NODE_SIZE];
    char text[GLBP_WARNING_SIZE];
    uint64_t since_ms; /* set by the list */
};

struct glbp_warnings {
    size_t n, next_n;
    struct glbp_warning active[GLBP_WARNINGS];
    struct glbp_warning next[GLBP_WARNINGS]; /* of the evaluation in progress */
    const char *shown[GLBP_WARNINGS];        /* the texts of `active` */
};

/* Adds a copy to the evaluation in progress, if there is room. */
void glbp_warnings_add(struct glbp_warnings *warnings, const struct glbp_warning *warning);

/* Ends the evaluation, and records the warnings that have cleared or are new. */
void glbp_warnings_commit(struct glbp_agent *agent);

/* Records the end of a warning. outcome: such as "cleared". */
void glbp_warning_end(struct glbp_agent *agent, const struct glbp_warning *warning,
                      uint64_t subject, const char *outcome);

#endif
