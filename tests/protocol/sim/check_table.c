/* Checks each table against rules G1 to G8, and the pool against the gateways' real health. */
#include <inttypes.h>
#include <string.h>

#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

static uint64_t text(uint64_t hash, const char *words)
{
    return sim_hash_of(hash, words, strlen(words) + 1);
}

uint64_t sim_check_content_but_latencies(const struct glbp_table *table)
{
    const struct glbp_head *head = &table->head;
    uint64_t numbers[5] = {head->flags, head->load_balancing, head->refresh_ms, head->hold_ms,
                           table->n};
    uint64_t hash = text(text(7, head->group_name), head->standby);
    hash = sim_hash_of(hash, numbers, sizeof(numbers));
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        uint64_t words[] = {
            gateway->slot,         gateway->addr.port,
            gateway->weight,       gateway->agent,
            gateway->state,        gateway->reported_flags,
            gateway->ramp_step,    gateway->full_weight,
            gateway->drain_ticket, gateway->withheld_weight,
            gateway->reach,        gateway->check.timeout_ms,
            gateway->check.fall,
        };
        hash = text(text(hash, gateway->labels), gateway->check.path);
        hash = text(text(text(hash, gateway->node), gateway->url), gateway->agent_url);
        hash = sim_hash_of(hash, gateway->addr.ip, sizeof(gateway->addr.ip));
        hash = sim_hash_of(hash, words, sizeof(words));
        /* This is no mere latency: it decides whether clients use the gateway (rule G21). */
        bool down_with_latency = gateway->state == GLBP_GATEWAY_DOWN && gateway->latency_us != 0;
        hash = sim_hash_of(hash, &down_with_latency, sizeof(down_with_latency));
    }
    return hash;
}

/* Hashes a table's content, to check that equal stamps mean equal tables. */
uint64_t sim_check_content(const struct glbp_table *table)
{
    uint64_t hash = sim_check_content_but_latencies(table);
    for (size_t i = 0; i < table->n; i++)
        hash = sim_hash_of(hash, &table->gateways[i].latency_us, sizeof(uint32_t));
    return hash;
}

[[noreturn]] static void bad(struct sim_check *check, const struct sim_host *host, const char *what,
                             const struct glbp_table *table, const struct glbp_gateway *gateway)
{
    sim_fail(check->world, "%s: %s: table %" PRIu64 ".%s.%" PRIu64 " slot %u of %s, %s", what,
             host->label, table->stamp.term, table->stamp.avg, table->stamp.version,
             gateway ? gateway->slot : 0, gateway ? gateway->node : "",
             gateway ? glbp_gateway_state_name(gateway->state) : "");
}

static void check_form(struct sim_check *check, struct sim_host *host,
                       const struct glbp_table *table)
{
    if (table->n > host->config.max_members)
        bad(check, host, "the table exceeds max_members", table, NULL);
    for (size_t i = 0; i < table->n; i++) {
        if (i > 0 && strcmp(table->gateways[i - 1].node, table->gateways[i].node) >= 0)
            bad(check, host, "not ascending", table, &table->gateways[i]);
        for (size_t k = 0; k < i; k++) {
            if (table->gateways[k].slot == table->gateways[i].slot)
                bad(check, host, "G1: two gateways share a slot", table, &table->gateways[i]);
        }
    }
    if (((table->head.flags & GLBP_HEAD_DEGRADED) != 0) != (glbp_pool_serving(table) == 0))
        bad(check, host, "degraded is wrong", table, NULL);
}

/* True if, earlier in this step, the host applied another table that took the gateway down. */
static bool was_listed_down(const struct glbp_output *out, const char *node)
{
    bool down = false;
    for (size_t i = 0; i < out->events_n; i++) {
        const struct glbp_event *event = &out->events[i];
        if (event->kind == GLBP_EV_POOL && down)
            return true;
        if (event->kind == GLBP_EV_GATEWAY && strcmp(event->node, node) == 0)
            down = event->to == GLBP_GATEWAY_DOWN;
    }
    return false;
}

/* What `host` could know about a gateway, or NULL. The URL identifies it (rule G6), since its agent
 * may have been renamed. */
