#include "agent/modes/forward/membership.h"

#include <string.h>
#include <sys/param.h>

#include "agent/modes/forward/grace.h"

#define REJOIN_TICKS        (2000 / GLBP_TICK_MS)
#define PAUSE_MARGIN_MS     250
#define AGENT_RESTART_TICKS (10000 / GLBP_TICK_MS)

/* Adopts a new roster, and records what the live agents report. A peer keeps its history if its
 * name and address are unchanged. Its slot would not identify it, as another host can inherit
 * that. */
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
            peers[i].closing = host->closing;
            /* While the gateway is down, only a direct hello changes its grace period (rule V9). A
             * local agent that has just started hears none yet, and would end the period. */
            if (host->direct || host->state != GLBP_GATEWAY_DOWN)
                peers[i].grace = host->grace;
            peers[i].restart_ticks = AGENT_RESTART_TICKS;
        }
    }
    memcpy(membership->peers, peers, sizeof(peers));
    membership->roster = *roster;
}

static bool lists_address(const struct glbp_roster *roster, const struct glbp_addr *addr)
{
    for (size_t i = 0; i < roster->n; i++)
        if (glbp_addr_cmp(&roster->hosts[i].addr, addr) == 0)
            return true;
    return false;
}

/* Records a departure if the next roster omits this host's predecessor in the ring, so that its
 * clients can be tickled (rule V17). A host that filters pings does not count: only the end of its
 * forwarder's pings distinguishes a removal from routes that were deleted by accident. */
static void track_departure(struct glbp_membership *membership, const struct glbp_roster *next)
{
    const struct glbp_roster *roster = &membership->roster;
    size_t self = glbp_roster_find(roster, roster->node);
    if (lists_address(next, &membership->departure.addr))
        membership->departure.unlisted = false;
    for (size_t back = 1; back < roster->n; back++) {
        size_t i = (self + roster->n - back) % roster->n;
        if (!membership->peers[i].in_ring)
            continue;
        const struct glbp_addr *addr = &roster->hosts[i].addr;
        if (!lists_address(next, addr) && membership->peers[i].pings.state == GLBP_PING_ANSWERING)
            membership->departure = (struct glbp_departure){.unlisted = true, .addr = *addr};
        return;
    }
}

void glbp_membership_update(struct glbp_membership *membership, const struct glbp_roster *roster)
{
    membership->fresh = roster != NULL && roster->current &&
                        glbp_roster_find(roster, roster->node) != GLBP_ROSTER_NONE;
    if (!membership->fresh)
        return;
    track_departure(membership, roster);
    replace_roster(membership, roster);
}

void glbp_membership_hear(struct glbp_membership *membership, const struct glbp_addr *from,
                          bool is_reply)
{
    const struct glbp_roster *roster = &membership->roster;
    for (size_t i = 0; i < roster->n; i++)
        if (glbp_addr_cmp(&roster->hosts[i].addr, from) == 0 && !glbp_roster_is_self(roster, i))
            glbp_ping_history_hear(&membership->peers[i].pings, is_reply);
    if (!is_reply && glbp_addr_cmp(&membership->departure.addr, from) == 0)
        membership->departure.quiet_ticks = 0;
}

/* Marks a host as down once it has missed pings for longer than the agents need to declare it down.
 * Without a current table, nothing else would take a dead host out of the ring (rule V9). */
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

/* Updates pause_ticks, which keeps a host in the ring during a short silence and for REJOIN_TICKS
 * afterwards (rule V9). A pause of hold_ms can end just as the agents declare the host down, and
 * they need a moment to revise that. */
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

static bool is_any_in_rotation(const struct glbp_membership *membership)
{
    for (size_t i = 0; i < membership->roster.n; i++)
        if (membership->roster.hosts[i].weight > 0 &&
            membership->peers[i].pings.state != GLBP_PING_SILENT)
            return true;
    return false;
}

/* The grace period that the leader's probes ask for, provided that the host answers pings and is in
 * the ring (rule V18). Probes cannot tell a paused host from a lost one, but pings can. A host that
 * has left the ring may have rebooted since, and would drop relayed segments.
 *
 * So a host that filters pings gets no such period, and a forwarder that starts during the pause
 * grants none. Probes take a reset, a TLS error or an unknown name for no response: if agent and
 * BFF die together behind a TCP proxy, or at a URL that the leader cannot reach, open pages stay
 * for hang_grace_ms. */
