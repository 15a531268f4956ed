/* Runs the parts of a diagnosis. */
#include <string.h>

#include "agent/diagnose/parts.h"
#include "proto/group/pool.h"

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

void glbp_diagnose(const struct glbp_facts *facts, struct glbp_host_history *history,
                   struct glbp_diagnosis *ret)
{
    struct glbp_conditions *list = &ret->conditions;
    list->n = 0;
    list->warnings_n = 0;
    bool rejecting = glbp_diagnose_network(facts, list); /* first, as it causes many others */
    glbp_diagnose_peers(facts, rejecting, ret);
    glbp_diagnose_host(facts, history, list);
    for (size_t i = 0; i < facts->groups_n; i++) {
        const struct glbp_group_facts *group = &facts->groups[i];
        glbp_diagnose_problems(group, facts->now, list);
        bool explained = glbp_diagnose_checks(group, facts->now, list);
        glbp_diagnose_pool(group, facts->now, explained, list);
        glbp_diagnose_forwarder(facts, group, list);
        glbp_diagnose_entries(facts, group, list);
    }
}
