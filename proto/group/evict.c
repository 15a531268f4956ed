/* Removes a gateway that has no agent, even if it passes its probes: on an operator's request from
 * any node (rule G15), or because its agent now runs in another cluster (rule T11). */
#include "proto/group/group.h"

#include <string.h>

#define REQUEST_HOLDS 3 /* a request outlasts an election */

static void evict(struct glbp_group *group, uint64_t tag)
{
    if (group->role.state != GLBP_ACTIVE)
        return;
    for (size_t i = 0; i < group->members.n; i++) {
        struct glbp_member *member = &group->members.all[i];
        if (member->alive || member->slot == 0 || glbp_name_tag(member->node) != tag)
            continue;
        glbp_member_unlist(member);
        glbp_due_change(group);
    }
}

static bool is_evictable(const struct glbp_group *group, const char *node)
{
    const struct glbp_gateway *gateway = glbp_pool_find(&group->table, node);
    return gateway != NULL && gateway->agent != GLBP_AGENT_LIVE;
}

bool glbp_evict_command(struct glbp_group *group, const char *node)
{
    if (!is_evictable(group, node))
        return false;
    memcpy(group->eviction.node, node, strlen(node) + 1);
    group->eviction.until_ms = group->now.mono_ms + REQUEST_HOLDS * (uint64_t)group->config.hold_ms;
    glbp_due_hello(group, 0);
    return true;
}

void glbp_evict_settle(struct glbp_group *group)
{
    struct glbp_eviction *request = &group->eviction;
    if (request->node[0] == '\0')
        return;
    if (group->now.mono_ms < request->until_ms && is_evictable(group, request->node))
        evict(group, glbp_name_tag(request->node));
    else
        request->node[0] = '\0';
}

void glbp_evict_hear(struct glbp_group *group)
{
    if (group->msg.report.evict != 0)
        evict(group, group->msg.report.evict);
}

/* Two clusters may use the same node names, so the URL has to match as well. */
void glbp_evict_foreign(struct glbp_group *group)
{
    const struct glbp_gateway *gateway = glbp_pool_find(&group->table, group->msg.node);
    if (gateway != NULL && strcmp(gateway->url, group->msg.report.url) == 0)
        evict(group, glbp_name_tag(gateway->node));
}