static enum glbp_grace probed_grace(const struct glbp_membership *membership, size_t index)
{
    const struct glbp_forward_peer *peer = &membership->peers[index];
    bool answers = peer->pings.missed_ticks < GLBP_SILENT_TICKS ||
                   glbp_roster_is_self(&membership->roster, index);
    return answers && peer->in_ring ? membership->roster.hosts[index].probed_grace
                                    : GLBP_GRACE_NONE;
}

/* Records the longest grace period asked for since the gateway went down, and whether all gateways
 * were out of rotation at some time since then. The long period must last (rule V16), because a
 * gateway that wakes up works through the waiting requests before it is up again. A reset would
 * make a browser send those again. */
static void track_outage(struct glbp_forward_peer *peer, const struct glbp_roster_host *host,
                         enum glbp_grace probed, bool any_in_rotation)
{
    bool is_down = host->state == GLBP_GATEWAY_DOWN;
    enum glbp_grace asked = glbp_grace_max(host->grace, probed);
    peer->longest_grace = is_down ? glbp_grace_max(peer->longest_grace, asked) : GLBP_GRACE_NONE;
    peer->is_outage_shared = is_down && (peer->is_outage_shared || !any_in_rotation);
}

/* The length of a peer's grace period. Pages send requests to a hung gateway until the handover's
 * wait is over, so hang_grace_ms counts from then (rule V16). After a shared outage, that wait is
 * longer (rule H9). */
static uint32_t period_ms(const struct glbp_forward_peer *peer, const struct glbp_roster *roster)
{
    uint32_t short_ms = glbp_grace_period_ms(roster->recovery_ms);
    uint32_t long_ms = glbp_grace_reload_wait_ms(roster->recovery_ms) + roster->hang_grace_ms;
    uint32_t extra_ms = peer->is_outage_shared ? GLBP_SHARED_OUTAGE_MS : 0;
    return extra_ms + (peer->longest_grace == GLBP_GRACE_LONG ? MAX(short_ms, long_ms) : short_ms);
}

/* Advances a peer's grace period by one tick, and sets grace_over when it expires (rule V9). The
 * period runs only while some gateway is in rotation, because gateways that stalled together
 * recover one by one.
 *
 * The checks can misjudge a gateway: one that only accepts no new connection looks hung, and a hung
 * one behind a Unix socket looks crashed once its backlog is full. */
static void track_grace(struct glbp_membership *membership, size_t index, bool any_in_rotation)
{
    struct glbp_forward_peer *peer = &membership->peers[index];
    const struct glbp_roster_host *host = &membership->roster.hosts[index];
    enum glbp_grace probed = probed_grace(membership, index);
    track_outage(peer, host, probed, any_in_rotation);
    bool is_closing = peer->closing && (host->agent_live || peer->restart_ticks > 0);
    if (host->state != GLBP_GATEWAY_DOWN || is_closing || !any_in_rotation) {
        peer->grace_ticks = 0;
        peer->grace_over = false;
    } else if (glbp_grace_max(peer->grace, probed) == GLBP_GRACE_NONE) {
        peer->grace_over = true;
    } else if (!peer->grace_over) {
        peer->grace_ticks++;
        peer->grace_over = peer->grace_ticks >= period_ms(peer, &membership->roster) / GLBP_TICK_MS;
    }
}

/* Rule V9: whether a gateway that is down keeps its connections. */
static bool is_spared(const struct glbp_membership *membership, size_t index, bool any_in_rotation)
{
    const struct glbp_forward_peer *peer = &membership->peers[index];
    if (probed_grace(membership, index) != GLBP_GRACE_NONE)
        return !any_in_rotation || !peer->grace_over;
    if (!membership->roster.hosts[index].agent_live && peer->restart_ticks == 0)
        return false;
    return !any_in_rotation || (peer->grace != GLBP_GRACE_NONE && !peer->grace_over);
}

/* True if a host has left the ring and its clients need tickles (rule V13). A dead host never
 * closes its connections, nor does a gateway that hangs or responds with errors. */
static bool strands_clients(const struct glbp_forward_peer *peer,
                            const struct glbp_roster_host *host, const struct glbp_plan *plan)
{
    if (glbp_plan_is_lost(plan, host))
        return peer->pings.missed_ticks >= GLBP_SILENT_TICKS;
    return !glbp_plan_in_ring(plan, host) && peer->grace != GLBP_GRACE_NONE;
}

