/* Warnings about other hosts: missing, heard only indirectly, or acting as a second leader. */
#include <string.h>
#include <sys/param.h>

#include "agent/daemon/inside.h"

/* ---- hosts of transport.peers ---- */

/* True if the status already shows the host as a member. A peer behind NAT responds from another
 * address than the configured one, but advertises that one. */
static bool is_member(const struct glbp_agent *agent, struct glbp_now now,
                      const struct glbp_silent_peer *peer)
{
    struct glbp_member_view member;
    for (size_t i = 0; i < agent->groups_n; i++)
        for (size_t k = 0; glbp_render_next_member(agent->groups[i].group, now, &k, &member); k++)
            if ((member.direct || peer->heard_ms != 0) &&
                glbp_addr_eq(&member.report.addr, &peer->addr))
                return true;
    return false;
}

/* The node that was last listed at this address, or NULL. */
static const struct glbp_node_history *last_node_at(const struct glbp_agent *agent,
                                                    const struct glbp_addr *addr)
{
    const struct glbp_node_history *last = NULL;
    for (size_t i = 0; i < agent->groups_n; i++) {
        const struct glbp_history *history = &agent->groups[i].history;
        for (size_t k = 0; k < history->n; k++)
            if (glbp_addr_eq(&history->nodes[k].addr, addr) &&
                (last == NULL || history->nodes[k].listed_ms > last->listed_ms))
                last = &history->nodes[k];
    }
    return last;
}

static void describe_missing(const struct glbp_silent_peer *peer,
                             const struct glbp_node_history *last, struct glbp_warning *ret)
{
    char ip[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&peer->addr, ip);
    if (peer->heard_ms == 0) {
        ret->mnemonic = "NOSOCKET";
        (void)snprintf(ret->text, sizeof(ret->text),
                       "peer %s port %u has never responded since this agent started: run glbpd "
                       "there, list this host in "
                       "its transport.peers, and allow UDP in the firewalls",
                       ip, peer->addr.port);
        return;
    }
    char since[GLBP_LOG_TIME_SIZE] = "";
    if (last != NULL && last->gone_wall_ms != 0)
        glbp_log_line_time(last->gone_wall_ms, since);
    ret->mnemonic = "MEMBER";
    (void)snprintf(ret->text, sizeof(ret->text),
                   "peer %s%s%s port %u is missing%s%s: restore that host, or remove it from "
                   "transport.peers and reload",
                   last != NULL ? last->node : "", last != NULL ? " at " : "", ip, peer->addr.port,
                   since[0] != '\0' ? ", last heard " : "", since);
}

static void check_configured_peers(struct glbp_agent *agent, struct glbp_now now)
{
    uint32_t hold_ms = 0;
    for (size_t i = 0; i < agent->groups_n; i++)
        hold_ms = MAX(hold_ms, glbp_group_config(agent->groups[i].group)->hold_ms);
    agent->missing_n = 0;
    struct glbp_silent_peer peer;
    for (size_t i = 0; glbp_net_next_silent_peer(agent->net, &i, &peer); i++) {
        if (agent->missing_n == GLBP_MISSING_PEERS)
            return;
        if ((peer.heard_ms != 0 && now.mono_ms < peer.heard_ms + hold_ms) ||
            is_member(agent, now, &peer))
            continue;
        const struct glbp_node_history *last = last_node_at(agent, &peer.addr);
        struct glbp_warning warning = {.reason = "missing"};
        if (last != NULL)
            memcpy(warning.node, last->node, sizeof(warning.node));
        describe_missing(&peer, last, &warning);
        glbp_warnings_add(&agent->warnings, &warning);
        struct glbp_missing_peer *missing = &agent->missing[agent->missing_n++];
        *missing = (struct glbp_missing_peer){.addr = peer.addr, .heard_ms = peer.heard_ms};
        memcpy(missing->node, warning.node, sizeof(missing->node));
    }
}

/* ---- members ---- */

/* Returns for how long the condition has been true, and updates *since_ms. */
static uint64_t duration_ms(bool condition, uint64_t now_ms, uint64_t *since_ms)
{
    if (!condition)
        *since_ms = 0;
    else if (*since_ms == 0)
        *since_ms = now_ms;
    return condition ? now_ms - *since_ms : 0;
}

static void warn_of_member(struct glbp_agent *agent, const struct glbp_agent_group *group,
                           const char *node, const char *reason, const char *text)
{
    struct glbp_warning warning = {.mnemonic = "ONEWAY", .group = group, .reason = reason};
    (void)snprintf(warning.node, sizeof(warning.node), "%s", node);
    (void)snprintf(warning.text, sizeof(warning.text), "group %s: %s %s",
                   glbp_group_config(group->group)->name, node, text);
    glbp_warnings_add(&agent->warnings, &warning);
}

/* Both conditions occur briefly in any failover, so they count only after a hold time. */
static void check_members(struct glbp_agent *agent, const struct glbp_agent_group *group,
                          struct glbp_now now)
{
    struct glbp_group_status status;
    glbp_group_status(group->group, &status);
    uint32_t hold_ms = glbp_group_config(group->group)->hold_ms;
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group->group, now, i, &member); i++) {
        struct glbp_node_history *entry = glbp_history_find(&group->history, member.node);
        if (entry == NULL)
            continue;
        bool indirect = member.alive && !member.direct;
        bool rival = member.direct && member.report.state == GLBP_ACTIVE && status.avg[0] != '\0' &&
                     strcmp(status.avg, member.node) != 0;
        if (duration_ms(indirect, now.mono_ms, &entry->indirect_ms) >= hold_ms)
            warn_of_member(agent, group, member.node, "indirect",
                           "is heard only through other peers: its datagrams do not arrive here; "
                           "allow UDP from it in the firewalls, starting with this host's");
        if (duration_ms(rival, now.mono_ms, &entry->rival_ms) >= hold_ms)
            warn_of_member(agent, group, member.node, "rival",
                           "acts as a second leader and serves its own pool: check that the "
                           "firewalls let it receive UDP");
    }
}

void glbp_agent_check_peers(struct glbp_agent *agent, struct glbp_now now)
{
    check_configured_peers(agent, now);
    for (size_t i = 0; i < agent->groups_n; i++)
        check_members(agent, &agent->groups[i], now);
}
