#include "agent/forward/membership.h"

#include <string.h>

#define REJOIN_TICKS        (2000 / GLBP_TICK_MS)
#define PAUSE_MARGIN_MS     250
#define AGENT_RESTART_TICKS (10000 / GLBP_TICK_MS)

/* A peer's history follows its name and address, because another host can inherit its slot. */
static void replace_roster(struct glbp_membership *membership, const struct glbp_roster *roster)
{
    struct glbp_forward_peer peers[GLBP_ROSTER_MAX] = {{.lost_ticks = 0}};
    for (size_t i = 0; i < roster->n; i++) {
        const struct glbp_roster_host *host = &roster->hosts[i];
        size_t old = glbp_roster_find(&membership->roster, host->node);
        if (old != GLBP_ROSTER_NONE &&
            glbp_addr_cmp(&membership->roster.hosts[old].addr, &host->addr) == 0)
            peers[i] = membership->peers[old];
        if (host->agent_live) {
            glbp_ping_history_hear_agent(&peers[i].pings, host->age_ms, host->direct);
            peers[i].closing_ticks = host->closing ? AGENT_RESTART_TICKS : 0;
        }
    }
    memcpy(membership->peers, peers, sizeof(peers));
    membership->roster = *roster;
}

void glbp_membership_update(struct glbp_membership *membership, const struct glbp_roster *roster)
{
    membership->fresh = roster != NULL && roster->current &&
                        glbp_roster_find(roster, roster->node) != GLBP_ROSTER_NONE;
    if (membership->fresh)
        replace_roster(membership, roster);
}

void glbp_membership_hear(struct glbp_membership *membership, const struct glbp_addr *from,
                          bool is_reply)
{
    const struct glbp_roster *roster = &membership->roster;
    for (size_t i = 0; i < roster->n; i++)
        if (glbp_addr_cmp(&roster->hosts[i].addr, from) == 0 && !glbp_roster_is_self(roster, i))
            glbp_ping_history_hear(&membership->peers[i].pings, is_reply);
}

/* Rule V9: without a table, nothing else would take a dead host out of the ring. The wait is longer
 * than the agents need for their verdict. */
static void expire_if_silent(struct glbp_membership *membership, size_t index)
{
    const struct glbp_ping_history *pings = &membership->peers[index].pings;
    if (pings->state == GLBP_PING_UNKNOWN ||
        pings->missed_ticks * GLBP_TICK_MS < GLBP_SILENCE_MS + membership->roster.hold_ms)
        return;
    struct glbp_roster_host *host = &membership->roster.hosts[index];
    host->state = GLBP_GATEWAY_DOWN;
    host->weight = 0;
    host->closing = false;
    host->agent_live = false;
}

/* Rule V9: a pause of hold_ms can end just as the agents declare the host down, and they need a
 * moment to revise that. */
static void track_pause(struct glbp_forward_peer *peer, bool in_ring, uint32_t hold_ms)
{
    uint64_t missed_ticks = peer->pings.missed_ticks;
    if (!in_ring || missed_ticks * GLBP_TICK_MS >= hold_ms + PAUSE_MARGIN_MS)
        peer->pause_ticks = 0;
    else if (peer->pings.state == GLBP_PING_SILENT && missed_ticks >= GLBP_SILENT_TICKS)
        peer->pause_ticks = REJOIN_TICKS;
    else if (peer->pause_ticks > 0)
        peer->pause_ticks--;
}

/* The first round leaves a paused host time to return. Linux answers only one tickle in 0.5 s. The
 * last round follows a takeover by rule V6. */
static bool starts_round(uint64_t lost_ticks)
{
    return lost_ticks == 30 || lost_ticks == 50 || lost_ticks == 138;
}

/* The hosts between this one and its predecessor in the ring may have sent their copies here. */
static bool are_tickles_due(const struct glbp_membership *membership, const struct glbp_plan *plan)
{
    const struct glbp_roster *roster = &membership->roster;
    size_t self = glbp_roster_find(roster, roster->node);
    for (size_t back = 1; back < roster->n; back++) {
        size_t i = (self + roster->n - back) % roster->n;
        if (glbp_plan_in_ring(plan, &roster->hosts[i]))
            break;
        if (starts_round(membership->peers[i].lost_ticks))
            return true;
    }
    return false;
}

bool glbp_membership_tick(struct glbp_membership *membership, const struct glbp_plan *plan)
{
    for (size_t i = 0; i < membership->roster.n; i++) {
        struct glbp_forward_peer *peer = &membership->peers[i];
        glbp_ping_history_tick(&peer->pings);
        if (!membership->fresh)
            expire_if_silent(membership, i);
        track_pause(peer, glbp_plan_in_ring(plan, &membership->roster.hosts[i]),
                    membership->roster.hold_ms);
        bool silent = peer->pings.missed_ticks >= GLBP_SILENT_TICKS;
        bool lost = glbp_plan_is_lost(plan, &membership->roster.hosts[i]);
        peer->lost_ticks = silent && lost ? peer->lost_ticks + 1 : 0;
        if (peer->closing_ticks > 0)
            peer->closing_ticks = silent ? 0 : peer->closing_ticks - 1;
    }
    if (membership->rejoin_ticks > 0)
        membership->rejoin_ticks--;
    return are_tickles_due(membership, plan);
}

static void correct_host(struct glbp_roster_host *host, const struct glbp_forward_peer *peer,
                         bool fresh)
{
    const struct glbp_ping_history *pings = &peer->pings;
    /* With neither agent nor forwarder, the host may have lost its routes (rule V11). */
    bool has_routes = (fresh && host->agent_live) || pings->forwarder_ticks > 0;
    host->avoided = !has_routes || pings->state == GLBP_PING_UNREACHABLE;
    host->closing |= peer->closing_ticks > 0 || peer->pause_ticks > 0;
    host->silent = pings->state == GLBP_PING_SILENT;
    if (host->silent)
        host->weight = 0;
}

void glbp_membership_plan(struct glbp_membership *membership,
                          const struct glbp_addresses *addresses, struct glbp_plan *plan)
{
    struct glbp_roster view = membership->roster;
    size_t voters_n = 1, silent_n = 0;
    bool ring_is_monitored = true;
    for (size_t i = 0; i < view.n; i++) {
        if (glbp_roster_is_self(&view, i))
            continue;
        const struct glbp_forward_peer *peer = &membership->peers[i];
        correct_host(&view.hosts[i], peer, membership->fresh);
        if (!view.hosts[i].agent_left) { /* a host that was shut down is no sign of a partition */
            voters_n++;
            silent_n += view.hosts[i].silent;
        }
        if (peer->pings.state == GLBP_PING_UNKNOWN && glbp_plan_in_ring(plan, &view.hosts[i]))
            ring_is_monitored = false;
    }
    view.current = membership->fresh || ring_is_monitored;         /* rule V10 */
    view.quorate &= membership->fresh && 2 * silent_n <= voters_n; /* rule V7 */
    glbp_plan_update(plan, addresses, &view);
    /* Hosts reappear one by one. Announcing now would reset the connections of the rest. */
    if (plan->maybe_cut_off)
        membership->rejoin_ticks = REJOIN_TICKS;
    else if (plan->lost_n == 0)
        membership->rejoin_ticks = 0;
    else if (membership->rejoin_ticks > 0)
        memset(plan->owned, 0, sizeof(plan->owned));
}
