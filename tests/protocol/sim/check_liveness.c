/* The invariants of convergence: what must be true some time after the last fault. */
#include <inttypes.h>
#include <string.h>

#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

bool sim_check_counts(const struct sim_check *check, size_t index)
{
    const struct sim_host *host = &check->world->hosts[index];
    return host->group && !host->leaving && host->link == GLBP_LINK_UP;
}

static bool counts(const struct sim_check *check, const uint8_t *in, size_t index)
{
    return in[index] && sim_check_counts(check, index);
}

void sim_check_one_avg(struct sim_check *check, const uint8_t *in)
{
    struct sim_world *world = check->world;
    const struct sim_host *avg = NULL;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (!counts(check, in, i) || check->hosts[i].state != GLBP_ACTIVE)
            continue;
        if (avg)
            sim_fail(world, "two leaders after the time to converge: %s and %s", avg->label,
                     world->hosts[i].label);
        avg = &world->hosts[i];
    }
    struct glbp_group_status status;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (!counts(check, in, i))
            continue;
        sim_host_status(&world->hosts[i], &status);
        if (!avg)
            sim_fail(world, "no leader after the time to converge; %s is %s", world->hosts[i].label,
                     glbp_state_name(status.state));
        if (strcmp(status.avg, avg->node) != 0)
            sim_fail(world, "%s (%s) follows \"%s\" after recovery, but the leader is %s",
                     world->hosts[i].label, glbp_state_name(status.state), status.avg, avg->label);
    }
}

static void check_members(struct sim_check *check, const uint8_t *in, const struct sim_host *host,
                          const struct glbp_table *table)
{
    struct sim_world *world = check->world;
    size_t live = 0;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct glbp_gateway *entry = glbp_pool_find(table, world->hosts[i].node);
        if (!counts(check, in, i))
            continue;
        live++;
        if (!entry)
            sim_fail(world, "%s is not in the table of %s", world->hosts[i].label, host->label);
        if (entry->agent != GLBP_AGENT_LIVE)
            sim_fail(world, "%s is running, but not listed as live by %s", world->hosts[i].label,
                     host->label);
    }
    if (live >= 2 && !table->head.standby[0])
        sim_fail(world, "C7: the table of %s names no standby of %zu live", host->label, live);
}

void sim_check_equal_tables(struct sim_check *check, const uint8_t *in)
{
    struct sim_world *world = check->world;
    const struct glbp_table *first = NULL;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct sim_host *host = &world->hosts[i];
        if (!counts(check, in, i))
            continue;
        const struct glbp_table *table = glbp_group_table(host->group);
        if (!first) {
            first = table;
            check_members(check, in, host, table);
        }
        if (glbp_stamp_cmp(&first->stamp, &table->stamp) != 0)
            sim_fail(world,
                     "%s holds %" PRIu64 ".%s.%" PRIu64 " after recovery, others %" PRIu64
                     ".%s.%" PRIu64,
                     host->label, table->stamp.term, table->stamp.avg, table->stamp.version,
                     first->stamp.term, first->stamp.avg, first->stamp.version);
    }
}

void sim_check_truth(struct sim_check *check, const uint8_t *in)
{
    struct sim_world *world = check->world;
    const struct glbp_table *table = NULL;
    const struct sim_host *avg = NULL;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (!counts(check, in, i) || check->hosts[i].state != GLBP_ACTIVE)
            continue;
        avg = &world->hosts[i];
        table = glbp_group_table(avg->group);
    }
    for (size_t i = 0; table && i < world->hosts_n; i++) {
        const struct glbp_gateway *gateway = glbp_pool_find(table, world->hosts[i].node);
        struct glbp_member_view view = {};
        enum glbp_gateway_state is = GLBP_GATEWAY_ACTIVE;
        if (!counts(check, in, i))
            continue;
        struct glbp_group_status status;
        sim_host_status(&world->hosts[i], &status);
        if (avg != &world->hosts[i] && sim_check_sees(avg, world->hosts[i].node, &view) &&
            view.incarnation > status.incarnation)
            continue; /* it lost its state and clock, and no echo reaches it (rule T6) */
        if (!glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY))
            is = GLBP_GATEWAY_DOWN;
        else if (glbp_has_flag(&status.report, GLBP_FLAG_DRAINING))
            is = GLBP_GATEWAY_DRAINING;
        uint32_t weight = status.report.weight;
        if (is == GLBP_GATEWAY_DOWN && gateway && glbp_pool_is_reserve(gateway)) {
            is = GLBP_GATEWAY_SUSPECT;
            weight = status.report.panic_weight;
        }
        if (!gateway || gateway->state != is ||
            gateway->weight + gateway->withheld_weight - glbp_pool_fallback_weight(gateway) !=
                weight)
            sim_fail(world, "the pool says of %s: %s, weight %u; it is %s, weight %u",
                     world->hosts[i].label, gateway ? glbp_gateway_state_name(gateway->state) : "",
                     gateway ? gateway->weight : 0, glbp_gateway_state_name(is), weight);
    }
}

