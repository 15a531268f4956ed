/* Invariants of panic mode (rule G16), the fallback (rule G22) and slow start (rule G17). That they
 * end after the faults do is checked by sim_check_truth(). */
#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

/* As far as the leader knows, the gateway is running, and out only because of its checks. */
static bool is_available(struct sim_check *check, struct sim_host *avg,
                         const struct glbp_gateway *gateway)
{
    const struct sim_host *host = sim_check_host_named(check, gateway->node);
    struct glbp_member_view view;
    return host && gateway->reported_flags == 0 && sim_check_sees(avg, gateway->node, &view) &&
           view.alive && view.report.panic_weight > 0 &&
           check->hosts[avg->index].evidence[host->index].failures == 0;
}

static void check_panic(struct sim_check *check, struct sim_host *avg,
                        const struct glbp_table *table)
{
    size_t healthy = 0, kept = 0, left_out = 0;
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        if (gateway->state == GLBP_GATEWAY_DOWN)
            left_out += is_available(check, avg, gateway);
        else if (!glbp_pool_is_reserve(gateway))
            healthy++;
        else if ((gateway->reported_flags & GLBP_FLAG_DRAINING) != 0 || gateway->weight == 0)
            sim_fail(check->world, "G16: %s keeps %s, which was taken out", avg->label,
                     gateway->node);
        else
            kept++;
    }
    bool below = 100 * healthy < avg->config.panic_threshold * (healthy + kept + left_out);
    bool panics = (table->head.flags & GLBP_HEAD_PANIC) != 0;
    if (panics != below || (below ? left_out : kept) > 0)
        sim_fail(check->world, "G16: %s has %zu healthy, keeps %zu, leaves out %zu; threshold %u",
                 avg->label, healthy, kept, left_out, avg->config.panic_threshold);
}

static void check_fallback(struct sim_check *check, struct sim_host *avg,
                           const struct glbp_table *table)
{
    bool has_traffic = false;
    for (size_t i = 0; i < table->n; i++)
        has_traffic = has_traffic || glbp_pool_weight(table, &table->gateways[i]) > 0;
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        bool listed = glbp_pool_fallback_weight(gateway) > 0;
        if (listed && (has_traffic || (gateway->reported_flags & GLBP_FLAG_DRAINING) != 0))
            sim_fail(check->world, "G22: %s offers %s as a fallback", avg->label, gateway->node);
    }
}

static bool is_ramp_right(const struct sim_host *avg, const struct glbp_gateway *gateway)
{
    if (avg->config.slow_start_ms == 0)
        return gateway->ramp_step == 0;
    if (gateway->state == GLBP_GATEWAY_DOWN)
        return glbp_grace_to_entry(gateway->reported_flags, GLBP_GRACE_NONE) != 0 ||
               gateway->ramp_step == 1;
    if (gateway->state == GLBP_GATEWAY_DRAINING)
        return gateway->ramp_step == 1;
    uint32_t exact = gateway->full_weight * gateway->ramp_step;
    uint32_t given = gateway->weight * GLBP_RAMP_STEPS;
    return gateway->ramp_step == 0 || (given >= exact && given < exact + GLBP_RAMP_STEPS);
}

void sim_check_policies(struct sim_check *check, struct sim_host *avg,
                        const struct glbp_table *table)
{
    check_panic(check, avg, table);
    check_fallback(check, avg, table);
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        if (!is_ramp_right(avg, gateway))
            sim_fail(check->world, "G17: %s gives %s weight %u of %u at step %u", avg->label,
                     gateway->node, gateway->weight, gateway->full_weight, gateway->ramp_step);
    }
}
