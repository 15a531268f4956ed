/* Sums up this host's conditions in the flags of a hello. */
#include <string.h>

#include "agent/diagnose/diagnose.h"

/* True if the hellos should announce the condition, so that doctor on other hosts points to this
 * one. Most findings are left out: they either show on every host, or the operator caused them on
 * purpose. */
static bool should_announce(const struct glbp_condition *condition)
{
    if (condition->secondary)
        return false;
    if (condition->code == GLBP_COND_URL_FAILS) /* the table has it, and NAT can cause it */
        return false;
    return glbp_condition_is_warning(condition) || condition->code == GLBP_COND_CHECK_GETS_PAGE ||
           condition->code == GLBP_COND_PEER_UNRESOLVED;
}

uint32_t glbp_conditions_flags(const struct glbp_conditions *list, const char *group)
{
    uint32_t flags = 0;
    for (size_t i = 0; i < list->n; i++) {
        const struct glbp_condition *condition = &list->items[i];
        if (condition->group[0] != '\0' && strcmp(condition->group, group) != 0)
            continue;
        if (condition->code == GLBP_COND_NO_FORWARDER)
            flags |= GLBP_FLAG_NO_FORWARDER;
        else if (should_announce(condition))
            flags |= GLBP_FLAG_WARNS;
    }
    return flags;
}
