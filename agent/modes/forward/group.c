#include "agent/modes/forward/group.h"

#include <string.h>
#include <syslog.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"
#include "agent/modes/forward/netlink.h"

#define TICKLE_GAP_MS  10
#define ROSTER_TTL_MS  2500
#define MOVE_LOG_BURST 32

void glbp_forward_group_init(struct glbp_forward_group *group,
                             const struct glbp_group_section *section,
                             const struct glbp_interface *link, struct glbp_arp_budget *arp_budget)
{
    struct glbp_now now = glbp_clock_now();
    memset(group, 0, sizeof(*group));
    memcpy(group->name, section->core.name, sizeof(group->name));
    group->id = section->core.id;
    group->addresses = section->addresses;
    group->ports = section->ports;
    group->link = link;
    group->arp_budget = arp_budget;
    group->holders.n = group->addresses.n;
    for (size_t i = 0; i < group->addresses.n; i++) {
        glbp_hold_reset(&group->states[i].hold, now.mono_ms);
        group->holders.items[i].addr = group->addresses.items[i];
        group->holders.items[i].since_ms = now.wall_ms;
    }
}

void glbp_forward_group_fini(struct glbp_forward_group *group)
{
    glbp_tickle_stop(&group->tickle_v4);
    glbp_tickle_stop(&group->tickle_v6);
}

/* Removes the gateways whose first virtual address differs from this host's (rule V2). Also records
 * a node with a different list of addresses for a warning, if it takes part or is on this link. At
 * another site, a different list is expected. */
static void select_participants(struct glbp_forward_group *group, struct glbp_roster *roster)
{
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    glbp_addresses_label(&group->addresses, label);
    size_t kept = 0;
    group->differing[0] = '\0';
    for (size_t i = 0; i < roster->n; i++) {
        struct glbp_roster_host host = roster->hosts[i];
        bool takes_part = strncmp(host.label, label, GLBP_ADDRESSES_LABEL_SHARED) == 0;
        if (strcmp(host.label, label) != 0 && strcmp(host.node, roster->node) != 0 &&
            (takes_part ||
             glbp_netlink_lookup(&host.addr, group->link->index) == GLBP_ROUTE_ON_LINK))
            memcpy(group->differing, host.node, sizeof(group->differing));
        if (takes_part)
            roster->hosts[kept++] = host;
    }
    roster->n = kept;
}

static bool has_same_rotation(const struct glbp_roster *a, const struct glbp_roster *b)
{
    bool same = a->n == b->n;
    for (size_t i = 0; same && i < a->n; i++)
        same = (a->hosts[i].weight > 0) == (b->hosts[i].weight > 0);
    return same;
}

static void expect_moves(struct glbp_forward_group *group)
{
    for (size_t i = 0; i < group->addresses.n; i++)
        glbp_conflict_expect_move(&group->states[i].conflict);
}

/* Updates the plan, and logs the hosts that left the ring. */
static void replan(struct glbp_forward_group *group, uint64_t now_ms)
{
    const struct glbp_roster *roster = &group->membership.roster;
    bool was_in_ring[GLBP_ROSTER_MAX] = {false};
    for (size_t i = 0; i < roster->n; i++)
        was_in_ring[i] = glbp_plan_in_ring(&group->plan, &roster->hosts[i]);
    glbp_membership_plan(&group->membership, &group->addresses, &group->plan);
    for (size_t i = 0; i < roster->n; i++)
        if (was_in_ring[i] && !glbp_plan_in_ring(&group->plan, &roster->hosts[i]) &&
            glbp_log_admits(&group->ping_log, now_ms, LOG_NOTICE, MOVE_LOG_BURST))
            glbp_log(LOG_NOTICE, "FORWARD",
                     "%s Grp %u %s left the ring, so its connections are reset", group->name,
                     group->id, roster->hosts[i].node);
}

