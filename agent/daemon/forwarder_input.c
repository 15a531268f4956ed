/* Applies the forwarder's reports, and changes of its routes, to the groups. */
#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "agent/modes/forward/roster.h"

static void refresh_label(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    bool had_route = group->forwarder.has_route;
    glbp_agent_forwarder_look_up(group, &group->section->addresses);
    if (group->forwarder.has_route != had_route && !agent->stopping)
        glbp_agent_configure_group(agent, group, group->section);
}

void glbp_agent_forwarder_refresh(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n; i++)
        refresh_label(agent, &agent->groups[i]);
}

int glbp_agent_forwarder_report(struct glbp_agent *agent, const struct glbp_control_request *req,
                                json_t **ret_result, char *err, size_t errcap)
{
    struct glbp_agent_group *group = glbp_agent_find_group(agent, req->group);
    if (group == NULL || group->section->addresses.n == 0) {
        (void)snprintf(err, errcap, "the agent has no addresses for group %s: run glbpctl reload",
                       req->group);
        return GLBP_E_REFUSED;
    }
    if (glbp_agent_forwarder_holders(group) == NULL)
        agent->snapshot_stale = true; /* so that the other agents learn of it at once */
    group->forwarder.holders = req->report;
    group->forwarder.until_ms = glbp_clock_mono_ms() + GLBP_REPORT_TTL_MS;
    group->forwarder.reports++;
    refresh_label(agent, group);
    glbp_agent_handover_update(agent); /* it must see each table that the forwarder gets */
    *ret_result = glbp_roster_encode(group->group, glbp_agent_recovery_ms(group->section),
                                     group->section->hang_grace_ms, glbp_clock_mono_ms());
    return 0;
}
