/* Expired certificates (rule G19). Clients reject such a gateway, so it gets no new traffic while
 * another can take it. It is not marked down: it keeps its connections, and if all have expired,
 * their checks still decide between them.
 *
 * The leader writes the result into the weights. */
#include "proto/group/group.h"

/* True if the gateway is not down and has weight, even if it drains. A draining one then keeps the
 * traffic by rule G8, so that a deploy waits instead of sending every client to a certificate
 * error. */
static bool can_take_traffic(const struct glbp_gateway *gateway)
{
    return glbp_pool_alive(gateway) && gateway->weight > 0;
}

static bool has_unexpired_gateway(const struct glbp_table *draft)
{
    for (size_t i = 0; i < draft->n; i++)
        if (can_take_traffic(&draft->gateways[i]) && !glbp_pool_is_expired(&draft->gateways[i]))
            return true;
    return false;
}

uint64_t glbp_expiry_apply(struct glbp_group *group)
{
    struct glbp_table *draft = &group->decision.draft;
    uint64_t next_ms = GLBP_NEVER_MS;
    if (!has_unexpired_gateway(draft))
        return next_ms;
    for (size_t i = 0; i < draft->n; i++) {
        struct glbp_gateway *gateway = &draft->gateways[i];
        if (!can_take_traffic(gateway) || !glbp_pool_is_expired(gateway))
            continue;
        uint64_t due_ms = glbp_member_find(group, gateway->node)->withhold_ms;
        if (due_ms <= group->now.mono_ms)
            glbp_pool_withhold(gateway);
        else if (due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}
