/* Conditions of this host's handover service (rules H4 to H6). */
#include "agent/diagnose/parts.h"

/* True if this host's gateway is healthy in any group. Only then is a missing nginx reported, since
 * it probably runs under another PID file. If nginx has stopped, the checks report that. */
static bool is_any_gateway_healthy(const struct glbp_facts *facts)
{
    for (size_t i = 0; i < facts->groups_n; i++)
        if (glbp_has_flag(&facts->groups[i].status.report, GLBP_FLAG_HEALTHY))
            return true;
    return false;
}

void glbp_diagnose_handover(const struct glbp_facts *facts, struct glbp_conditions *list)
{
    const struct glbp_handover_link *link = facts->handover;
    if (link == NULL || link->presence == GLBP_HANDOVER_UNUSED)
        return;

    bool is_steady = glbp_handover_link_is_steady(link, facts->now.mono_ms);
    if (link->presence == GLBP_HANDOVER_LOST) {
        if (is_steady)
            glbp_conditions_add(list, GLBP_COND_HANDOVER_LOST,
                                (struct glbp_finding){.group = NULL});
        return;
    }

    struct glbp_finding finding = {.detail = link->report.detail};
    switch (link->report.state) {
    case GLBP_NGINX_CROWDED:
        glbp_conditions_add(list, GLBP_COND_OLD_WORKERS, finding);
        break;
    case GLBP_NGINX_FULL:
        finding.variant = GLBP_VARIANT_TOO_MANY_WORKERS;
        glbp_conditions_add(list, GLBP_COND_OLD_WORKERS, finding);
        break;
    case GLBP_NGINX_UNCONFIRMED:
        glbp_conditions_add(list, GLBP_COND_HANDOVER_FAILING, finding);
        break;
    case GLBP_NGINX_INACCESSIBLE:
        finding.variant = GLBP_VARIANT_NGINX_INACCESSIBLE;
        glbp_conditions_add(list, GLBP_COND_HANDOVER_FAILING, finding);
        break;
    case GLBP_NGINX_ABSENT:
        finding.variant = GLBP_VARIANT_NGINX_ABSENT;
        if (is_steady && is_any_gateway_healthy(facts))
            glbp_conditions_add(list, GLBP_COND_HANDOVER_FAILING, finding);
        break;
    case GLBP_NGINX_READY:
    case GLBP_NGINX_STATES:
        break;
    }
}
