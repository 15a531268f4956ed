/* Updates each node's history from protocol steps and probe results. */
#include "agent/daemon/history.h"

#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "proto/group/pool.h"

#define FLAPPING_OUTAGES 3
#define STABLE_MINUTES   15 /* without an outage; ends a series of them */
#define STABLE_MS        (STABLE_MINUTES * UINT64_C(60000))

/* ---- storage ---- */

void glbp_history_fini(struct glbp_history *history)
{
    free(history->nodes);
}

static size_t position(const struct glbp_history *history, const char *node)
{
    return glbp_name_bound(history->nodes, history->n, sizeof(*history->nodes), node);
}

struct glbp_node_history *glbp_history_find(const struct glbp_history *history, const char *node)
{
    if (history->nodes == NULL)
        return NULL;
    size_t at = position(history, node);
    bool found = at < history->n && strcmp(history->nodes[at].node, node) == 0;
    return found ? &history->nodes[at] : NULL;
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

/* NULL when out of memory. */
static struct glbp_node_history *find_or_add(struct glbp_agent_group *group, const char *node)
{
    struct glbp_history *history = &group->history;
    struct glbp_node_history *known = glbp_history_find(history, node);
    if (known != NULL)
        return known;
    size_t capacity = 2 * (size_t)glbp_group_config(group->group)->max_members;
    if (history->nodes == NULL)
        history->nodes = calloc(capacity, sizeof(*history->nodes));
    if (history->nodes == NULL)
        return NULL;
    if (history->n == capacity)
        remove_oldest(history);
    size_t at = position(history, node);
    struct glbp_node_history *entry = &history->nodes[at];
    memmove(entry + 1, entry, (history->n++ - at) * sizeof(*entry));
    memset(entry, 0, sizeof(*entry));
    (void)snprintf(entry->node, sizeof(entry->node), "%s", node);
    return entry;
}

/* ---- outages ---- */

struct glbp_outages glbp_history_outages(const void *history, const char *node)
{
    const struct glbp_node_history *entry = glbp_history_find(history, node);
    return entry != NULL ? entry->outages : (struct glbp_outages){0};
}

static void set_flapping(struct glbp_agent *agent, const struct glbp_agent_group *group,
                         struct glbp_node_history *entry, bool flapping)
{
    char text[GLBP_EVENT_TEXT_SIZE];
    entry->outages.flapping = flapping;
    (void)snprintf(text, sizeof(text),
                   flapping ? "gateway %s is flapping: %u outages, less than %d min apart"
                            : "gateway %s stopped flapping: %u outages, then no new one for %d min",
                   entry->node, entry->outages.recent, STABLE_MINUTES);
    const struct glbp_note note = {.severity = flapping ? LOG_WARNING : LOG_NOTICE,
                                   .mnemonic = "FLAPPING",
                                   .event = flapping ? "flapping" : "flapping_over",
                                   .node = entry->node,
                                   .value = entry->outages.recent,
                                   .text = text};
    glbp_record_note(agent, group, glbp_record_subject(group, "flapping", entry->node), &note);
}

/* Going down after a drain is planned. In panic mode, a failing gateway only becomes suspect. */
static bool is_outage(const struct glbp_event *event)
{
    if (event->kind != GLBP_EV_GATEWAY)
        return false;
    if (event->reason == GLBP_WHY_PANIC)
        return event->from == GLBP_GATEWAY_ACTIVE;
    return event->to == GLBP_GATEWAY_DOWN &&
           (event->from == GLBP_GATEWAY_ACTIVE || event->from == GLBP_GATEWAY_SUSPECT);
}

static void count_outage(struct glbp_agent *agent, const struct glbp_agent_group *group,
                         struct glbp_node_history *entry, uint64_t now_ms)
{
    struct glbp_outages *outages = &entry->outages;
    if (!outages->flapping && now_ms >= outages->last_ms + STABLE_MS)
        outages->recent = 0;
    outages->total++;
    entry->in_outage = true;
    outages->recent++;
    outages->last_ms = now_ms;
    if (outages->recent == FLAPPING_OUTAGES)
        set_flapping(agent, group, entry, true);
}

void glbp_history_expire(struct glbp_agent *agent)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    for (size_t i = 0; i < agent->groups_n; i++) {
        const struct glbp_agent_group *group = &agent->groups[i];
        for (size_t k = 0; k < group->history.n; k++) {
            struct glbp_node_history *entry = &group->history.nodes[k];
            if (entry->outages.flapping && now_ms >= entry->outages.last_ms + STABLE_MS)
                set_flapping(agent, group, entry, false);
        }
    }
}

