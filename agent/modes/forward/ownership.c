#include "agent/modes/forward/ownership.h"

#include <stdcountof.h>
#include <string.h>

#include "agent/base/addr.h"

#define PROBE_WAIT_MS 50

/* Switches that inspect ARP shut a port at 15 packets a second. */
#define ARP_GAP_MS      100
#define ARP_REPEATS_MAX 4
#define ANNOUNCE_MAX_MS 2500 /* must stay below GLBP_SILENCE_MS */

static const uint64_t burst_gaps_ms[] = {100, 200};
#define BURST_GAPS countof(burst_gaps_ms)

static size_t find_slot(const struct glbp_roster *roster, uint32_t slot)
{
    for (size_t i = 0; i < roster->n; i++)
        if (roster->hosts[i].slot == slot)
            return i;
    return GLBP_ROSTER_NONE;
}

static size_t find_least_loaded(const struct glbp_roster *roster, const size_t *shares)
{
    size_t best = GLBP_ROSTER_NONE;
    for (size_t i = 0; i < roster->n; i++)
        if (roster->hosts[i].weight > 0 && (best == GLBP_ROSTER_NONE || shares[i] < shares[best]))
            best = i;
    return best;
}

static enum glbp_hold_reason reason_for(const struct glbp_roster *roster, size_t home)
{
    if (home == GLBP_ROSTER_NONE)
        return GLBP_HOLD_VACANT;
    const struct glbp_roster_host *host = &roster->hosts[home];
    if (host->weight > 0)
        return GLBP_HOLD_HOME;
    if (host->silent)
        return GLBP_HOLD_DOWN;
    return host->state == GLBP_GATEWAY_DOWN && !host->closing ? GLBP_HOLD_DOWN : GLBP_HOLD_DRAIN;
}

/* Assigns the addresses of one IP version, and records this host's in plan->owned (rule V3). The
 * nth address goes to its home gateway, the one in slot n, if that has weight. Otherwise it goes to
 * the gateway with weight that has the fewest. */
static void assign_owners(struct glbp_plan *plan, const struct glbp_addresses *addresses, bool v4,
                          const struct glbp_roster *roster, size_t self)
{
    size_t indexes[GLBP_ADDRESSES_MAX];
    uint32_t n = 0;
    for (size_t i = 0; i < addresses->n; i++)
        if (glbp_addr_is_v4(&addresses->items[i]) == v4)
            indexes[n++] = i;
    size_t shares[GLBP_ROSTER_MAX] = {};
    for (size_t i = 0; i < roster->n; i++)
        shares[i] = roster->hosts[i].slot <= n ? 1 : 0;
    for (uint32_t i = 0; i < n; i++) {
        size_t owner = find_slot(roster, i + 1);
        enum glbp_hold_reason reason = reason_for(roster, owner);
        if (reason != GLBP_HOLD_HOME) {
            owner = find_least_loaded(roster, shares);
            if (owner == GLBP_ROSTER_NONE)
                return;
            shares[owner]++;
        }
        if (owner == self)
            plan->owned[indexes[i]] = reason;
    }
}

bool glbp_plan_in_ring(const struct glbp_plan *plan, const struct glbp_roster_host *host)
{
    return plan->in_ring[host->slot];
}

bool glbp_plan_is_lost(const struct glbp_plan *plan, const struct glbp_roster_host *host)
{
    return !glbp_plan_in_ring(plan, host) && !host->agent_live;
}

/* Decides which hosts are in the ring, and finds this host's position and successor (rule V9).
 * plan->ring includes this host even if it has left the ring, so that it knows where to relay. */
static void build_ring(struct glbp_plan *plan, const struct glbp_roster *roster, size_t self)
{
    bool was_down[GLBP_MEMBERS_MAX + 1] = {false};
    struct glbp_ring ring = {.size = 0};
    plan->lost_n = 0;
    for (size_t step = 1; step <= roster->n; step++) {
        size_t i = (self + step) % roster->n;
        const struct glbp_roster_host *host = &roster->hosts[i];
        was_down[host->slot] = (host->state == GLBP_GATEWAY_DOWN && !host->spared) ||
                               (host->state == GLBP_GATEWAY_SUSPECT && plan->was_down[host->slot]);
        plan->in_ring[host->slot] = !was_down[host->slot] || host->closing;
        if (i != self && !plan->in_ring[host->slot]) {
            plan->lost_n += glbp_plan_is_lost(plan, host);
            continue;
        }
        if (ring.size++ == 0)
            ring.next = host->addr;
        if (i < self)
            ring.position++;
    }
    memcpy(plan->was_down, was_down, sizeof(was_down));
    plan->ring = ring;
    plan->maybe_cut_off = 2 * plan->lost_n >= roster->n;
}

