#include "agent/forward/membership.h"

#include <string.h>
#include <sys/param.h>

#include "agent/forward/grace.h"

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
            peers[i].closing = host->closing;
            /* Rule V9: a local agent that has just started hears no other agent directly yet. */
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

/* Rule V17. Only the missing pings of its forwarder tell a removal from routes that were deleted by
 * accident, so a host that filters pings does not count. */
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

static bool is_any_in_rotation(const struct glbp_membership *membership)
{
    for (size_t i = 0; i < membership->roster.n; i++)
        if (membership->roster.hosts[i].weight > 0 &&
            membership->peers[i].pings.state != GLBP_PING_SILENT)
            return true;
    return false;
}

/* Rule V18: probes cannot tell a host that has paused from one that is lost, but pings can. A host
 * that has left the ring may have booted since, and would swallow segments. */
static enum glbp_grace probed_grace(const struct glbp_membership *membership, size_t index)
{
    const struct glbp_forward_peer *peer = &membership->peers[index];
    bool answers = peer->pings.missed_ticks < GLBP_SILENT_TICKS ||
                   glbp_roster_is_self(&membership->roster, index);
    return answers && peer->in_ring ? membership->roster.hosts[index].probed_grace
                                    : GLBP_GRACE_NONE;
}

/* Rule V16: a gateway that wakes up responds for a while before it is up again, and works through
 * the requests that have waited. A reset would make a browser send those again. */
static void track_outage(struct glbp_forward_peer *peer, const struct glbp_roster_host *host,
                         enum glbp_grace probed, bool any_in_rotation)
{
    bool is_down = host->state == GLBP_GATEWAY_DOWN;
    enum glbp_grace asked = glbp_grace_max(host->grace, probed);
    peer->longest_grace = is_down ? glbp_grace_max(peer->longest_grace, asked) : GLBP_GRACE_NONE;
    peer->is_outage_shared = is_down && (peer->is_outage_shared || !any_in_rotation);
}

/* Pages send requests to a hung gateway until the handover's wait is over, so hang_grace_ms counts
 * from then (rule V16). After a shared outage, that wait is longer (rule H9). */
static uint32_t period_ms(const struct glbp_forward_peer *peer, const struct glbp_roster *roster)
{
    uint32_t short_ms = glbp_grace_period_ms(roster->recovery_ms);
    uint32_t long_ms = glbp_grace_reload_wait_ms(roster->recovery_ms) + roster->hang_grace_ms;
    uint32_t extra_ms = peer->is_outage_shared ? GLBP_SHARED_OUTAGE_MS : 0;
    return extra_ms + (peer->longest_grace == GLBP_GRACE_LONG ? MAX(short_ms, long_ms) : short_ms);
}

/* Rule V9. The grace period starts only when clients have somewhere to go, because gateways that
 * stalled together recover one by one. */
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

/* Rule V13: a dead host never ends its connections, nor does a gateway that hangs or responds
 * with errors. */
static bool strands_clients(const struct glbp_forward_peer *peer,
                            const struct glbp_roster_host *host, const struct glbp_plan *plan)
{
    if (glbp_plan_is_lost(plan, host))
        return peer->pings.missed_ticks >= GLBP_SILENT_TICKS;
    return !glbp_plan_in_ring(plan, host) && peer->grace != GLBP_GRACE_NONE;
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
    return membership->departure.unlisted && starts_round(membership->departure.quiet_ticks);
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

static void correct_host(struct glbp_roster_host *host, const struct glbp_forward_peer *peer,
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
