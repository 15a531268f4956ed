/* Updates a group's history from protocol steps and probe results. */
#include "agent/diagnose/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "proto/group/pool.h"

/* ---- storage ---- */

bool glbp_history_init(struct glbp_history *history, uint32_t max_members)
{
    *history = (struct glbp_history){.capacity = 2 * (size_t)max_members};
    history->nodes = malloc(history->capacity * sizeof(*history->nodes));
    history->problems.items = malloc(GLBP_WARNINGS_MAX * sizeof(*history->problems.items));
    return history->nodes != NULL && history->problems.items != NULL;
}

void glbp_history_fini(struct glbp_history *history)
{
    free(history->nodes);
    free(history->problems.items);
}

static void remove_oldest(struct glbp_history *history)
{
    size_t at = 0;
    for (size_t i = 1; i < history->n; i++)
        if (history->nodes[i].listed_ms < history->nodes[at].listed_ms)
            at = i;
    history->n--;
    memmove(&history->nodes[at], &history->nodes[at + 1],
            (history->n - at) * sizeof(*history->nodes));
}

static struct glbp_node_history *find_or_add(struct glbp_history *history, const char *node)
{
    struct glbp_node_history *known = glbp_history_find(history, node);
    if (known != NULL)
        return known;
    if (history->n == history->capacity)
        remove_oldest(history);
    size_t at = glbp_name_bound(history->nodes, history->n, sizeof(*history->nodes), node);
    struct glbp_node_history *entry = &history->nodes[at];
    memmove(entry + 1, entry, (history->n++ - at) * sizeof(*entry));
    memset(entry, 0, sizeof(*entry));
    (void)snprintf(entry->node, sizeof(entry->node), "%s", node);
    return entry;
}

/* ---- series of outages ---- */

struct glbp_outages glbp_history_outages(const struct glbp_history *history, const char *node)
{
    const struct glbp_node_history *entry =
        history != NULL ? glbp_history_find(history, node) : NULL;
    return entry != NULL ? entry->outages : (struct glbp_outages){};
}

/* Returns whether flapping begins with this outage. */
static bool count_outage(struct glbp_outages *outages, uint64_t now_ms)
{
    if (!outages->flapping && now_ms >= outages->last_ms + GLBP_STABLE_MS)
        outages->recent = 0;
    outages->total++;
    outages->recent++;
    outages->last_ms = now_ms;
    outages->flapping = outages->recent >= GLBP_FLAPPING_OUTAGES;
    return outages->recent == GLBP_FLAPPING_OUTAGES;
}

/* Returns whether flapping ends now. */
static bool expire_flapping(struct glbp_outages *outages, uint64_t now_ms)
{
    if (!outages->flapping || now_ms < outages->last_ms + GLBP_STABLE_MS)
        return false;
    outages->flapping = false;
    return true;
}

static void report_flapping(const struct glbp_node_history *entry,
                            const struct glbp_history_sink *sink)
{
    bool flapping = entry->outages.flapping;
    char text[GLBP_EVENT_TEXT_SIZE];
    (void)snprintf(text, sizeof(text),
                   flapping ? "gateway %s is flapping: %u outages, less than %d min apart"
                            : "gateway %s stopped flapping: %u outages, then no new one for %d min",
                   entry->node, entry->outages.recent, GLBP_STABLE_MINUTES);
    const struct glbp_note note = {.severity = flapping ? LOG_WARNING : LOG_NOTICE,
                                   .mnemonic = "FLAPPING",
                                   .event = flapping ? "flapping" : "flapping_over",
                                   .node = entry->node,
                                   .value = entry->outages.recent,
                                   .text = text};
    sink->note(sink->ctx, "flapping", &note);
}

void glbp_history_expire(struct glbp_history *history, uint64_t now_ms,
                         const struct glbp_history_sink *sink)
{
    (void)expire_flapping(&history->link.outages, now_ms);
    for (size_t i = 0; i < history->n; i++)
        if (expire_flapping(&history->nodes[i].outages, now_ms))
            report_flapping(&history->nodes[i], sink);
}

/* ---- whose outage it is ---- */

static bool has_no_link(const struct glbp_group_facts *group)
{
    return group->status.cut_off || group->status.state == GLBP_INITIAL;
}

/*
 * Whether the silence of `node` is more likely this host's fault than its own: this host cannot
 * send, or more agents fell silent together with it than are left on this side. Agents that were
 * gone long before count for neither side. Of two hosts, neither is outnumbered.
 */
static bool is_isolated_from(const struct glbp_group_facts *group, const char *node)
{
    const struct glbp_member_view *lost = glbp_facts_member(group, node);
    if (lost == NULL || lost->alive || lost->resigned)
        return false;
    uint32_t hold_ms = group->config->hold_ms;
    size_t silent = 0, in_contact = 1;
    for (size_t i = 0; i < group->status.members_n; i++) {
        const struct glbp_member_view *member = &group->members[i];
        if (member->resigned || !member->heard)
            continue;
        /* Hellos are not in step, so the others are declared lost a little earlier or later. */
        if (member->alive && member->age_ms < hold_ms / 2)
            in_contact++;
        else if (member->age_ms < lost->age_ms + hold_ms)
            silent++;
    }
    return has_no_link(group) || silent > in_contact;
}

