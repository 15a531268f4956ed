#include "agent/diagnose/compare.h"

#include <string.h>

static bool has_changed(const struct glbp_condition *old, const struct glbp_condition *current)
{
    return old->variant != current->variant || old->value != current->value ||
           (!glbp_condition_quotes(current) && strcmp(old->detail, current->detail) != 0);
}

/* Decides how a condition that is missing from `next` has ended. If that list is full, the
 * condition may only have been dropped, so it is not reported as cleared. */
static enum glbp_transition ending_of(const struct glbp_condition *gone,
                                      const struct glbp_conditions *next)
{
    bool full = glbp_condition_is_warning(gone) ? next->warnings_n == GLBP_WARNINGS_MAX
                                                : next->n - next->warnings_n >= GLBP_FINDINGS_MAX;
    return full ? GLBP_UNCHECKED : GLBP_CLEARED;
}

void glbp_conditions_update(struct glbp_conditions *active, const struct glbp_conditions *next,
                            struct glbp_now now, glbp_transition_fn *report, void *ctx)
{
    for (size_t i = 0; i < active->n; i++)
        if (glbp_conditions_find(next, &active->items[i]) == NULL)
            report(ctx, ending_of(&active->items[i], next), &active->items[i]);
    struct glbp_now since[GLBP_CONDITIONS_MAX];
    for (size_t i = 0; i < next->n; i++) {
        struct glbp_condition current = next->items[i];
        const struct glbp_condition *old = glbp_conditions_find(active, &current);
        since[i] = old != NULL ? old->since : now;
        current.since = since[i];
        if (old == NULL || has_changed(old, &current))
            report(ctx, old == NULL ? GLBP_BEGAN : GLBP_CHANGED, &current);
    }
    for (size_t i = 0; i < next->n; i++) {
        active->items[i] = next->items[i];
        active->items[i].since = since[i];
    }
    active->n = next->n;
    active->truncated = next->truncated;
    active->warnings_n = next->warnings_n;
}