/* True at the three ticks at which a round of tickles starts (rule V13). The first leaves a paused
 * host time to return. The second is 0.6 s later, because Linux answers only one tickle in 0.5 s.
 * The last comes after another host has taken over the unannounced addresses (rule V6). */
static bool starts_tickle_round(uint64_t lost_ticks)
{
    return lost_ticks == 30 || lost_ticks == 50 || lost_ticks == 138;
}

/* True if a round is due for a departed host, or for one outside the ring that lies between this
 * host and its predecessor. Those may have sent the copies of their segments here (rule V13). */
static bool are_tickles_due(const struct glbp_membership *membership, const struct glbp_plan *plan)
{
    const struct glbp_roster *roster = &membership->roster;
    size_t self = glbp_roster_find(roster, roster->node);
    for (size_t back = 1; back < roster->n; back++) {
        size_t i = (self + roster->n - back) % roster->n;
        if (glbp_plan_in_ring(plan, &roster->hosts[i]))
            break;
        if (starts_tickle_round(membership->peers[i].lost_ticks))
            return true;
    }
    return membership->departure.unlisted && starts_tickle_round(membership->departure.quiet_ticks);
}

bool glbp_membership_tick(struct glbp_membership *membership, const struct glbp_plan *plan)
{
    bool any_in_rotation = is_any_in_rotation(membership);
    for (size_t i = 0; i < membership->roster.n; i++) {
        struct glbp_forward_peer *peer = &membership->peers[i];
        const struct glbp_roster_host *host = &membership->roster.hosts[i];
        glbp_ping_history_tick(&peer->pings);
        if (!membership->fresh)
            expire_if_silent(membership, i);
        peer->in_ring = glbp_plan_in_ring(plan, host);
        track_pause(peer, peer->in_ring, membership->roster.hold_ms);
        track_grace(membership, i, any_in_rotation);
        peer->lost_ticks = strands_clients(peer, host, plan) ? peer->lost_ticks + 1 : 0;
        if (peer->pings.missed_ticks >= GLBP_SILENT_TICKS &&
            !glbp_roster_is_self(&membership->roster, i))
            peer->restart_ticks = 0;
        else if (peer->restart_ticks > 0)
            peer->restart_ticks--;
    }
    if (membership->rejoin_ticks > 0)
        membership->rejoin_ticks--;
    membership->departure.quiet_ticks++;
    return are_tickles_due(membership, plan);
}

static void apply_peer_history(struct glbp_roster_host *host, const struct glbp_forward_peer *peer,
                               bool fresh)
{
    const struct glbp_ping_history *pings = &peer->pings;
    /* With neither agent nor forwarder, the host may have lost its routes (rule V11). */
    bool has_routes = (fresh && host->agent_live) || pings->forwarder_ticks > 0;
    host->avoided = !has_routes || pings->state == GLBP_PING_UNREACHABLE;
    host->closing |= (peer->closing && peer->restart_ticks > 0) || peer->pause_ticks > 0;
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
    bool any_in_rotation = is_any_in_rotation(membership);

    for (size_t i = 0; i < view.n; i++) {
        const struct glbp_forward_peer *peer = &membership->peers[i];
        view.hosts[i].spared = is_spared(membership, i, any_in_rotation);
        if (glbp_roster_is_self(&view, i))
            continue;
        apply_peer_history(&view.hosts[i], peer, membership->fresh);
        if (!view.hosts[i].agent_left) { /* a host that was shut down is no sign of a partition */
            voters_n++;
            silent_n += view.hosts[i].silent;
        }
        if (peer->pings.state == GLBP_PING_UNKNOWN && glbp_plan_in_ring(plan, &view.hosts[i]))
            ring_is_monitored = false;
    }

    /* Without a fresh roster, the last one is still used for the rules if pings monitor the whole
     * ring (rule V10). Owning addresses needs a fresh one, and at most half of the hosts may be
     * silent (rule V7). */
    view.current = membership->fresh || ring_is_monitored;
    view.quorate &= membership->fresh && 2 * silent_n <= voters_n;
    glbp_plan_update(plan, addresses, &view);

    /* After a partition, own no address until the lost hosts are back or REJOIN_TICKS have passed
     * (rule V7). They reappear one by one, and announcing now would reset the connections of the
     * rest. */
    if (plan->maybe_cut_off)
        membership->rejoin_ticks = REJOIN_TICKS;
    else if (plan->lost_n == 0)
        membership->rejoin_ticks = 0;
    else if (membership->rejoin_ticks > 0)
        memset(plan->owned, 0, sizeof(plan->owned));
}
