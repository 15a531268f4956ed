/* Panic mode (rule G16). When most checks fail at once, the cause is probably shared, and the few
 * gateways that still pass could not carry all the traffic.
 *
 * The result is written into states and weights, so that agents, exports and clients follow it
 * without knowing the rule.
 *
 * Without a threshold, the same reserve is the fallback of the exports while no gateway has weight
 * (rule G22). */
#include "proto/group/group.h"

/* The weight that an unhealthy gateway would get in panic mode; 0 if it stays out. */
static uint32_t reserve_weight(struct glbp_group *group, const struct glbp_gateway *gateway)
{
    const struct glbp_member *member = glbp_member_find(group, gateway->node);
    if (glbp_has_flag(&member->report, GLBP_FLAG_HEALTHY | GLBP_FLAG_DRAINING) ||
        member->probing.closed || member->probing.host_gone)
        return 0;
    return member->report.panic_weight;
}

/* True if the healthy gateways are less than panic_threshold percent of those that could take
 * traffic. A healthy one counts even while it drains, so that a drain cannot cause a panic. */
static bool is_below_threshold(struct glbp_group *group)
{
    const struct glbp_table *draft = &group->decision.draft;
    size_t healthy = 0;
    size_t unhealthy = 0;
    for (size_t i = 0; i < draft->n; i++) {
        healthy += glbp_pool_alive(&draft->gateways[i]);
        unhealthy += reserve_weight(group, &draft->gateways[i]) > 0;
    }
    return 100 * healthy < group->config.panic_threshold * (healthy + unhealthy);
}

void glbp_panic_apply(struct glbp_group *group)
{
    struct glbp_table *draft = &group->decision.draft;
    if (group->config.panic_threshold == 0 || !is_below_threshold(group))
        return;
    for (size_t i = 0; i < draft->n; i++) {
        struct glbp_gateway *gateway = &draft->gateways[i];
        uint32_t weight = reserve_weight(group, gateway);
        if (weight == 0)
            continue;
        gateway->state = GLBP_GATEWAY_SUSPECT;
        gateway->weight = weight;
    }
}

void glbp_panic_list_fallback(struct glbp_group *group)
{
    struct glbp_table *draft = &group->decision.draft;
    for (size_t i = 0; i < draft->n; i++)
        if (glbp_pool_alive(&draft->gateways[i]) && draft->gateways[i].weight > 0)
            return;
    for (size_t i = 0; i < draft->n; i++)
        if (draft->gateways[i].state == GLBP_GATEWAY_DOWN)
            draft->gateways[i].withheld_weight = reserve_weight(group, &draft->gateways[i]);
}
