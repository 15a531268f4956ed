#include "agent/forward/ownership.h"

#include <string.h>

#include "agent/base/addr.h"

#define NOBODY        SIZE_MAX
#define PROBE_WAIT_MS 50

static const uint64_t burst_gaps_ms[] = {100, 200};
#define BURST_GAPS (sizeof(burst_gaps_ms) / sizeof(*burst_gaps_ms))

static size_t find_slot(const struct glbp_roster *roster, uint32_t slot)
{
    for (size_t i = 0; i < roster->n; i++)
        if (roster->hosts[i].slot == slot)
            return i;
    return NOBODY;
}

static size_t find_self(const struct glbp_roster *roster)
{
    for (size_t i = 0; i < roster->n; i++)
        if (strcmp(roster->hosts[i].node, roster->node) == 0)
            return i;
    return NOBODY;
}

static size_t find_least_loaded(const struct glbp_roster *roster, const size_t *shares)
{
    size_t best = NOBODY;
    for (size_t i = 0; i < roster->n; i++)
        if (roster->hosts[i].has_weight && (best == NOBODY || shares[i] < shares[best]))
            best = i;
    return best;
}

static enum glbp_hold_reason reason_for(const struct glbp_roster *roster, size_t home)
{
    if (home == NOBODY)
        return GLBP_HOLD_VACANT;
    const struct glbp_roster_host *host = &roster->hosts[home];
    if (host->has_weight)
        return GLBP_HOLD_HOME;
    return host->state == GLBP_GATEWAY_DOWN && !host->closing ? GLBP_HOLD_DOWN : GLBP_HOLD_DRAIN;
}

/* Rule V3, for one IP version. */
static void assign(struct glbp_plan *plan, const struct glbp_addresses *addresses, bool v4,
                   const struct glbp_roster *roster, size_t self)
{
    size_t indexes[GLBP_ADDRESSES_MAX];
    uint32_t n = 0;
    for (size_t i = 0; i < addresses->n; i++)
        if (glbp_addr_is_v4(&addresses->items[i]) == v4)
            indexes[n++] = i;
    size_t shares[GLBP_ROSTER_MAX] = {0};
    for (size_t i = 0; i < roster->n; i++)
        shares[i] = roster->hosts[i].slot <= n ? 1 : 0;
    for (uint32_t i = 0; i < n; i++) {
        size_t owner = find_slot(roster, i + 1);
        enum glbp_hold_reason reason = reason_for(roster, owner);
        if (reason != GLBP_HOLD_HOME) {
            owner = find_least_loaded(roster, shares);
            if (owner == NOBODY)
                return;
            shares[owner]++;
        }
        if (owner == self)
            plan->owned[indexes[i]] = reason;
    }
}

/* Rule V9. A host is always in its own ring, so that it knows where to relay. */
static void build_ring(struct glbp_plan *plan, const struct glbp_roster *roster, size_t self)
{
    bool was_down[GLBP_MEMBERS_MAX + 1] = {false};
    struct glbp_ring ring = {.size = 0};
    for (size_t step = 1; step <= roster->n; step++) {
        size_t i = (self + step) % roster->n;
        const struct glbp_roster_host *host = &roster->hosts[i];
        was_down[host->slot] = host->state == GLBP_GATEWAY_DOWN ||
                               (host->state == GLBP_GATEWAY_SUSPECT && plan->was_down[host->slot]);
        if (i != self && was_down[host->slot] && !host->closing)
            continue;
        if (ring.size++ == 0)
            ring.next = host->addr;
        if (i < self)
            ring.position++;
    }
    memcpy(plan->was_down, was_down, sizeof(was_down));
    plan->ring = ring;
}

void glbp_plan_update(struct glbp_plan *plan, const struct glbp_addresses *addresses,
                      const struct glbp_roster *roster)
{
    memset(plan->owned, 0, sizeof(plan->owned));
    size_t self = roster != NULL && roster->current ? find_self(roster) : NOBODY;
    plan->current = self != NOBODY;
    if (!plan->current)
        return; /* rule V7 */
    build_ring(plan, roster, self);
    bool any_weight = false;
    for (size_t i = 0; i < roster->n; i++)
        any_weight |= roster->hosts[i].has_weight;
    plan->willing = roster->hosts[self].has_weight || !any_weight;
    if (!roster->quorate)
        return; /* rule V7 */
    assign(plan, addresses, true, roster, self);
    assign(plan, addresses, false, roster, self);
}

void glbp_hold_reset(struct glbp_hold *hold, uint64_t now_ms)
{
    *hold = (struct glbp_hold){.heard_ms = now_ms};
}

void glbp_hold_hear(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                    bool wins_tie, uint64_t now_ms)
{
    if (plan->owned[index] == GLBP_HOLD_NONE) {
        if (!wins_tie || hold->reason == GLBP_HOLD_NONE)
            glbp_hold_reset(hold, now_ms); /* rule V5 */
    } else if (now_ms >= hold->defend_ms) {
        hold->due_ms = now_ms; /* rule V4 */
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

/* A holder that is not the owner probes before each announcement (rule V5). After a partition, it
 * then learns of the owner before it redirects any traffic to itself. */
static enum glbp_hold_action next_packet(struct glbp_hold *hold, bool owned, uint64_t now_ms)
{
    if (!owned && !hold->probed) {
        hold->probed = true;
        hold->due_ms = now_ms + PROBE_WAIT_MS;
        return GLBP_HOLD_PROBE;
    }
    uint64_t gap_ms =
        hold->announcements < BURST_GAPS ? burst_gaps_ms[hold->announcements++] : GLBP_ANNOUNCE_MS;
    hold->due_ms = now_ms + gap_ms - (owned ? 0 : PROBE_WAIT_MS);
    hold->probed = false;
    return GLBP_HOLD_ANNOUNCE;
}

enum glbp_hold_action glbp_hold_step(struct glbp_hold *hold, const struct glbp_plan *plan,
                                     size_t index, bool caught_up, uint64_t now_ms)
{
    bool held = hold->reason != GLBP_HOLD_NONE;
    bool owned = plan->owned[index] != GLBP_HOLD_NONE;
    if (owned)
        hold->reason = plan->owned[index]; /* rule V4 */
    else if (held && !plan->willing)
        glbp_hold_reset(hold, now_ms); /* rule V5 */
    else if (!held && caught_up && now_ms >= glbp_hold_deadline_ms(hold, plan))
        hold->reason = GLBP_HOLD_SILENCE; /* rule V6 */
    if (hold->reason == GLBP_HOLD_NONE || now_ms < hold->due_ms)
        return GLBP_HOLD_WAIT;
    return next_packet(hold, owned, now_ms);
}
