/* Asserts a group's invariants. Debug builds, which the tests use, do so after every step. */
#include "proto/group/group.h"

#include <string.h>

static void verify_members(const struct glbp_group *group)
{
    const struct glbp_members *members = &group->members;
    size_t selves = 0;
    GLBP_ASSERT(members->n >= 1 && members->n <= group->config.max_members);
    for (size_t i = 0; i < members->n; i++) {
        const struct glbp_member *member = &members->all[i];
        GLBP_ASSERT(i == 0 || strcmp(members->all[i - 1].node, member->node) < 0);
        GLBP_ASSERT(members->ids[i] == member->id);
        GLBP_ASSERT(!member->alive || member->lost_ms == 0);
        GLBP_ASSERT(!member->alive || !member->resigned);
        selves += member->self;
    }
    GLBP_ASSERT(selves == 1 && members->all[members->self_at].self);
    GLBP_ASSERT(members->all[members->self_at].id == group->me.id);
}

static void verify_senders(const struct glbp_senders *senders)
{
    size_t unproven = 0;
    for (size_t i = 1; i < senders->n; i++)
        GLBP_ASSERT(strcmp(senders->all[i - 1].node, senders->all[i].node) < 0);
    for (size_t i = 0; i < GLBP_UNPROVEN_MAX; i++)
        unproven += senders->unproven[i].node[0] != '\0';
    GLBP_ASSERT(unproven == senders->unproven_n);
}

/* Entries are sorted by name, and each has its own slot (rule G1). */
static void verify_table(const struct glbp_table *table)
{
    bool taken[GLBP_MEMBERS_MAX + 1] = {false};
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        GLBP_ASSERT(i == 0 || strcmp(table->gateways[i - 1].node, gateway->node) < 0);
        GLBP_ASSERT(gateway->slot >= 1 && gateway->slot < sizeof(taken) && !taken[gateway->slot]);
        taken[gateway->slot] = true;
    }
}

/* A leader follows itself and has its own table. No table's term exceeds the highest seen. */
static void verify_role(const struct glbp_group *group)
{
    const struct glbp_claims *claims = &group->claims;
    if (group->role.state == GLBP_ACTIVE) {
        GLBP_ASSERT(claims->present && strcmp(claims->avg, group->me.node) == 0);
        GLBP_ASSERT(strcmp(group->table.stamp.avg, group->me.node) == 0);
    }
    GLBP_ASSERT(group->table.stamp.term <= claims->term);
}

void glbp_group_verify(const struct glbp_group *group)
{
    verify_members(group);
    verify_senders(&group->senders);
    verify_table(&group->table);
    if (group->stall.begun_ms == 0)
        verify_role(group);
}