void glbp_forward_group_follow(struct glbp_forward_group *group, const json_t *response,
                               uint64_t now_ms)
{
    if (!glbp_roster_decode(json_object_get(response, "result"), &group->roster)) {
        const char *error = json_string_value(json_object_get(response, "error"));
        glbp_forward_group_lose_agent(group, error != NULL ? error : "invalid response");
        return;
    }

    if (group->agent_lost)
        glbp_log(LOG_NOTICE, "FORWARD", "%s Grp %u connected to the agent", group->name, group->id);
    group->agent_lost = false;
    group->roster_until_ms = now_ms + ROSTER_TTL_MS;

    if (!group->roster.current)
        group->current_since_ms = 0;
    else if (group->current_since_ms == 0)
        group->current_since_ms = now_ms;

    struct glbp_roster participants = group->roster;
    select_participants(group, &participants);
    bool has_changed = !has_same_rotation(&participants, &group->membership.roster);
    if (has_changed)
        expect_moves(group);
    glbp_membership_update(&group->membership, &participants);

    /* Report a change of rotation at once, because the handover waits for that (rule H1). Skip this
     * if the membership did not adopt the roster: each response would then look like a change
     * again, and trigger another report. */
    if (has_changed && group->membership.fresh)
        group->report_due_ms = now_ms;
    replan(group, now_ms);
}

void glbp_forward_group_lose_agent(struct glbp_forward_group *group, const char *why)
{
    if (!group->agent_lost)
        glbp_log(LOG_WARNING, "FORWARD",
                 "%s Grp %u no table from the agent (%s); keeping any held addresses and retrying",
                 group->name, group->id, why);
    group->agent_lost = true;
    group->current_since_ms = 0;
    glbp_membership_update(&group->membership, NULL);
    glbp_membership_plan(&group->membership, &group->addresses, &group->plan);
}

static void start_tickles(struct glbp_forward_group *group, struct glbp_tickle *tickle, bool v4)
{
    if (glbp_addresses_count(&group->addresses, v4) == 0)
        return;
    int result = glbp_tickle_start(tickle, group->id, v4);
    if (result != 0)
        glbp_log(LOG_WARNING, "FORWARD", "%s Grp %u cannot reset the clients of a lost host: %s",
                 group->name, group->id, strerror(-result));
}

void glbp_forward_group_tick(struct glbp_forward_group *group, uint64_t now_ms)
{
    struct glbp_membership *membership = &group->membership;
    if (glbp_membership_tick(membership, &group->plan)) {
        start_tickles(group, &group->tickle_v4, true);
        start_tickles(group, &group->tickle_v6, false);
    }
    replan(group, now_ms);
    for (size_t i = 0; i < membership->roster.n; i++) {
        const struct glbp_ping_history *pings = &membership->peers[i].pings;
        if (pings->state != GLBP_PING_SILENT || pings->silent_ticks != 1)
            continue;
        expect_moves(group);
        if (glbp_log_admits(&group->ping_log, now_ms, LOG_NOTICE, MOVE_LOG_BURST))
            glbp_log(LOG_NOTICE, "FORWARD", "%s Grp %u %s stopped answering pings", group->name,
                     group->id, membership->roster.hosts[i].node);
    }
}

const struct glbp_roster_host *glbp_forward_group_claimant(const struct glbp_forward_group *group,
                                                           const struct glbp_packet *claim)
{
    const struct glbp_roster *roster = &group->roster;
    for (size_t i = 0; i < roster->n && claim->reason != GLBP_HOLD_FOREIGN; i++)
        if (glbp_packet_node(roster->hosts[i].node) == claim->node &&
            !glbp_roster_is_self(roster, i))
            return &roster->hosts[i];
    return NULL;
}

static void name_claimant(const struct glbp_forward_group *group, const struct glbp_packet *claim,
                          char ret[GLBP_NODE_SIZE])
{
    const struct glbp_roster_host *host = glbp_forward_group_claimant(group, claim);
    if (host != NULL)
        memcpy(ret, host->node, GLBP_NODE_SIZE);
    else
        glbp_packet_sender_text(claim, ret);
}

