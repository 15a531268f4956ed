/* Stricter invariants for runs with a perfect network. They hold even during the remaining faults:
 * stalls, exits, restarts, clock steps, weight changes and commands. */
#include <inttypes.h>
#include <string.h>

#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

#define HANDOVER_MS 300 /* the longest that a graceful handover may take */

/* True if the agent has run without a stall for the last `for_ms`. */
static bool awake_for(const struct sim_check *check, const struct sim_host *host, uint64_t for_ms)
{
    uint64_t now_ms = check->world->now_ms;
    return host->group && !host->stalled && !host->leaving && host->started_ms + for_ms <= now_ms &&
           (host->resumed_ms == 0 || host->resumed_ms + for_ms <= now_ms);
}

static uint64_t long_ms(const struct sim_host *host)
{
    return host->config.hold_ms + 4 * (uint64_t)host->config.hello_ms;
}

/* Without `preempt`, no node claims while an established leader is alive.
 *
 * Replays cause one exception. A node that lost its state and clock needs an echo (rule T6), and
 * replays can use up the one echo per hello. The node then leads alone for a while. */
static void check_new_active(struct sim_check *check, struct sim_host *host)
{
    struct sim_world *world = check->world;
    struct glbp_group_status status;
    sim_host_status(host, &status);
    if (check->replays && status.lone)
        return;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct sim_host *other = &world->hosts[i];
        const struct sim_watched *seen = &check->hosts[i];
        if (other == host || seen->state != GLBP_ACTIVE ||
            !awake_for(check, other, long_ms(other)) ||
            seen->active_since_ms + long_ms(other) > world->now_ms)
            continue;
        sim_fail(world, "C6: %s claims while %s, leader for %" PRIu64 " ms, is alive", host->label,
                 other->label, world->now_ms - seen->active_since_ms);
    }
}

/* True if no agent started or stalled recently. Such an agent may repeat an outdated claim, which
 * delays the next leader. */
static bool all_settled(const struct sim_check *check)
{
    for (size_t i = 0; i < check->world->hosts_n; i++) {
        const struct sim_host *host = &check->world->hosts[i];
        if (host->group && (host->stalled || !awake_for(check, host, long_ms(host))) &&
            !host->leaving)
            return false;
    }
    return true;
}

/* True if a rival leader exists, which `host` may not have heard yet. */
static bool another_leads(const struct sim_check *check, const struct sim_host *host)
{
    for (size_t i = 0; i < check->world->hosts_n; i++)
        if (i != host->index && check->hosts[i].state == GLBP_ACTIVE)
            return true;
    return false;
}

/* Sets a deadline for the standby if the leader handed over gracefully in a stable cluster. */
static void expect_handover(struct sim_check *check, struct sim_host *host,
                            const struct glbp_event *event)
{
    const struct sim_watched *seen = &check->hosts[host->index];
    const struct sim_host *successor =
        sim_check_host_named(check, glbp_group_table(host->group)->head.standby);
    bool orderly = event->reason == GLBP_WHY_SHUTDOWN || event->reason == GLBP_WHY_COMMAND ||
                   event->reason == GLBP_WHY_DRAINING;
    if (!orderly || seen->active_since_ms + long_ms(host) > check->world->now_ms || !successor ||
        successor == host || check->hosts[successor->index].state != GLBP_STANDBY ||
        !awake_for(check, successor, long_ms(successor)) || !all_settled(check) ||
        another_leads(check, host))
        return;
    check->successor = successor->index;
    check->old_leader = host->index;
    check->old_leader_exits = event->reason == GLBP_WHY_SHUTDOWN;
    check->handover_by_ms = check->world->now_ms + HANDOVER_MS;
}

void sim_check_steady_state(struct sim_check *check, struct sim_host *host,
                            const struct glbp_event *event)
{
    if (!check->steady_links)
        return;
    if (event->to == GLBP_ACTIVE) {
        check->handover_by_ms = 0;
        if (!check->preempts)
            check_new_active(check, host);
    } else if (event->from == GLBP_ACTIVE) {
        expect_handover(check, host, event);
    }
}

/* True if the old leader could announce its handover; that hello may wait up to 10 ms (rule L1). */
static bool could_announce(const struct sim_check *check, const struct sim_host *old_leader)
{
    return !old_leader->stalled && old_leader->started_ms + HANDOVER_MS <= check->world->now_ms &&
           (old_leader->group || check->old_leader_exits);
}

void sim_check_steady_time(struct sim_check *check)
{
    const struct sim_host *successor = &check->world->hosts[check->successor];
    if (check->handover_by_ms == 0 || check->world->now_ms < check->handover_by_ms)
        return;
    check->handover_by_ms = 0;
    if (could_announce(check, &check->world->hosts[check->old_leader]) &&
        awake_for(check, successor, long_ms(successor)) &&
        check->hosts[check->successor].state == GLBP_STANDBY)
        sim_fail(check->world, "C8: %s does not lead %d ms after the handover", successor->label,
                 HANDOVER_MS);
}

/* No running agent is declared lost. */
void sim_check_steady_loss(struct sim_check *check, struct sim_host *host,
                           const struct glbp_event *event)
{
    const struct sim_host *other = sim_check_host_named(check, event->node);
    if (check->steady_links && other && awake_for(check, other, long_ms(other)) &&
        awake_for(check, host, long_ms(host)))
        sim_fail(check->world, "%s declares the running %s lost on a network without faults",
                 host->label, other->label);
}

/* True if the table was published so recently that the next leader may not know of it. */
static bool is_in_transit(const struct sim_check *check, const struct glbp_table *table)
{
    const struct sim_host *avg = sim_check_host_named(check, table->stamp.avg);
    const struct sim_watched *seen = avg ? &check->hosts[avg->index] : NULL;
    return seen && glbp_stamp_cmp(&seen->stamp, &table->stamp) == 0 &&
           seen->published_ms + sim_net_table_way_ms(check->world) > check->world->now_ms;
}

/* Gateways keep their slots when the leader changes (rule C10). Compares with the newest table of
 * an earlier leader that any running host has, unless the new leader already had it or a newer
 * one. */
void sim_check_steady_owners(struct sim_check *check, struct sim_host *host,
                             const struct glbp_table *table)
{
    const struct glbp_stamp *own = &check->hosts[host->index].stamp;
    const struct glbp_table *before = NULL;
    for (size_t i = 0; check->steady_links && i < check->world->hosts_n; i++) {
        const struct sim_host *other = &check->world->hosts[i];
        const struct glbp_table *held = other->group ? glbp_group_table(other->group) : NULL;
        if (held && other != host && awake_for(check, other, long_ms(other)) &&
            glbp_stamp_cmp(&held->stamp, &table->stamp) < 0 &&
            glbp_stamp_cmp(&held->stamp, own) > 0 &&
            strcmp(held->stamp.avg, table->stamp.avg) != 0 && !is_in_transit(check, held) &&
            (!before || glbp_stamp_cmp(&held->stamp, &before->stamp) > 0))
            before = held;
    }
    for (size_t i = 0; before && i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        const struct glbp_gateway *old = glbp_pool_find(before, gateway->node);
        if (old && old->slot != gateway->slot && old->agent == GLBP_AGENT_LIVE)
            sim_fail(check->world, "%s is renumbered by %s: slot %u -> %u", gateway->node,
                     host->label, old->slot, gateway->slot);
    }
}
