/* Simple queries on the facts and the history of a group, which several parts of a diagnosis share.
 */
#include "agent/diagnose/facts.h"

#include <string.h>
#include <sys/param.h>

#include "agent/diagnose/parts.h"
#include "proto/group/pool.h"

#define RECURS_MIN_MS 1000

const struct glbp_member_view *glbp_facts_member(const struct glbp_group_facts *group,
                                                 const char *node)
{
    size_t n = group->status.members_n;
    size_t at = glbp_name_bound(group->members, n, sizeof(*group->members), node);
    return at < n && strcmp(group->members[at].node, node) == 0 ? &group->members[at] : NULL;
}

bool glbp_member_is_listed(const struct glbp_table *table, const struct glbp_member_view *member)
{
    return member->alive || table->n == 0 || glbp_pool_find(table, member->node) != NULL;
}

bool glbp_diagnose_recurs(const struct glbp_group_facts *group, uint64_t at_ms, struct glbp_now now)
{
    return at_ms != 0 && now.mono_ms < at_ms + MAX(RECURS_MIN_MS, 2 * group->config->hello_ms);
}

bool glbp_diagnose_is_full(const struct glbp_group_facts *group, struct glbp_now now)
{
    return glbp_diagnose_recurs(group, group->full_ms, now);
}

bool glbp_leader_is_probed(const struct glbp_group *group)
{
    const char *standby = glbp_group_table(group)->head.standby;
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group, (struct glbp_now){0}, i, &member); i++)
        if (strcmp(member.node, standby) == 0)
            return member.report.leader_reach != 0;
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    return status.state == GLBP_STANDBY;
}

struct glbp_node_history *glbp_history_find(const struct glbp_history *history, const char *node)
{
    size_t at = glbp_name_bound(history->nodes, history->n, sizeof(*history->nodes), node);
    bool found = at < history->n && strcmp(history->nodes[at].node, node) == 0;
    return found ? &history->nodes[at] : NULL;
}

/* True if the pool lists no other member, and none is alive. A node with a duplicate name does not
 * count as alone: it hears the others, but takes no part. */
bool glbp_diagnose_is_alone(const struct glbp_group_facts *group)
{
    for (size_t i = 0; i < group->status.members_n; i++)
        if (glbp_member_is_listed(group->table, &group->members[i]))
            return false;
    return !group->status.duplicate;
}

bool glbp_diagnose_is_silent(const struct glbp_group_facts *group,
                             const struct glbp_member_view *member)
{
    return !member->alive && !member->resigned && glbp_member_is_listed(group->table, member);
}

bool glbp_diagnose_is_host_silent(const struct glbp_group_facts *group, const char *node)
{
    const struct glbp_member_view *member = glbp_facts_member(group, node);
    const struct glbp_gateway *gateway = glbp_pool_find(group->table, node);
    return member != NULL && glbp_diagnose_is_silent(group, member) && gateway != NULL &&
           gateway->state == GLBP_GATEWAY_DOWN && gateway->agent == GLBP_AGENT_LOST;
}

bool glbp_diagnose_is_deaf(const struct glbp_group_facts *group)
{
    size_t responding = 0;
    for (size_t i = 0; i < group->status.members_n; i++) {
        const struct glbp_member_view *member = &group->members[i];
        const struct glbp_node_history *entry = glbp_history_find(group->history, member->node);
        if (member->alive)
            return false;
        responding += glbp_diagnose_is_silent(group, member) && entry != NULL &&
                      entry->silence.probed && !entry->probe.failed;
    }
    return group->status.minority && responding > 1;
}

/* True if the node's gateway has no weight, and this node leads and is not in a minority. Only the
 * leader can forget a node, and in a minority, silent nodes are probably beyond a partition. */
bool glbp_diagnose_may_forget(const struct glbp_group_facts *group, const char *node)
{
    const struct glbp_gateway *gateway = glbp_pool_find(group->table, node);
    return group->status.state == GLBP_ACTIVE && !group->status.minority && gateway != NULL &&
           glbp_pool_weight(group->table, gateway) == 0;
}

bool glbp_diagnose_url_stopped(const struct glbp_group_facts *group, const char *node)
{
    const struct glbp_gateway *gateway = glbp_pool_find(group->table, node);
    return gateway != NULL && glbp_pool_url_stopped(gateway) && gateway->agent == GLBP_AGENT_LIVE &&
           (gateway->reported_flags & GLBP_FLAG_HEALTHY) != 0 &&
           (group->leader_probed || strcmp(node, group->table->stamp.avg) != 0);
}