static void record_claim(struct glbp_forward_group *group, size_t index,
                         const struct glbp_packet *claim, uint64_t now_ms)
{
    struct glbp_forward_address *state = &group->states[index];
    if (state->claim_until_ms != 0 && state->claim.node != claim->node)
        group->holders.items[index].moves++;
    state->claim = *claim;
    state->claim_until_ms = now_ms + GLBP_SILENCE_MS;
}

static struct glbp_packet own_packet(const struct glbp_forward_group *group, size_t index,
                                     enum glbp_packet_kind kind)
{
    struct glbp_packet packet = {.kind = kind,
                                 .addr = group->addresses.items[index],
                                 .reason = group->states[index].hold.reason,
                                 .node = glbp_packet_node(group->roster.node)};
    memcpy(packet.mac, group->link->mac, GLBP_MAC_LEN);
    return packet;
}

/* Responds to a request or probe for an address that this host holds. A probe gets a claim, whose
 * tag tells the sender that a forwarder has the address. */
static void respond(const struct glbp_forward_group *group, size_t index,
                    const struct glbp_packet *request)
{
    struct glbp_packet response = own_packet(
        group, index, request->kind == GLBP_PACKET_PROBE ? GLBP_PACKET_CLAIM : GLBP_PACKET_REPLY);
    response.peer = request->peer;
    memcpy(response.peer_mac, request->mac, GLBP_MAC_LEN);
    (void)glbp_link_send(group->link, response);
}

static void hear_claim(struct glbp_forward_group *group, size_t index,
                       const struct glbp_packet *claim, uint64_t now_ms)
{
    struct glbp_forward_address *state = &group->states[index];
    const struct glbp_roster_host *host = glbp_forward_group_claimant(group, claim);
    enum glbp_rival rival = GLBP_RIVAL_ORDINARY;
    if (group->plan.quorate && host != NULL && glbp_plan_is_lost(&group->plan, host))
        rival = GLBP_RIVAL_LOST;
    else if (claim->reason == GLBP_HOLD_SILENCE &&
             glbp_packet_node(group->roster.node) < claim->node)
        rival = GLBP_RIVAL_OUTRANKED;
    glbp_hold_hear(&state->hold, &group->plan, index, rival, now_ms);
    record_claim(group, index, claim, now_ms);
    glbp_conflict_hear(&state->conflict, claim, host == NULL && group->membership.fresh, now_ms);
}

void glbp_forward_group_hear(struct glbp_forward_group *group, const struct glbp_packet *packet,
                             uint64_t now_ms)
{
    for (size_t i = 0; i < group->addresses.n; i++) {
        /* An ARP request from the address redirects its receiver just as an announcement does. */
        if (packet->kind == GLBP_PACKET_REQUEST && glbp_addr_is_v4(&packet->peer) &&
            glbp_addr_cmp(&group->addresses.items[i], &packet->peer) == 0) {
            struct glbp_packet claim = *packet;
            claim.addr = packet->peer;
            hear_claim(group, i, &claim, now_ms);
        }
        if (glbp_addr_cmp(&group->addresses.items[i], &packet->addr) != 0)
            continue;
        if (packet->kind == GLBP_PACKET_CLAIM)
            hear_claim(group, i, packet, now_ms);
        else if (group->states[i].hold.reason != GLBP_HOLD_NONE)
            respond(group, i, packet);
    }
}

