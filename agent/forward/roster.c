#include "agent/forward/roster.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/json.h"
#include "proto/group/pool.h"

static json_t *encode_host(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           const char *label)
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&gateway->addr, address);
    char text[GLBP_ADDRESSES_LABEL_SIZE];
    (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(label, ","), label);
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_text(&fields, "node", gateway->node);
    glbp_fields_text(&fields, "label", text);
    glbp_fields_uint(&fields, "slot", gateway->slot);
    glbp_fields_text(&fields, "address", address);
    /* A live agent vouches for its label, so its gateway may rejoin the ring, as in panic mode. */
    bool vouched = gateway->state == GLBP_GATEWAY_SUSPECT && gateway->agent == GLBP_AGENT_LIVE;
    glbp_fields_uint(&fields, "state", vouched ? GLBP_GATEWAY_ACTIVE : gateway->state);
    glbp_fields_bool(&fields, "has_weight", glbp_pool_weight(table, gateway) > 0);
    glbp_fields_bool(&fields, "closing",
                     gateway->agent == GLBP_AGENT_LIVE &&
                         (gateway->reported_flags & GLBP_FLAG_DRAINING) != 0);
    return glbp_fields_done(&fields);
}

/* The table's own flag lags by up to two holds (rule G11). In that time, a host that was cut off
 * would find the other gateways down and take their addresses. */
static bool hears_majority(const struct glbp_group *group, uint64_t now_ms)
{
    const struct glbp_table *table = glbp_group_table(group);
    size_t agents = 1, silent = 0;
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group, (struct glbp_now){.mono_ms = now_ms}, i, &member);
         i++) {
        const struct glbp_gateway *gateway = glbp_pool_find(table, member.node);
        if (gateway == NULL || gateway->agent == GLBP_AGENT_LEFT)
            continue;
        agents++;
        silent += !member.alive || member.age_ms > member.report.hold_ms / 2;
    }
    return 2 * silent <= agents;
}

json_t *glbp_roster_encode(const struct glbp_group *group, uint64_t now_ms)
{
    const struct glbp_table *table = glbp_group_table(group);
    json_t *hosts = json_array();
    for (size_t i = 0; i < table->n && json_array_size(hosts) < GLBP_ROSTER_MAX; i++) {
        const char *label = glbp_addresses_find_label(table->gateways[i].labels);
        if (label != NULL &&
            json_array_append_new(hosts, encode_host(table, &table->gateways[i], label)) != 0) {
            json_decref(hosts);
            return NULL;
        }
    }
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    uint64_t confirmed_ms = glbp_group_confirmed_ms(group);
    bool current = confirmed_ms != 0 && now_ms <= confirmed_ms + table->head.hold_ms;
    bool quorate =
        (table->head.flags & (GLBP_HEAD_MAJORITY | GLBP_HEAD_LONE)) == GLBP_HEAD_MAJORITY &&
        hears_majority(group, now_ms);
    return json_pack("{ss, sb, sb, so}", "node", status.node, "current", current, "quorate",
                     quorate, "hosts", hosts);
}

static bool copy_node(const char *node, char ret[GLBP_NODE_SIZE])
{
    if (!glbp_node_valid(node, strlen(node)))
        return false;
    memcpy(ret, node, strlen(node) + 1);
    return true;
}

static bool decode_host(json_t *json, struct glbp_roster_host *host)
{
    const char *node, *label, *address;
    json_int_t slot, state;
    int has_weight, closing;
    if (json_unpack(json, "{ss, ss, sI, ss, sI, sb, sb}", "node", &node, "label", &label, "slot",
                    &slot, "address", &address, "state", &state, "has_weight", &has_weight,
                    "closing", &closing) != 0 ||
        slot < 1 || slot > GLBP_MEMBERS_MAX || state < 0 || state > GLBP_GATEWAY_DOWN)
        return false;
    (void)snprintf(host->label, sizeof(host->label), "%s", label);
    host->slot = (uint32_t)slot;
    host->state = (enum glbp_gateway_state)state;
    host->has_weight = has_weight != 0;
    host->closing = closing != 0;
    return copy_node(node, host->node) && glbp_addr_parse(address, strlen(address), &host->addr);
}

static int compare_slots(const void *a, const void *b)
{
    const struct glbp_roster_host *left = a, *right = b;
    return (int)left->slot - (int)right->slot;
}

bool glbp_roster_decode(json_t *json, struct glbp_roster *ret)
{
    const char *node;
    int current, quorate;
    json_t *hosts;
    if (json_unpack(json, "{ss, sb, sb, so}", "node", &node, "current", &current, "quorate",
                    &quorate, "hosts", &hosts) != 0)
        return false;
    struct glbp_roster roster = {
        .current = current != 0, .quorate = quorate != 0, .n = json_array_size(hosts)};
    if (roster.n > GLBP_ROSTER_MAX || !copy_node(node, roster.node))
        return false;
    for (size_t i = 0; i < roster.n; i++)
        if (!decode_host(json_array_get(hosts, i), &roster.hosts[i]))
            return false;
    qsort(roster.hosts, roster.n, sizeof(*roster.hosts), compare_slots);
    *ret = roster;
    return true;
}
