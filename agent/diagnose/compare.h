/* Compares two evaluations, to find the conditions that began, changed or ended. */
#ifndef GLBP_DIAGNOSE_COMPARE_H
#define GLBP_DIAGNOSE_COMPARE_H

#include "agent/diagnose/condition.h"

enum glbp_transition {
    GLBP_BEGAN,
    GLBP_CHANGED, /* the same identity, with other parameters */
    GLBP_CLEARED,
    GLBP_INAPPLICABLE, /* it ended without an event, for example because its peer is gone */
    GLBP_UNCHECKED,    /* its outcome is unknown */
};

typedef void glbp_transition_fn(void *ctx, enum glbp_transition transition,
                                const struct glbp_condition *condition);

/* Reports the differences, endings first, and then replaces *active with a copy of *next. */
void glbp_conditions_update(struct glbp_conditions *active, const struct glbp_conditions *next,
                            struct glbp_now now, glbp_transition_fn *report, void *ctx);

#endif