static void log_move(const struct glbp_forward_group *group, const struct glbp_holder *before,
                     const struct glbp_holder *after)
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&after->addr, address);
    const char *why = glbp_hold_reason_text(after->reason);
    if (after->local)
        glbp_log(LOG_NOTICE, "ADDRESS", "%s Grp %u took %s: %s", group->name, group->id, address,
                 why);
    else if (before->local && after->node[0] != '\0')
        glbp_log(LOG_NOTICE, "ADDRESS", "%s Grp %u released %s to %s: %s", group->name, group->id,
                 address, after->node, why);
    else if (before->local)
        glbp_log(LOG_NOTICE, "ADDRESS", "%s Grp %u released %s: %s", group->name, group->id,
                 address, group->link->up ? "this gateway is out of rotation" : "the link is down");
    else
        glbp_log(LOG_INFO, "ADDRESS", "%s Grp %u %s is held by %s: %s", group->name, group->id,
                 address, after->node[0] != '\0' ? after->node : "nobody", why);
}

static void update_holder(struct glbp_forward_group *group, size_t index, uint64_t now_ms)
{
    struct glbp_forward_address *state = &group->states[index];
    struct glbp_holder *holder = &group->holders.items[index];
    const struct glbp_holder before = *holder;
    holder->reason = state->hold.reason;
    holder->local = holder->reason != GLBP_HOLD_NONE;
    holder->node[0] = '\0';
    if (holder->local) {
        memcpy(holder->node, group->roster.node, sizeof(holder->node));
    } else if (now_ms < state->claim_until_ms &&
               state->claim.node != glbp_packet_node(group->roster.node)) {
        holder->reason = state->claim.reason;
        name_claimant(group, &state->claim, holder->node);
    }
    if (strcmp(holder->node, before.node) == 0)
        return;
    holder->since_ms = glbp_clock_now().wall_ms;
    /* Any machine on the link can cause changes, so limit the log lines and the extra reports. */
    if (glbp_log_admits(&state->move_log, now_ms, LOG_NOTICE, MOVE_LOG_BURST)) {
        log_move(group, &before, holder);
        group->report_due_ms = now_ms;
    }
}

static void step_address(struct glbp_forward_group *group, size_t index, bool caught_up,
                         uint64_t now_ms)
{
    struct glbp_hold *hold = &group->states[index].hold;
    if (!group->link->up) {
        glbp_hold_reset(hold, now_ms);
        return;
    }
    if (group->states[index].claim_until_ms == 0 && glbp_addr_is_v4(&group->addresses.items[index]))
        glbp_hold_queue(hold, &group->plan, index, group->arp_budget, now_ms);
    enum glbp_hold_action action = glbp_hold_step(hold, &group->plan, index, caught_up, now_ms);
    if (action == GLBP_HOLD_WAIT)
        return;
    struct glbp_packet packet =
        own_packet(group, index, action == GLBP_HOLD_PROBE ? GLBP_PACKET_PROBE : GLBP_PACKET_CLAIM);
    (void)glbp_link_send(group->link, packet); /* the next one makes up for a loss */
    if (action != GLBP_HOLD_ANNOUNCE)
        return;
    record_claim(group, index, &packet, now_ms);
    glbp_conflict_hear(&group->states[index].conflict, &packet, false, now_ms);
    if (glbp_addr_is_v4(&packet.addr))
        glbp_hold_pace(hold, &group->plan, index, group->arp_budget, now_ms);
}

uint64_t glbp_forward_group_step(struct glbp_forward_group *group, bool caught_up, uint64_t now_ms)
{
    bool tickling = glbp_tickle_continue(&group->tickle_v4);
    tickling |= glbp_tickle_continue(&group->tickle_v6);
    uint64_t next_ms = tickling ? now_ms + TICKLE_GAP_MS : GLBP_NEVER_MS;
    for (size_t i = 0; i < group->addresses.n; i++) {
        step_address(group, i, caught_up, now_ms);
        update_holder(group, i, now_ms);
        uint64_t due_ms = glbp_hold_deadline_ms(&group->states[i].hold, &group->plan);
        if (due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}

void glbp_forward_group_stop(const struct glbp_forward_group *group)
{
    for (size_t i = 0; i < group->addresses.n; i++)
        if (group->states[i].hold.reason != GLBP_HOLD_NONE)
            (void)glbp_link_send(group->link, own_packet(group, i, GLBP_PACKET_CLAIM));
}
