/* The problems that a group has reported in an event, and not yet reported as resolved. */
#ifndef GLBP_DIAGNOSE_PROBLEMS_H
#define GLBP_DIAGNOSE_PROBLEMS_H

#include "agent/diagnose/compare.h"
#include "agent/diagnose/facts.h"

struct glbp_problem {
    struct glbp_event event; /* with which it began */
    bool unchecked;          /* this node has stopped checking it, and has reported that */
};

struct glbp_problems {
    size_t n;
    struct glbp_problem *items; /* room for GLBP_WARNINGS_MAX */
};

/* Records or clears the problem that the event reports, if any. */
void glbp_problems_note(struct glbp_problems *problems, const struct glbp_event *event);

typedef void glbp_problem_end_fn(void *ctx, enum glbp_transition outcome,
                                 const struct glbp_condition *condition,
                                 const struct glbp_event *begin);

/* Reports the problems that have ended without an event, for example because their node is gone. */
void glbp_problems_expire(const struct glbp_group_facts *group, struct glbp_now now,
                          glbp_problem_end_fn *report, void *ctx);

#endif
