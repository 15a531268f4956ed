/* The order of drains (rule G8). When all gateways drain, only the last keeps traffic: the others
 * may already be stopping.
 *
 * Each drain has a ticket, greater than all that were known when it began. The leader writes the
 * result into the weights. */
#include "proto/group/group.h"

#define FIRST_TICKET 1 /* 0 means that a gateway does not drain */

uint64_t glbp_group_next_drain_ticket(const struct glbp_group *group, struct glbp_now now)
{
    uint64_t last = now.wall_ms; /* orders drains that cannot see each other */
    for (size_t i = 0; i < group->members.n; i++)
        if (group->members.all[i].drain_ticket > last)
            last = group->members.all[i].drain_ticket;
    return last < GLBP_UINT53_MAX ? last + 1 : GLBP_UINT53_MAX;
}

/* Takes the ticket from the member's hello, or assigns one. A hello has no ticket if its agent is
 * older, has restarted, or drains because of a check. Such a drain ranks last only if the same
 * process had the gateway in rotation until now. Otherwise it ranks first: it may have begun long
 * ago, and must not take the traffic from the gateway that keeps it. */
void glbp_drain_update(const struct glbp_group *group, struct glbp_member *member,
                       bool was_in_rotation)
{
    if (!glbp_has_flag(&member->report, GLBP_FLAG_DRAINING))
        member->drain_ticket = 0;
    else if (member->report.drain_ticket != 0)
        member->drain_ticket = member->report.drain_ticket;
    else if (member->drain_ticket == 0)
        member->drain_ticket =
            was_in_rotation ? glbp_group_next_drain_ticket(group, group->now) : FIRST_TICKET;
}

void glbp_drain_learn(const struct glbp_group *group, struct glbp_member *member,
                      const struct glbp_gateway *gateway)
{
    if (gateway->drain_ticket != 0)
        member->drain_ticket = gateway->drain_ticket;
    glbp_drain_update(group, member, false);
}

/* True if `gateway` should keep the traffic instead of `keeper`. One whose URL has stopped
 * responding loses, and otherwise the later drain wins. Entries are visited in name order, so the
 * greater name wins a tie, in every group alike. */
static bool takes_over(const struct glbp_gateway *gateway, const struct glbp_gateway *keeper)
{
    if (glbp_pool_url_stopped(gateway) != glbp_pool_url_stopped(keeper))
        return glbp_pool_url_stopped(keeper);
    return gateway->drain_ticket >= keeper->drain_ticket;
}

void glbp_drain_apply(struct glbp_table *draft)
{
    if (glbp_pool_serving(draft) > 0)
        return;
    struct glbp_gateway *keeper = NULL;
    for (size_t i = 0; i < draft->n; i++) {
        struct glbp_gateway *gateway = &draft->gateways[i];
        if (gateway->state == GLBP_GATEWAY_DRAINING && gateway->weight > 0 &&
            (keeper == NULL || takes_over(gateway, keeper)))
            keeper = gateway;
    }
    for (size_t i = 0; i < draft->n; i++)
        if (draft->gateways[i].state == GLBP_GATEWAY_DRAINING && &draft->gateways[i] != keeper)
            glbp_pool_withhold(&draft->gateways[i]);
}
