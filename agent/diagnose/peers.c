/* Conditions of other agents: missing, silent, heard only indirectly, or a second leader. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "agent/base/log_line.h"
#include "agent/diagnose/parts.h"
#include "proto/group/pool.h"

/* ---- hosts of transport.peers ---- */

/* True if the status already shows the host as a member, whose own conditions then report it. That
 * includes a member that is known only from the state file or through other peers. A peer behind
 * NAT responds from another address than the configured one, but advertises that one. */
static bool is_member(const struct glbp_facts *facts, const struct glbp_missing_peer *peer)
{
    for (size_t g = 0; g < facts->groups_n; g++) {
        const struct glbp_group_facts *group = &facts->groups[g];
        for (size_t i = 0; i < group->status.members_n; i++) {
            const struct glbp_member_view *member = &group->members[i];
            if (glbp_addr_eq(&member->report.addr, &peer->addr) &&
                glbp_member_is_listed(group->table, member))
                return true;
        }
    }
    return false;
}

/* The node that was last listed at this address, or NULL. */
static const struct glbp_node_history *last_node_at(const struct glbp_facts *facts,
                                                    const struct glbp_addr *addr)
{
    const struct glbp_node_history *last = NULL;
    for (size_t i = 0; i < facts->groups_n; i++) {
        const struct glbp_history *history = facts->groups[i].history;
        for (size_t k = 0; k < history->n; k++)
            if (glbp_addr_eq(&history->nodes[k].addr, addr) &&
                (last == NULL || history->nodes[k].listed_ms > last->listed_ms))
                last = &history->nodes[k];
    }
    return last;
}

const char *glbp_peer_label(const struct glbp_addr *addr, char ret[GLBP_PEER_LABEL_SIZE])
{
    char ip[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, ip);
    (void)snprintf(ret, GLBP_PEER_LABEL_SIZE, "%s port %u", ip, addr->port);
    return ret;
}

static void add_missing(const struct glbp_missing_peer *peer, uint16_t own_port,
                        uint64_t gone_wall_ms, bool secondary, struct glbp_conditions *list)
{
    char address[GLBP_PEER_LABEL_SIZE], since[GLBP_LOG_TIME_SIZE] = "";
    struct glbp_finding finding = {.node = peer->node,
                                   .subject = glbp_peer_label(&peer->addr, address),
                                   .secondary = secondary};

    if (peer->heard_ms == 0) {
        /* Most clusters use one UDP port, so another is likely that of the pool or the gateway. */
        if (peer->addr.port != own_port) {
            finding.variant = peer->awaited ? GLBP_VARIANT_AWAITED_AT_OTHER_PORT
                                            : GLBP_VARIANT_UNHEARD_AT_OTHER_PORT;
            finding.value = own_port;
        }
        glbp_conditions_add(
            list, peer->awaited ? GLBP_COND_PEER_AWAITED : GLBP_COND_PEER_NEVER_HEARD, finding);
        return;
    }

    if (peer->node[0] != '\0')
        finding.variant = GLBP_VARIANT_PEER_NAMED;
    if (gone_wall_ms != 0) {
        glbp_log_line_time(gone_wall_ms, since);
        finding.variant = GLBP_VARIANT_PEER_DATED;
        finding.detail = since;
    }
    glbp_conditions_add(list, GLBP_COND_PEER_MISSING, finding);
}