/* Whether the peer's return shows that the fault was here: it kept running, and its gateway was out
 * of reach too. */
static bool confirms_link_failure(const struct glbp_node_history *entry,
                                  const struct glbp_event *event)
{
    return event->kind == GLBP_EV_MEMBER_BACK && event->reason != GLBP_WHY_RESTARTED &&
           entry != NULL && entry->silence.blames_link;
}

/* Counts the outages of this host's own link. If the host cannot send, the outage counts at once.
 * If it loses most agents, they may have died together, so the outage counts only when a peer's
 * return confirms it. `entry` is that of the event's node, or NULL. */
static void track_link(const struct glbp_group_facts *group, struct glbp_node_history *entry,
                       const struct glbp_event *event)
{
    struct glbp_history *history = group->history;
    bool isolated = event->kind == GLBP_EV_MEMBER_LOST && is_isolated_from(group, event->node);
    if (isolated && entry != NULL) {
        entry->silence.blames_link = true;
        entry->silence.probed = false;
    }
    if (history->link.up && (isolated || event->kind == GLBP_EV_NOSOCKET)) {
        history->link.up = false;
        history->link.suspected = true;
    }
    bool confirmed = event->kind == GLBP_EV_NOSOCKET || (isolated && has_no_link(group)) ||
                     confirms_link_failure(entry, event);
    if (history->link.suspected && confirmed) {
        history->link.suspected = false;
        (void)count_outage(&history->link.outages, event->at.mono_ms);
    }
    if (event->kind == GLBP_EV_MEMBER_BACK || event->kind == GLBP_EV_MEMBER_JOINED)
        history->link.up = true;
}

/* True if the event shows an unplanned failure of a gateway; going down after a drain is planned.
 * In panic mode, a failing gateway only becomes suspect, so that counts too. */
static bool is_outage(const struct glbp_event *event)
{
    if (event->kind != GLBP_EV_GATEWAY)
        return false;
    if (event->reason == GLBP_WHY_PANIC)
        return event->from == GLBP_GATEWAY_ACTIVE;
    return event->to == GLBP_GATEWAY_DOWN &&
           (event->from == GLBP_GATEWAY_ACTIVE || event->from == GLBP_GATEWAY_SUSPECT);
}

static void track_outages(const struct glbp_group_facts *group, struct glbp_node_history *entry,
                          const struct glbp_event *event, const struct glbp_history_sink *sink)
{
    bool counts = false;
    if (event->kind == GLBP_EV_MEMBER_BACK || event->kind == GLBP_EV_MEMBER_JOINED) {
        /* If the peer has restarted, the outage was its own after all. */
        counts = entry->silence.uncounted && event->reason == GLBP_WHY_RESTARTED;
        memset(&entry->silence, 0, sizeof(entry->silence));
    } else if (!entry->in_outage && is_outage(event)) {
        entry->in_outage = true;
        counts = !is_isolated_from(group, entry->node);
        entry->silence.uncounted = !counts;
    }
    if (counts && count_outage(&entry->outages, event->at.mono_ms))
        report_flapping(entry, sink);
}

/* ---- probes ---- */

void glbp_history_probe(struct glbp_history *history, const char *node, uint32_t status,
                        enum glbp_check_fault fault, const char *text, uint64_t now_ms,
                        const struct glbp_history_sink *sink)
{
    struct glbp_node_history *entry = glbp_history_find(history, node);
    if (entry == NULL)
        return;

    (void)snprintf(entry->probe.text, sizeof(entry->probe.text), "%s", text);
    entry->probe.responded = status != 0;
    entry->probe.failed = status == 0 || status >= 500;
    entry->probe.fault = fault;
    entry->probe.at_ms = now_ms;

    /* A response to the first probe after the agent was lost shows that this host's link works. A
     * later response shows nothing, because the link may have recovered by then. */
    if (!entry->silence.probed && status != 0)
        entry->silence.blames_link = false;
    entry->silence.probed = true;

    if (!entry->probe.awaited || !entry->probe.failed)
        return;
    entry->probe.awaited = false;

    char message[GLBP_EVENT_TEXT_SIZE];
    (void)snprintf(message, sizeof(message), "gateway %s fails this node's probes too: %s", node,
                   text);
    const struct glbp_note note = {.severity = LOG_INFO,
                                   .mnemonic = "TRACK",
                                   .event = "probe_failed",
                                   .node = node,
                                   .text = message};
    sink->note(sink->ctx, "probe", &note);
}

/* Sets the detail of an event about a failed URL or gateway to this node's last probe result. The
 * leader's probes take a gateway down, so this node may have no result yet, or a different one. It
 * then sets probe.awaited, and glbp_history_probe() reports the next failure. */