/* Lists the hosts to which connections are steered, with their weights (rule V11). */
static void choose_targets(struct glbp_plan *plan, const struct glbp_roster *roster, size_t self)
{
    struct glbp_steering *steering = &plan->steering;
    steering->n = 0;
    for (size_t i = 0; i < roster->n && roster->load_balancing != GLBP_LB_NONE; i++) {
        const struct glbp_roster_host *host = &roster->hosts[i];
        if (host->weight == 0 || host->avoided || !glbp_plan_in_ring(plan, host))
            continue;
        steering->targets[steering->n++] = (struct glbp_steering_target){
            .addr = host->addr,
            .slot = host->slot,
            .weight = roster->load_balancing == GLBP_LB_ROUND_ROBIN ? 1 : host->weight,
            .self = i == self};
    }
    steering->by_address = roster->load_balancing == GLBP_LB_HOST_DEPENDENT;
    steering->declines = steering->n > 0 && roster->hosts[self].weight == 0;
}

void glbp_plan_update(struct glbp_plan *plan, const struct glbp_addresses *addresses,
                      const struct glbp_roster *roster)
{
    memset(plan->owned, 0, sizeof(plan->owned));
    size_t self = roster != NULL && roster->current ? glbp_roster_find(roster, roster->node)
                                                    : GLBP_ROSTER_NONE;
    plan->current = self != GLBP_ROSTER_NONE;
    plan->quorate = plan->current && roster->quorate;
    if (!plan->current)
        return; /* own nothing, and keep the last ring and weights (rule V7) */
    build_ring(plan, roster, self);
    choose_targets(plan, roster, self);
    bool any_weight = false;
    for (size_t i = 0; i < roster->n; i++)
        any_weight |= roster->hosts[i].weight > 0;
    plan->willing = roster->hosts[self].weight > 0 || !any_weight;
    if (!plan->quorate)
        return; /* own nothing, since this host may be cut off (rule V7) */
    assign_owners(plan, addresses, true, roster, self);
    assign_owners(plan, addresses, false, roster, self);
}

void glbp_hold_reset(struct glbp_hold *hold, uint64_t now_ms)
{
    *hold = (struct glbp_hold){.heard_ms = now_ms};
}

/* If only the holder and its heir lose IP contact, both announce the address for about 5 s. */
void glbp_hold_hear(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                    enum glbp_rival rival, uint64_t now_ms)
{
    bool held = hold->reason != GLBP_HOLD_NONE;
    /* An owner defends its address. With a quorum, so does any holder against a lost host, whose
     * ring lacks this host and would reset the connections here (rule V5). */
    bool defends =
        plan->owned[index] != GLBP_HOLD_NONE || (held && plan->quorate && rival == GLBP_RIVAL_LOST);
    if (!defends) {
        if (rival != GLBP_RIVAL_OUTRANKED || !held)
            glbp_hold_reset(hold, now_ms); /* yield to the rival (rule V5) */
    } else if (rival == GLBP_RIVAL_LOST && plan->maybe_cut_off) {
        /* Postpone the announcement and probe again, because this host's ring would reset the
         * rival's connections (rule V7). */
        hold->probed = false;
        hold->due_ms = now_ms + GLBP_ANNOUNCE_MS;
    } else if (now_ms >= hold->defend_ms) {
        hold->due_ms = now_ms; /* announce at once, but at most once a second (rule V4) */
        hold->defend_ms = now_ms + GLBP_ANNOUNCE_MS;
    }
}

uint64_t glbp_hold_deadline_ms(const struct glbp_hold *hold, const struct glbp_plan *plan)
{
    if (hold->reason != GLBP_HOLD_NONE)
        return hold->due_ms;
    return plan->willing ? hold->heard_ms + GLBP_SILENCE_MS + GLBP_STAGGER_MS * plan->ring.position
                         : GLBP_NEVER_MS;
}

