#include "agent/modes/forward/roster.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/json.h"
#include "agent/config/config.h"
#include "proto/group/pool.h"

/* The fields "failure" and "hung" carry a grace period. An agent and its forwarder may have
 * different versions, so these numbers stay. */
enum failure { FAILURE_GONE, FAILURE_UNCLEAR, FAILURE_RESPONDS };

/* Zeroed for a node that is not a member. This host counts as heard directly. */
static struct glbp_member_view find_member(const struct glbp_group *group, const char *node,
                                           uint64_t now_ms)
{
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group, (struct glbp_now){.mono_ms = now_ms}, i, &member);
         i++)
        if (strcmp(member.node, node) == 0)
            return member;
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    if (strcmp(status.node, node) == 0)
        return (struct glbp_member_view){.heard = true, .direct = true, .report = status.report};
    return (struct glbp_member_view){.alive = false};
}

/* True if an operator set the gateway to weight 0 or to maintenance. The table shows both as
 * `down`, like a failed check. The agent's hello tells them apart: only a failed gateway offers a
 * panic weight (rule G16). The table can arrive before that hello, so a gateway whose agent is
 * heard directly counts as withdrawn until a hello shows a failure. */
static bool is_withdrawn(const struct glbp_gateway *gateway, const struct glbp_member_view *member)
{
    return (gateway->reported_flags & GLBP_FLAG_HEALTHY) == 0 && member->heard &&
           member->report.panic_weight == 0 &&
           (member->direct || (member->report.flags & GLBP_FLAG_HEALTHY) == 0);
}

/* Encodes the grace period that the member's hello asks for (rule V9). A member that is not heard
 * directly gets none, because its last hello may be outdated. */
static void encode_grace(struct glbp_fields *fields, const struct glbp_member_view *member)
{
    enum glbp_grace grace = glbp_grace_from_hello(member->direct ? member->report.flags : 0);
    glbp_fields_uint(fields, "failure",
                     grace == GLBP_GRACE_NONE         ? FAILURE_GONE
                     : grace == GLBP_GRACE_RESPONDING ? FAILURE_RESPONDS
                                                      : FAILURE_UNCLEAR);
    glbp_fields_bool(fields, "hung", grace == GLBP_GRACE_LONG);
}

static json_t *encode_host(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           const char *label, const struct glbp_member_view *member)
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

    bool live = gateway->agent == GLBP_AGENT_LIVE;
    /* Report a suspect gateway with a live agent as active, so that it may rejoin the ring, as in
     * panic mode. A live agent sets the label only while its host has the routes (rule V2). */
    bool vouched = gateway->state == GLBP_GATEWAY_SUSPECT && live;
    glbp_fields_uint(&fields, "state", vouched ? GLBP_GATEWAY_ACTIVE : gateway->state);
    glbp_fields_uint(&fields, "weight", glbp_pool_weight(table, gateway));
    bool drains = (gateway->reported_flags & GLBP_FLAG_DRAINING) != 0;
    glbp_fields_bool(&fields, "closing", live && (drains || is_withdrawn(gateway, member)));
    encode_grace(&fields, member);
    glbp_fields_uint(&fields, "entry_flags", gateway->reported_flags);

    glbp_fields_bool(&fields, "agent_live", live);
    glbp_fields_bool(&fields, "agent_left", gateway->agent == GLBP_AGENT_LEFT);
    glbp_fields_bool(&fields, "direct", member->direct);
    glbp_fields_uint(&fields, "age_ms", member->alive ? member->age_ms : UINT32_MAX);
    return glbp_fields_done(&fields);
}

/* True unless most agents have been silent for half their hold time (rule V7). The table's majority
 * flag lags by up to two hold times (rule G11). In that time, a host that was cut off would find
 * the other gateways down and take their addresses. */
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

