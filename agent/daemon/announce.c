/* Tells the other agents what is wrong on this host, so that doctor on any host can report it. */
#include "agent/daemon/inside.h"

void glbp_agent_announce(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n && !agent->stopping; i++) {
        struct glbp_agent_group *group = &agent->groups[i];
        uint32_t flags = glbp_conditions_flags(&agent->conditions, group->section->core.name);
        if (!glbp_agent_handover_is_connected(agent))
            flags |= GLBP_FLAG_NO_HANDOVER;
        if (flags == group->announced)
            continue;
        group->announced = flags;
        struct glbp_input input = {.kind = GLBP_IN_COMMAND,
                                   .as.command = {.command = GLBP_CMD_ANNOUNCE, .value = flags}};
        (void)glbp_agent_step(agent, group, &input);
    }
}
