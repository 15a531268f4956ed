/* Shares what probes found about each gateway's URL (rule G18). The table carries the leader's
 * results. The leader's own URL is probed by the standby, which reports in its hellos. */
#include "proto/group/group.h"

#include <string.h>

void glbp_reach_set(struct glbp_group *group, struct glbp_member *member, uint32_t reach)
{
    struct glbp_probing *probing = &member->probing;
    if (probing->reach == reach)
        return;
    if (((probing->reach ^ reach) & GLBP_REACH_PATH_HIDDEN) != 0)
        probing->status = 0; /* it was the usual status of the other URL */
    probing->reach = (uint8_t)reach;
    glbp_due_change(group);
}

bool glbp_reach_is_reported(const struct glbp_group *group, const struct glbp_member *member)
{
    return group->role.state == GLBP_STANDBY && strcmp(member->node, group->claims.avg) == 0;
}

void glbp_reach_learn(struct glbp_group *group, struct glbp_member *member,
                      const struct glbp_gateway *gateway)
{
    if (gateway->reach == 0 || strcmp(gateway->url, member->report.url) != 0)
        return;
    if (glbp_reach_is_reported(group, member) && member->probing.reach != 0)
        glbp_reach_set(group, member,
                       member->probing.reach | (gateway->reach & GLBP_REACH_RESPONDED));
    else
        glbp_reach_set(group, member, gateway->reach);
}

uint32_t glbp_reach_of_leader(struct glbp_group *group)
{
    const struct glbp_member *leader = glbp_member_find(group, group->claims.avg);
    return leader != NULL && glbp_reach_is_reported(group, leader) ? leader->probing.reach : 0;
}

void glbp_reach_hear(struct glbp_group *group)
{
    const struct glbp_message *msg = &group->msg;
    if (msg->report.leader_reach != 0 && strcmp(msg->follows.node, group->me.node) == 0 &&
        strcmp(msg->node, group->table.head.standby) == 0)
        glbp_reach_set(group, glbp_member_self(group), msg->report.leader_reach);
}