json_t *glbp_roster_encode(const struct glbp_group *group, uint32_t recovery_ms,
                           uint32_t hang_grace_ms, uint64_t now_ms)
{
    const struct glbp_table *table = glbp_group_table(group);
    json_t *hosts = json_array();
    for (size_t i = 0; i < table->n && json_array_size(hosts) < GLBP_ROSTER_MAX; i++) {
        const char *label = glbp_addresses_find_label(table->gateways[i].labels);
        if (label == NULL)
            continue;
        struct glbp_member_view member = find_member(group, table->gateways[i].node, now_ms);
        json_t *host = encode_host(table, &table->gateways[i], label, &member);
        if (json_array_append_new(hosts, host) != 0) {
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

    return json_pack("{ss, sb, sb, so, si, si, si, si}", "node", status.node, "current", current,
                     "quorate", quorate, "hosts", hosts, "hold_ms", (int)table->head.hold_ms,
                     "load_balancing", (int)table->head.load_balancing, "recovery_ms",
                     (int)recovery_ms, "hang_grace_ms", (int)hang_grace_ms);
}

static bool copy_node(const char *node, char ret[GLBP_NODE_SIZE])
{
    if (!glbp_node_valid(node, strlen(node)))
        return false;
    memcpy(ret, node, strlen(node) + 1);
    return true;
}

static enum glbp_grace decode_grace(enum failure failure, bool hung)
{
    static const enum glbp_grace graces[] = {
        [FAILURE_GONE] = GLBP_GRACE_NONE,
        [FAILURE_UNCLEAR] = GLBP_GRACE_SHORT,
        [FAILURE_RESPONDS] = GLBP_GRACE_RESPONDING,
    };
    return hung ? GLBP_GRACE_LONG : graces[failure];
}

/* Decodes what the agent has heard from that host, and the grace periods that were asked for. */
static bool decode_details(json_t *json, struct glbp_roster_host *host)
{
    json_int_t age_ms, failure, entry_flags;
    int agent_live, agent_left, direct, hung;
    if (json_unpack(json, "{sI, sb, sb, sb, sI, sb, sI}", "age_ms", &age_ms, "agent_live",
                    &agent_live, "agent_left", &agent_left, "direct", &direct, "failure", &failure,
                    "hung", &hung, "entry_flags", &entry_flags) != 0 ||
        failure < 0 || failure > FAILURE_RESPONDS || age_ms < 0 || age_ms > UINT32_MAX)
        return false;
    host->age_ms = (uint32_t)age_ms;
    host->grace = decode_grace((enum failure)failure, hung != 0);
    host->probed_grace = glbp_grace_from_entry((uint8_t)entry_flags);
    host->agent_live = agent_live != 0;
    host->agent_left = agent_left != 0;
    host->direct = direct != 0;
    return true;
}

static bool decode_host(json_t *json, struct glbp_roster_host *host)
{
    const char *node, *label, *address;
    json_int_t slot, state, weight;
    int closing;
    if (json_unpack(json, "{ss, ss, sI, ss, sI, sI, sb}", "node", &node, "label", &label, "slot",
                    &slot, "address", &address, "state", &state, "weight", &weight, "closing",
                    &closing) != 0 ||
        slot < 1 || slot > GLBP_MEMBERS_MAX || state < 0 || state > GLBP_GATEWAY_DOWN ||
        weight < 0 || weight > GLBP_WEIGHT_MAX)
        return false;
    (void)snprintf(host->label, sizeof(host->label), "%s", label);
    host->slot = (uint32_t)slot;
    host->state = (enum glbp_gateway_state)state;
    host->weight = (uint32_t)weight;
    host->closing = closing != 0;
    return decode_details(json, host) && copy_node(node, host->node) &&
           glbp_addr_parse(address, strlen(address), &host->addr);
}

static int compare_slots(const void *a, const void *b)
{
    const struct glbp_roster_host *left = a, *right = b;
    return (int)left->slot - (int)right->slot;
}

bool glbp_roster_decode(json_t *json, struct glbp_roster *ret)
{
    const char *node;
    int current, quorate, hold_ms, load_balancing, recovery_ms, hang_grace_ms;
    json_t *hosts;
    if (json_unpack(json, "{ss, sb, sb, so, si, si, si, si}", "node", &node, "current", &current,
                    "quorate", &quorate, "hosts", &hosts, "hold_ms", &hold_ms, "load_balancing",
                    &load_balancing, "recovery_ms", &recovery_ms, "hang_grace_ms",
                    &hang_grace_ms) != 0 ||
        hold_ms < 0 || load_balancing < 0 || recovery_ms < 0 || hang_grace_ms < 0 ||
        hang_grace_ms > GLBP_HANG_GRACE_MS_MAX)
        return false;

    struct glbp_roster roster = {.current = current != 0,
                                 .quorate = quorate != 0,
                                 .hold_ms = (uint32_t)hold_ms,
                                 .recovery_ms = (uint32_t)recovery_ms,
                                 .hang_grace_ms = (uint32_t)hang_grace_ms,
                                 .load_balancing = (uint32_t)load_balancing,
                                 .n = json_array_size(hosts)};
    if (roster.n > GLBP_ROSTER_MAX || !copy_node(node, roster.node))
        return false;

    for (size_t i = 0; i < roster.n; i++)
        if (!decode_host(json_array_get(hosts, i), &roster.hosts[i]))
            return false;
    qsort(roster.hosts, roster.n, sizeof(*roster.hosts), compare_slots);
    *ret = roster;
    return true;
}

size_t glbp_roster_find(const struct glbp_roster *roster, const char *node)
{
    for (size_t i = 0; i < roster->n; i++)
        if (strcmp(roster->hosts[i].node, node) == 0)
            return i;
    return GLBP_ROSTER_NONE;
}

bool glbp_roster_is_self(const struct glbp_roster *roster, size_t index)
{
    return strcmp(roster->hosts[index].node, roster->node) == 0;
}
