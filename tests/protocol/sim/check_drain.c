/* The order of drains (rule G8). The expected order comes from the simulator's own clock, not from
 * the tickets or the hosts' clocks. */
#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

static bool all_agents_run(const struct sim_world *world)
{
    for (size_t i = 0; i < world->hosts_n; i++)
        if (!world->hosts[i].group || world->hosts[i].leaving)
            return false;
    return true;
}

void sim_check_drain_command(struct sim_check *check, struct sim_host *host,
                             const struct glbp_input *in)
{
    struct sim_watched *seen = &check->hosts[host->index];
    struct glbp_group_status status;
    sim_host_status(host, &status);
    if (in->as.command.command == GLBP_CMD_UNDRAIN) {
        seen->drained_ms = 0;
    } else if (in->as.command.command == GLBP_CMD_DRAIN && !status.commands.drain) {
        seen->drained_ms = check->world->now_ms;
        seen->drain_unheard = !all_agents_run(check->world);
        seen->drain_unlisted = !status.follows; /* without a table, only its clock orders it */
    }
}

static bool is_awake_since(const struct sim_host *host, uint64_t ms)
{
    return !host->stalled && host->resumed_ms < ms;
}

/* The ticket is in the tables and in the hellos of the process that drained. An agent that was not
 * running at the time may see neither. */
static bool has_known_place(const struct sim_check *check, const struct sim_host *host)
{
    const struct sim_watched *seen = &check->hosts[host->index];
    bool same_process = host->group && !host->leaving && host->started_ms <= seen->drained_ms;
    return !seen->drain_unlisted && (same_process || !seen->drain_unheard);
}

/* True if `first` drained so long before `second` that all three hosts must have known of it. */
static bool drained_before(const struct sim_check *check, const struct sim_host *avg,
                           const struct sim_host *first, const struct sim_host *second)
{
    if (!check->steady_links || !first || !second)
        return false;
    uint64_t first_ms = check->hosts[first->index].drained_ms;
    uint64_t second_ms = check->hosts[second->index].drained_ms;
    return first_ms != 0 && first_ms + first->config.hold_ms < second_ms &&
           has_known_place(check, second) && is_awake_since(first, first_ms) &&
           is_awake_since(second, first_ms) && is_awake_since(avg, first_ms);
}

/* A drain that a leader does not list may lose its place, and then ranks first. */
static void note_unlisted_drains(struct sim_check *check, const struct glbp_table *table)
{
    for (size_t i = 0; i < check->world->hosts_n; i++)
        if (glbp_pool_find(table, check->world->hosts[i].node) == NULL)
            check->hosts[i].drain_unlisted = true;
}

void sim_check_drains(struct sim_check *check, struct sim_host *avg, const struct glbp_table *table)
{
    const struct glbp_gateway *keeper = NULL;
    note_unlisted_drains(check, table);
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        if (gateway->state != GLBP_GATEWAY_DRAINING || glbp_pool_weight(table, gateway) == 0)
            continue;
        if (keeper)
            sim_fail(check->world, "G8: %s and %s both drain, and get traffic", keeper->node,
                     gateway->node);
        keeper = gateway;
    }
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        if (gateway->withheld_weight == 0 || gateway->state == GLBP_GATEWAY_DOWN)
            continue;
        if (!keeper)
            sim_fail(check->world, "G8: %s is healthy, but nobody gets traffic", gateway->node);
        if (!glbp_pool_url_stopped(gateway) &&
            drained_before(check, avg, sim_check_host_named(check, keeper->node),
                           sim_check_host_named(check, gateway->node)))
            sim_fail(check->world, "G8: %s gets traffic, though %s drained later", keeper->node,
                     gateway->node);
    }
}