static struct sim_evidence *evidence_of(const struct sim_check *check, const struct sim_host *host,
                                        const struct glbp_gateway *gateway)
{
    for (size_t i = 0; i < check->world->hosts_n; i++) {
        if (strcmp(check->world->hosts[i].config.url, gateway->url) == 0)
            return &check->hosts[host->index].evidence[i];
    }
    return NULL;
}

/* True if the leader has a reason to list the gateway as down: its agent's report, failed probes,
 * or an earlier table. */
static bool may_be_down(struct sim_check *check, struct sim_host *avg,
                        const struct glbp_gateway *gateway)
{
    const char *node = gateway->node;
    const struct sim_evidence *evidence = evidence_of(check, avg, gateway);
    struct glbp_group_status status;
    if (strcmp(node, avg->node) == 0) {
        sim_host_status(avg, &status);
        return !glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY) ||
               glbp_has_flag(&status.report, GLBP_FLAG_UNCHECKED); /* no probe has passed yet */
    }
    struct glbp_member_view view;
    if (!sim_check_sees(avg, node, &view) || !glbp_has_flag(&view.report, GLBP_FLAG_HEALTHY) ||
        view.incarnation == 0)
        return true;
    if (evidence && !evidence->answered)
        return true; /* it may be from the state file, and not probed yet (rule R6) */
    if (evidence && evidence->failed && glbp_has_flag(&view.report, GLBP_FLAG_UNCHECKED))
        return true; /* only its new agent's checks can restore it (rule G4) */
    if (evidence && evidence->host_gone && gateway->agent != GLBP_AGENT_LIVE &&
        (gateway->reported_flags & GLBP_PROBED_HOST_GONE) != 0)
        return true; /* only its agent can restore it (rule G23) */
    if (evidence && evidence->node_failures >= 2 && strcmp(evidence->failing_node, node) == 0)
        return true;
    return evidence && (evidence->refused || evidence->failures >= 2 ||
                        evidence->listed_down_ms > check->world->now_ms - avg->config.hold_ms);
}

static void check_states(struct sim_check *check, struct sim_host *host,
                         const struct glbp_table *table, const struct glbp_output *out)
{
    const uint32_t *slots = check->hosts[host->index].slots;
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        const struct sim_host *target = sim_check_host_named(check, gateway->node);
        if (gateway->state == GLBP_GATEWAY_DOWN && !was_listed_down(out, gateway->node) &&
            !may_be_down(check, host, gateway))
            bad(check, host, "G2: a healthy gateway is listed as down", table, gateway);
        if (target && gateway->agent == GLBP_AGENT_LIVE && slots[target->index] != 0 &&
            slots[target->index] != gateway->slot &&
            check->hosts[host->index].stamp.term == table->stamp.term)
            bad(check, host, "G1: a live member's slot changed", table, gateway);
    }
}

void sim_check_slots(struct sim_check *check, struct sim_host *host, const struct glbp_table *table)
{
    uint32_t *slots = check->hosts[host->index].slots;
    memset(slots, 0, check->world->hosts_n * sizeof(slots[0]));
    for (size_t i = 0; i < table->n; i++) {
        const struct sim_host *target = sim_check_host_named(check, table->gateways[i].node);
        if (target && table->gateways[i].agent == GLBP_AGENT_LIVE)
            slots[target->index] = table->gateways[i].slot;
        struct sim_evidence *evidence = evidence_of(check, host, &table->gateways[i]);
        if (evidence) {
            if (table->gateways[i].state == GLBP_GATEWAY_DOWN) {
                evidence->listed_down_ms = UINT64_MAX;
            } else {
                if (strcmp(table->stamp.avg, host->node) != 0) /* its own table is no evidence */
                    evidence->failed = false;
                if (evidence->listed_down_ms == UINT64_MAX)
                    evidence->listed_down_ms = check->world->now_ms;
            }
        }
    }
}

void sim_check_table(struct sim_check *check, struct sim_host *host, const struct glbp_table *table,
                     const struct glbp_output *out)
{
    check_form(check, host, table);
    check_states(check, host, table, out);
    sim_check_policies(check, host, table);
    sim_check_drains(check, host, table);
    sim_check_latency_version(check, host, table, out);
}

/* ---- which gateways get traffic ---- */

/* True if some host cannot probe this gateway, so that results depend on who probes. */
static bool is_hidden(const struct sim_check *check, const struct sim_host *host)
{
    struct sim_world *world = check->world;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (sim_net_link(world, i, host->index)->http_cuts > 0 ||
            sim_net_link(world, host->index, i)->http_cuts > 0)
            return true;
    }
    return world->probes_blocked;
}