/* True if each announcement needs a probe first: this host is not the owner (rule V5), or may be
 * cut off (rule V7). After a partition, the probe finds the other holder before this host redirects
 * any traffic to itself. A host that was cut off can still reset connections if it returns just as
 * the router asks for the address. */
static bool must_probe(const struct glbp_plan *plan, size_t index)
{
    return plan->owned[index] == GLBP_HOLD_NONE || plan->maybe_cut_off;
}

static enum glbp_hold_action next_packet(struct glbp_hold *hold, bool probes, uint64_t now_ms)
{
    if (probes && !hold->probed) {
        hold->probed = true;
        hold->due_ms = now_ms + PROBE_WAIT_MS;
        return GLBP_HOLD_PROBE;
    }
    uint64_t gap_ms =
        hold->announcements < BURST_GAPS ? burst_gaps_ms[hold->announcements++] : GLBP_ANNOUNCE_MS;
    hold->due_ms = now_ms + gap_ms - (probes ? PROBE_WAIT_MS : 0);
    hold->probed = false;
    return GLBP_HOLD_ANNOUNCE;
}

enum glbp_hold_action glbp_hold_step(struct glbp_hold *hold, const struct glbp_plan *plan,
                                     size_t index, bool caught_up, uint64_t now_ms)
{
    bool held = hold->reason != GLBP_HOLD_NONE;
    bool owned = plan->owned[index] != GLBP_HOLD_NONE;
    if (owned)
        hold->reason = plan->owned[index]; /* an owner takes its address at once (rule V4) */
    else if (held && !plan->willing)
        glbp_hold_reset(hold, now_ms); /* release it to a gateway with weight (rule V5) */
    else if (!held && caught_up && now_ms >= glbp_hold_deadline_ms(hold, plan))
        hold->reason = GLBP_HOLD_SILENCE; /* take it, since nobody announces it (rule V6) */
    if (hold->reason == GLBP_HOLD_NONE || now_ms < hold->due_ms)
        return GLBP_HOLD_WAIT;
    return next_packet(hold, must_probe(plan, index), now_ms);
}

void glbp_hold_queue(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                     struct glbp_arp_budget *budget, uint64_t now_ms)
{
    bool takes =
        plan->owned[index] != GLBP_HOLD_NONE || now_ms >= glbp_hold_deadline_ms(hold, plan);
    if (hold->queued || hold->reason != GLBP_HOLD_NONE || !takes)
        return;
    hold->queued = true;
    hold->announcements = BURST_GAPS;
    hold->due_ms = now_ms > budget->first_free_ms ? now_ms : budget->first_free_ms;
    budget->first_free_ms = hold->due_ms + (uint64_t)(must_probe(plan, index) ? 2 : 1) * ARP_GAP_MS;
    if (budget->free_ms < budget->first_free_ms)
        budget->free_ms = budget->first_free_ms;
}

static bool grant_repeat(struct glbp_arp_budget *budget, unsigned packets, uint64_t now_ms)
{
    if (now_ms >= budget->repeats_until_ms)
        budget->repeats = 0;
    if (budget->repeats + packets > ARP_REPEATS_MAX)
        return false;
    budget->repeats += packets;
    budget->repeats_until_ms = now_ms + GLBP_ANNOUNCE_MS;
    return true;
}

void glbp_hold_pace(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                    struct glbp_arp_budget *budget, uint64_t now_ms)
{
    unsigned packets = must_probe(plan, index) ? 2 : 1;
    bool in_burst = hold->due_ms <= now_ms + burst_gaps_ms[BURST_GAPS - 1];
    if (in_burst) {
        if (grant_repeat(budget, packets, now_ms))
            return;
        hold->announcements = BURST_GAPS;
        hold->due_ms = now_ms + GLBP_ANNOUNCE_MS;
    }
    if (hold->due_ms < budget->free_ms)
        hold->due_ms = budget->free_ms;
    if (hold->due_ms > now_ms + ANNOUNCE_MAX_MS)
        hold->due_ms = now_ms + ANNOUNCE_MAX_MS;
    budget->free_ms = hold->due_ms + (uint64_t)packets * ARP_GAP_MS;
}