/* ---- probes ---- */

void glbp_history_probe(struct glbp_agent *agent, const struct glbp_agent_group *group,
                        const char *node, uint32_t status, const char *text)
{
    struct glbp_node_history *entry = glbp_history_find(&group->history, node);
    if (entry == NULL)
        return;
    (void)snprintf(entry->probe.text, sizeof(entry->probe.text), "%s", text);
    entry->probe.failed = status == 0 || status >= 500;
    entry->probe.at_ms = glbp_clock_mono_ms();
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
    glbp_record_note(agent, group, glbp_record_subject(group, "probe", node), &note);
}

/* The leader's probes decide. Another node may have no result yet, or a different one. */
static void explain(const struct glbp_agent *agent, const struct glbp_agent_group *group,
                    struct glbp_node_history *entry, struct glbp_event *event)
{
    if (event->kind == GLBP_EV_URL && event->to == 0 && entry->probe.at_ms != 0)
        event->detail = entry->probe.text;
    if (event->kind != GLBP_EV_GATEWAY && event->kind != GLBP_EV_GATEWAY_NEW)
        return;
    entry->probe.awaited = false;
    if (event->reason != GLBP_WHY_NO_ANSWER)
        return;
    bool leads = strcmp(glbp_group_table(group->group)->stamp.avg, agent->config->node) == 0;
    bool fresh = entry->probe.at_ms != 0 &&
                 event->at.mono_ms < entry->probe.at_ms + glbp_group_config(group->group)->hold_ms;
    entry->probe.awaited = !fresh || !(leads || entry->probe.failed);
    event->detail = !entry->probe.awaited ? entry->probe.text
                    : leads               ? "no response yet"
                                          : "reported by the AVG";
}

/* ---- steps ---- */

/* Leaves out the steps of slow start, the weights of panic mode, and the drop to 0 of a gateway
 * that is down or drained. */
static void report_weight(struct glbp_agent *agent, const struct glbp_agent_group *group,
                          struct glbp_node_history *entry, const struct glbp_gateway *gateway)
{
    uint32_t before = entry->weight;
    if (gateway->state == GLBP_GATEWAY_DOWN || gateway->weight == 0 ||
        glbp_pool_is_reserve(gateway) || strcmp(entry->node, agent->config->node) == 0)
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
    glbp_record_note(agent, group, glbp_record_subject(group, "weight", entry->node), &note);
}

static void read_table(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    const struct glbp_table *table = glbp_group_table(group->group);
    uint64_t now_ms = glbp_clock_mono_ms();
    for (size_t i = 0; i < table->n; i++) {
        struct glbp_node_history *entry = find_or_add(group, table->gateways[i].node);
        if (entry == NULL)
            return;
        entry->addr = table->gateways[i].addr;
        entry->listed_ms = now_ms;
        if (glbp_pool_alive(&table->gateways[i]) && !glbp_pool_is_reserve(&table->gateways[i]))
            entry->in_outage = false;
        report_weight(agent, group, entry, &table->gateways[i]);
    }
}

static void track_absence(struct glbp_node_history *entry, const struct glbp_event *event)
{
    if (event->kind == GLBP_EV_MEMBER_LOST || event->kind == GLBP_EV_MEMBER_RESIGNED)
        entry->gone_wall_ms = event->at.wall_ms - event->silent_ms;
    if (event->kind == GLBP_EV_MEMBER_BACK || event->kind == GLBP_EV_MEMBER_JOINED)
        entry->gone_wall_ms = 0;
}

void glbp_history_step(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    if (agent->out.table_changed || group->history.n == 0) /* the state file may have a table */
        read_table(agent, group);
    for (size_t i = 0; i < agent->out.events_n; i++) {
        struct glbp_event event = agent->out.events[i];
        struct glbp_node_history *entry = glbp_history_find(&group->history, event.node);
        if (entry != NULL) {
            explain(agent, group, entry, &event);
            track_absence(entry, &event);
        }
        glbp_record_event(agent, group, &event);
        if (entry != NULL && !entry->in_outage && is_outage(&event))
            count_outage(agent, group, entry, event.at.mono_ms);
    }
}