void sim_check_preempted(struct sim_check *check, const uint8_t *in)
{
    struct sim_world *world = check->world;
    const struct sim_host *avg = NULL;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (counts(check, in, i) && check->hosts[i].state == GLBP_ACTIVE)
            avg = &world->hosts[i];
    }
    struct glbp_group_status status;
    for (size_t i = 0; avg && i < world->hosts_n; i++) {
        const struct glbp_group_config *config = &world->hosts[i].config;
        if (!counts(check, in, i) || !config->preempt || config->priority <= avg->config.priority)
            continue;
        sim_host_status(&world->hosts[i], &status);
        if (!glbp_has_flag(&status.report, GLBP_FLAG_DRAINING))
            sim_fail(world, "%s preempts and ranks above %s, but does not lead",
                     world->hosts[i].label, avg->label);
    }
}

/* `host` must not consider a member lost that `via` hears directly. */
static void check_reported(struct sim_check *check, struct sim_host *host, struct sim_host *via)
{
    struct glbp_member_view there, here;
    for (size_t i = 0; glbp_group_member(via->group, sim_host_now(via), i, &there); i++) {
        if (!there.alive || !there.direct || strcmp(there.node, host->node) == 0)
            continue;
        if (sim_check_sees(host, there.node, &here) && here.incarnation == there.incarnation &&
            !here.alive && !here.resigned)
            sim_fail(check->world, "%s lost %s, though %s, which it hears, hears it", host->label,
                     here.node, via->label);
    }
}

void sim_check_indirect(struct sim_check *check)
{
    struct sim_world *world = check->world;
    for (size_t i = 0; i < world->hosts_n * world->hosts_n; i++) {
        struct sim_host *host = &world->hosts[i / world->hosts_n];
        struct sim_host *via = &world->hosts[i % world->hosts_n];
        struct glbp_member_view view;
        if (host != via && sim_check_counts(check, host->index) &&
            sim_check_counts(check, via->index) && sim_check_sees(host, via->node, &view) &&
            view.alive && view.direct)
            check_reported(check, host, via);
    }
}

/* True if the leader's probes of this host fail. */
static bool out_of_reach(const struct sim_check *check, const struct sim_host *avg,
                         const struct sim_host *host)
{
    struct sim_world *world = check->world;
    return world->probes_blocked || host->http_closed || host->bff != SIM_BFF_UP ||
           sim_net_link(world, avg->index, host->index)->http_cuts > 0 ||
           sim_net_link(world, host->index, avg->index)->http_cuts > 0;
}

void sim_check_removed(struct sim_check *check, uint64_t since_ms)
{
    struct sim_world *world = check->world;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct sim_host *avg = &world->hosts[i];
        if (!sim_check_counts(check, i) || check->hosts[i].state != GLBP_ACTIVE)
            continue;
        struct glbp_group_status status;
        sim_host_status(avg, &status);
        const struct glbp_table *table = glbp_group_table(avg->group);
        for (size_t k = 0; glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY) &&
                           !glbp_has_flag(&status.report, GLBP_FLAG_DRAINING) && k < table->n;
             k++) {
            const struct sim_host *owner = sim_check_host_named(check, table->gateways[k].node);
            if (owner && !owner->group && check->hosts[owner->index].ended_ms <= since_ms &&
                out_of_reach(check, avg, owner))
                sim_fail(world, "%s still has slot %u of %s, which is gone for longer than timeout",
                         avg->label, table->gateways[k].slot, owner->label);
        }
    }
}
