/* What a runner needs to know of the pool. The agent builds it, and sends it as JSON. Pure. */
#ifndef GLBP_ENTRY_VIEW_H
#define GLBP_ENTRY_VIEW_H

#include <jansson.h>

#include "agent/modes/entry/values.h"
#include "proto/types.h"

#define GLBP_ENTRY_STARTUP_MS 5000 /* rule E2 */

/* Why the runner must call nothing (rule E2). The numbers cross the control socket. */
enum glbp_entry_obstacle {
    GLBP_OBSTACLE_NONE,
    GLBP_OBSTACLE_NO_AGENT,
    GLBP_OBSTACLE_STARTING,
    GLBP_OBSTACLE_STALE,
    GLBP_OBSTACLE_UNLISTED,
    GLBP_OBSTACLE_NO_LABEL,
    GLBP_OBSTACLE_EMPTY,
};

/* How much of the cluster this host is in contact with (rule E4). */
enum glbp_entry_standing {
    GLBP_STANDING_LONE,
    GLBP_STANDING_MINORITY,
    GLBP_STANDING_HALF,
    GLBP_STANDING_QUORUM,
};

/* The state of the agent that a view is built from. Pointers are borrowed. */
struct glbp_entry_source {
    const struct glbp_table *table;
    const char *node;
    const char *labels; /* of this host's configuration */
    uint32_t hello_ms;
    uint64_t uptime_ms;
    uint64_t pool_age_ms; /* since a leader confirmed the table; GLBP_NEVER_MS if none has */
    uint64_t drain;
    const bool *gone; /* for each gateway of the table: see glbp_entry_reports_gone() */
};

/* With an obstacle, the other fields are empty. */
struct glbp_entry_view {
    enum glbp_entry_obstacle obstacle;
    enum glbp_entry_standing standing;
    uint32_t hosts_ahead; /* in the line of rule E3 */
    uint32_t hello_ms;
    uint64_t drain;   /* not 0; changes with each drain command (rule E9) */
    bool in_rotation; /* the entry may name this host */
    /* With --one: `rotation` has only healthy gateways, and `failing` none that merely awaits its
     * first check (rule E12). */
    bool health_known;

    char own[GLBP_VALUE_SIZE];       /* this host's value; "in" for --self */
    char first[GLBP_VALUE_SIZE];     /* the value of the first host in line */
    char shared[GLBP_VALUE_SIZE];    /* a value that two live hosts have, or "" */
    char unlabelled[GLBP_NODE_SIZE]; /* a gateway that has weight but no value, or "" */

    struct glbp_values rotation; /* what the entry may contain; "in" or "out" for --self */
    struct glbp_values failing;  /* the values of gateways that may yet recover (rule E11) */
    struct glbp_values listed;   /* the values of all gateways in the pool */
};

/* Whether an agent's current hello shows that its gateway is gone, or was taken out on purpose. */
bool glbp_entry_reports_gone(const struct glbp_report *report);

/* Makes *ret a view with this obstacle. */
void glbp_entry_view_block(enum glbp_entry_obstacle obstacle, struct glbp_entry_view *ret);

void glbp_entry_view_build(const struct glbp_entry_source *source, enum glbp_entry_mode mode,
                           const char *label, struct glbp_entry_view *ret);

void glbp_entry_view_copy(const struct glbp_entry_view *view, struct glbp_entry_view *ret);

/* Completes the sentence "the runner waits, because ...". */
const char *glbp_entry_obstacle_text(enum glbp_entry_obstacle obstacle);

/* A new reference, or NULL if out of memory. */
json_t *glbp_entry_view_encode(const struct glbp_entry_view *view);

/* Returns false, and leaves *ret undefined, if `json` is not a valid view. */
bool glbp_entry_view_decode(json_t *json, struct glbp_entry_view *ret);

#endif