/* Returns 1 if the gateway must get traffic, -1 if it must not, and 0 if either is allowed. An
 * agent that exits, starts or stalls changes nothing while its gateway responds. */
static int expected_traffic(const struct sim_check *check, const struct sim_host *avg,
                            const struct sim_host *host)
{
    const struct sim_watched *seen = &check->hosts[host->index];
    bool answers = host->bff == SIM_BFF_UP && !host->http_closed;
    struct glbp_group_status status;
    sim_host_status(host, &status);
    if (host->group && !host->stalled && !host->leaving &&
        !glbp_has_flag(&status.report, GLBP_FLAG_UNCHECKED))
        return glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY) &&
                       !glbp_has_flag(&status.report, GLBP_FLAG_DRAINING) &&
                       status.report.weight > 0
                   ? 1
                   : -1;
    if (check->hosts[avg->index].evidence[host->index].failed || is_hidden(check, host) ||
        (host->resumed_ms < host->stalled_ms ? host->stalled_ms : seen->ended_ms) +
                host->config.timeout_ms <=
            check->world->now_ms + SIM_SHUTDOWN_MS)
        return 0; /* probes may have failed, or its entry may have expired */
    if (host->stalled && !glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY))
        return 0; /* it may have reported unhealthy since the last poll */
    return !answers ? -1 : seen->served ? 1 : 0;
}

static const struct sim_host *lasting_avg(const struct sim_check *check)
{
    const struct sim_world *world = check->world;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct sim_host *host = &world->hosts[i];
        uint64_t long_ms = host->config.hold_ms + 4 * (uint64_t)host->config.hello_ms;
        if (check->hosts[i].state == GLBP_ACTIVE && !host->stalled && !host->leaving &&
            check->hosts[i].active_since_ms + long_ms < world->now_ms &&
            (host->resumed_ms == 0 || host->resumed_ms + long_ms < world->now_ms))
            return host;
    }
    return NULL;
}

static void check_traffic_of(struct sim_check *check, const struct sim_host *avg,
                             const struct sim_host *host)
{
    struct sim_watched *seen = &check->hosts[host->index];
    const struct glbp_table *table = glbp_group_table(avg->group);
    const struct glbp_gateway *gateway = glbp_pool_find(table, host->node);
    bool served = gateway && glbp_pool_weight(table, gateway) > 0 && !glbp_pool_is_reserve(gateway);
    bool degraded = (table->head.flags & GLBP_HEAD_DEGRADED) != 0;
    bool drains = gateway && gateway->state == GLBP_GATEWAY_DRAINING;
    int is = drains && (!host->group || host->stalled) ? 0 : expected_traffic(check, avg, host);
    uint64_t now_ms = check->world->now_ms;
    uint64_t grace_ms =
        avg->config.hold_ms + 4 * (uint64_t)avg->config.hello_ms + 2 * SIM_WITNESS_MS;
    if (is != seen->was || host->started_ms > seen->wrong_ms) /* a restart resets the timer */
        seen->wrong_ms = 0;
    seen->was = is;
    if (is > 0) /* time for a probe, or for the first check result */
        grace_ms = 2 * (uint64_t)avg->config.hello_ms;
    if ((is > 0 && !served) || (is < 0 && served && !degraded)) {
        if (seen->wrong_ms == 0)
            seen->wrong_ms = now_ms;
        if (now_ms - seen->wrong_ms > grace_ms)
            sim_fail(check->world, "%s %s for %" PRIu64 " ms, but is %s", host->label,
                     is > 0 ? "serves" : "does not serve", now_ms - seen->wrong_ms,
                     gateway ? glbp_gateway_state_name(gateway->state) : "not in the pool");
        return;
    }
    seen->wrong_ms = 0;
    seen->served = served;
}

void sim_check_traffic(struct sim_check *check)
{
    const struct sim_host *avg = lasting_avg(check);
    for (size_t i = 0; i < check->world->hosts_n; i++) {
        if (avg && check->steady_links)
            check_traffic_of(check, avg, &check->world->hosts[i]);
        else
            check->hosts[i].wrong_ms = 0;
        if (!avg)
            check->hosts[i].served = false;
    }
}