static void check_configured_peers(const struct glbp_facts *facts, struct glbp_diagnosis *diagnosis)
{
    uint32_t hold_ms = 0;
    bool full = false;
    for (size_t i = 0; i < facts->groups_n; i++) {
        hold_ms = MAX(hold_ms, facts->groups[i].config->hold_ms);
        full = full || glbp_diagnose_is_full(&facts->groups[i], facts->now);
    }

    diagnosis->missing_n = 0;
    for (size_t i = 0; i < facts->silent_n && diagnosis->missing_n < GLBP_MISSING_PEERS; i++) {
        const struct glbp_missing_peer *peer = &facts->silent[i];
        if ((peer->heard_ms != 0 && facts->now.mono_ms < peer->heard_ms + hold_ms) ||
            is_member(facts, peer))
            continue;

        const struct glbp_node_history *last = last_node_at(facts, &peer->addr);
        struct glbp_missing_peer missing = *peer;
        if (last != NULL)
            memcpy(missing.node, last->node, sizeof(missing.node));
        if (!peer->awaited)
            diagnosis->missing[diagnosis->missing_n++] = missing;

        bool secondary =
            (full && peer->heard_ms == 0) || glbp_diagnose_is_rejected(facts, &peer->addr);
        add_missing(&missing, facts->config->transport.listen.port,
                    last != NULL ? last->gone_wall_ms : 0, secondary, &diagnosis->conditions);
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

/* Reports a member that is heard only through peers, or that acts as a second leader. Both occur
 * briefly in any failover, so they count only after a hold time. */
static void check_one_way(const struct glbp_group_facts *group,
                          const struct glbp_member_view *member, struct glbp_now now,
                          struct glbp_conditions *list)
{
    struct glbp_node_history *entry = glbp_history_find(group->history, member->node);
    if (entry == NULL)
        return;
    const char *avg = group->status.avg;
    bool indirect = member->alive && !member->direct;
    bool rival = member->direct && member->report.state == GLBP_ACTIVE && avg[0] != '\0' &&
                 strcmp(avg, member->node) != 0;
    const struct glbp_finding finding = {.group = group->config->name,
                                         .node = member->node,
                                         .secondary = glbp_diagnose_is_full(group, now)};
    if (duration_ms(indirect, now.mono_ms, &entry->indirect_ms) >= group->config->hold_ms)
        glbp_conditions_add(list, GLBP_COND_PEER_INDIRECT, finding);
    if (duration_ms(rival, now.mono_ms, &entry->rival_ms) >= group->config->hold_ms)
        glbp_conditions_add(list, GLBP_COND_SECOND_LEADER, finding);
}

/* For a node whose agent is silent and whose gateway is down. Its URL may respond all the same:
 * with an error, or while rule G23 keeps the gateway out. */
static enum glbp_variant host_variant(const struct glbp_group_facts *group,
                                      const struct glbp_member_view *member, struct glbp_now now)
{
    const char *node = member->node;
    const struct glbp_gateway *gateway = glbp_pool_find(group->table, node);
    const struct glbp_node_history *entry = glbp_history_find(group->history, node);
    bool held_out = (gateway->reported_flags & GLBP_PROBED_HOST_GONE) != 0;
    if (group->status.state <= GLBP_LISTEN) /* it does not probe (rule G5), so it cannot tell */
        return GLBP_VARIANT_HOST_DOWN;
    uint64_t heard_ms = member->heard ? now.mono_ms - member->age_ms : 0;
    if (entry != NULL && entry->probe.responded &&
        entry->probe.at_ms > heard_ms + group->config->hello_ms)
        return held_out && !entry->probe.failed ? GLBP_VARIANT_HOST_HELD_OUT
                                                : GLBP_VARIANT_HOST_DOWN;
    return glbp_diagnose_may_forget(group, node) ? GLBP_VARIANT_HOST_FORGETTABLE
                                                 : GLBP_VARIANT_HOST_SILENT;
}

static enum glbp_variant silence_variant(const struct glbp_group_facts *group,
                                         const struct glbp_member_view *member, struct glbp_now now)
{
    const char *node = member->node;
    if (glbp_diagnose_is_host_silent(group, node))
        return host_variant(group, member, now);
    return glbp_diagnose_may_forget(group, node) ? GLBP_VARIANT_AGENT_FORGETTABLE
                                                 : GLBP_VARIANT_NONE;
}

static void check_members(const struct glbp_facts *facts, const struct glbp_group_facts *group,
                          struct glbp_conditions *list)
{
    const char *name = group->config->name;
    const struct glbp_outages *link = &group->history->link.outages;
    bool full = glbp_diagnose_is_full(group, facts->now);
    bool deaf = glbp_diagnose_is_deaf(group);
    bool rejecting = glbp_diagnose_is_rejected(facts, NULL);

    if (link->flapping)
        glbp_conditions_add(list, GLBP_COND_LINK_FLAPPING,
                            (struct glbp_finding){.group = name, .value = link->recent});
    if (full)
        glbp_conditions_add(
            list, GLBP_COND_TOO_MANY_AGENTS,
            (struct glbp_finding){.group = name, .value = group->config->max_members});
    if (glbp_diagnose_is_alone(group))
        glbp_conditions_add(list, GLBP_COND_ALONE,
                            (struct glbp_finding){.group = name,
                                                  .value = facts->config->transport.listen.port,
                                                  .secondary = full || rejecting});

    for (size_t i = 0; i < group->status.members_n; i++) {
        const struct glbp_member_view *member = &group->members[i];
        check_one_way(group, member, facts->now, list);
        if (!glbp_diagnose_is_silent(group, member))
            continue;
        bool explained = full || glbp_diagnose_is_rejected(facts, &member->report.addr) ||
                         (deaf && !glbp_diagnose_is_host_silent(group, member->node));
        glbp_conditions_add(
            list, GLBP_COND_AGENT_SILENT,
            (struct glbp_finding){.group = name,
                                  .node = member->node,
                                  .variant = silence_variant(group, member, facts->now),
                                  .value = member->report.addr.port,
                                  .secondary = explained});
    }
}

void glbp_diagnose_peers(const struct glbp_facts *facts, struct glbp_diagnosis *diagnosis)
{
    if (facts->unresolved_peer != NULL && !facts->no_peers)
        glbp_conditions_add(&diagnosis->conditions, GLBP_COND_PEER_UNRESOLVED,
                            (struct glbp_finding){.subject = facts->unresolved_peer});
    check_configured_peers(facts, diagnosis);
    for (size_t i = 0; i < facts->groups_n; i++)
        check_members(facts, &facts->groups[i], &diagnosis->conditions);
}