static void add_probe_detail(const struct glbp_group_facts *group, struct glbp_node_history *entry,
                             struct glbp_event *event)
{
    if (event->kind == GLBP_EV_URL && event->to == 0 && entry->probe.at_ms != 0)
        event->detail = entry->probe.text;
    if (event->kind != GLBP_EV_GATEWAY && event->kind != GLBP_EV_GATEWAY_NEW)
        return;
    entry->probe.awaited = false;
    if (event->reason != GLBP_WHY_NO_ANSWER)
        return;
    bool leads = strcmp(group->table->stamp.avg, group->status.node) == 0;
    bool fresh =
        entry->probe.at_ms != 0 && event->at.mono_ms < entry->probe.at_ms + group->config->hold_ms;
    entry->probe.awaited = !fresh || !(leads || entry->probe.failed);
    event->detail = !entry->probe.awaited ? entry->probe.text
                    : leads               ? "no response yet"
                                          : "reported by the AVG";
}

/* ---- steps ---- */

/* Reports a change of a peer's weight. It leaves out the steps of slow start, the weights of panic
 * mode, and the drop to 0 of a gateway that is down or drained. */
static void report_weight(struct glbp_node_history *entry, const struct glbp_gateway *gateway,
                          const struct glbp_history_sink *sink)
{
    uint32_t before = entry->weight;
    if (gateway->state == GLBP_GATEWAY_DOWN || gateway->weight == 0 ||
        glbp_pool_is_reserve(gateway))
        return;
    entry->weight = gateway->ramp_step != 0 ? gateway->full_weight : gateway->weight;
    if (before == 0 || before == entry->weight)
        return;
    char text[GLBP_EVENT_TEXT_SIZE];
    (void)snprintf(text, sizeof(text), "member %s changed its weight: %u -> %u", entry->node,
                   before, entry->weight);
    const struct glbp_note note = {.severity = LOG_INFO,
                                   .mnemonic = "MEMBER",
                                   .event = "peer_weight",
                                   .node = entry->node,
                                   .before = before,
                                   .value = entry->weight,
                                   .text = text};
    sink->note(sink->ctx, "weight", &note);
}

static void read_table(const struct glbp_group_facts *group, uint64_t now_ms,
                       const struct glbp_history_sink *sink)
{
    for (size_t i = 0; i < group->table->n; i++) {
        const struct glbp_gateway *gateway = &group->table->gateways[i];
        struct glbp_node_history *entry = find_or_add(group->history, gateway->node);
        entry->addr = gateway->addr;
        entry->listed_ms = now_ms;
        if (glbp_pool_weight(group->table, gateway) > 0)
            entry->idle_since_ms = 0;
        else if (entry->idle_since_ms == 0)
            entry->idle_since_ms = now_ms;
        if (glbp_pool_alive(gateway) && !glbp_pool_is_reserve(gateway))
            entry->in_outage = false;
        if (strcmp(gateway->node, group->status.node) != 0)
            report_weight(entry, gateway, sink);
    }
}

uint64_t glbp_history_idle_ms(const struct glbp_history *history, const char *node, uint64_t now_ms)
{
    const struct glbp_node_history *entry =
        history != NULL ? glbp_history_find(history, node) : NULL;
    bool is_idle = entry != NULL && entry->idle_since_ms != 0 && entry->idle_since_ms < now_ms;
    return is_idle ? now_ms - entry->idle_since_ms : 0;
}

static void track_absence(struct glbp_node_history *entry, const struct glbp_event *event)
{
    if (event->kind == GLBP_EV_MEMBER_LOST || event->kind == GLBP_EV_MEMBER_RESIGNED)
        entry->gone_wall_ms = event->at.wall_ms - event->silent_ms;
    if (event->kind == GLBP_EV_MEMBER_BACK || event->kind == GLBP_EV_MEMBER_JOINED)
        entry->gone_wall_ms = 0;
}

/* True if the event ends a minority whose start this node has not recorded. That happens when a new
 * leader inherits the minority flag from its predecessor's table. */
static bool ends_unrecorded_minority(const struct glbp_problems *problems,
                                     const struct glbp_event *event)
{
    if (event->kind != GLBP_EV_MINORITY || event->to != 0)
        return false;
    for (size_t i = 0; i < problems->n; i++)
        if (problems->items[i].event.kind == GLBP_EV_MINORITY)
            return false;
    return true;
}

void glbp_history_step(const struct glbp_group_facts *group, const struct glbp_output *out,
                       uint64_t now_ms, const struct glbp_history_sink *sink)
{
    if (out->table_changed || group->history->n == 0) /* the state file may have a table */
        read_table(group, now_ms, sink);
    for (size_t i = 0; i < out->events_n; i++) {
        struct glbp_event event = out->events[i];
        if (ends_unrecorded_minority(&group->history->problems, &event))
            continue;
        struct glbp_node_history *entry = glbp_history_find(group->history, event.node);
        glbp_problems_note(&group->history->problems, &event);
        track_link(group, entry, &event);
        if (entry != NULL) {
            add_probe_detail(group, entry, &event);
            track_absence(entry, &event);
        }
        sink->event(sink->ctx, &event);
        if (entry != NULL)
            track_outages(group, entry, &event, sink);
    }
}
