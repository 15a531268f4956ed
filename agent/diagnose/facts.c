/* Looks up members in the facts of a group. */
#include "agent/diagnose/facts.h"

#include <string.h>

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
