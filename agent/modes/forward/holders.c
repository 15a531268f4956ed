/* Converts the forwarder's report to and from JSON. */
#include "agent/modes/forward/holders.h"

#include <stdarg.h>
#include <string.h>

#include "agent/base/json.h"

static const struct {
    const char *name, *text;
} reasons[GLBP_HOLD_REASONS] = {
    [GLBP_HOLD_NONE] = {"none", "no host announces it"},
    [GLBP_HOLD_HOME] = {"home", "its home gateway is in rotation"},
    [GLBP_HOLD_DOWN] = {"down", "its home gateway is down"},
    [GLBP_HOLD_DRAIN] = {"drain", "its home gateway is drained"},
    [GLBP_HOLD_VACANT] = {"vacant", "its slot has no gateway with a forwarder"},
    [GLBP_HOLD_SILENCE] = {"silence", "no other host announced it for 3 s"},
    [GLBP_HOLD_FOREIGN] = {"foreign", "announced by something other than a forwarder"},
    [GLBP_HOLD_UNKNOWN] = {"unknown", "no forwarder is running on this host"},
};

static const struct {
    const char *name, *text;
} path_states[GLBP_PATH_STATES] = {
    [GLBP_PATH_UNTESTED] = {"untested", ""},
    [GLBP_PATH_WORKS] = {"works", ""},
    [GLBP_PATH_FIREWALL] = {"firewall", "its firewall drops relayed segments; allow outgoing "
                                        "packets to and from the virtual addresses"},
    [GLBP_PATH_QUEUE] =
        {"queue",
         "relayed segments do not leave its interface, as happens with the fq queue; use fq_codel "
         "(tc qdisc replace dev INTERFACE root fq_codel), or check its egress filters"},
    [GLBP_PATH_NETWORK] =
        {"network", "the network drops relayed segments, which keep the client's source address; "
                    "turn off port security or the IP filter for its switch port or VM"},
    [GLBP_PATH_STATEFUL] = {"stateful",
                            "a stateful firewall in front of it drops steered connections, whose "
                            "replies it does not see; let the hypervisor pass invalid segments for "
                            "the virtual addresses, or remove \"ports\""},
};

bool glbp_path_is_fault(enum glbp_path_state state)
{
    return state != GLBP_PATH_UNTESTED && state != GLBP_PATH_WORKS;
}

const char *glbp_path_state_text(enum glbp_path_state state)
{
    return path_states[state].text;
}

const char *glbp_hold_reason_name(enum glbp_hold_reason reason)
{
    return reasons[reason].name;
}

const char *glbp_hold_reason_text(enum glbp_hold_reason reason)
{
    return reasons[reason].text;
}

void glbp_holders_warn(struct glbp_holders *holders, const char *format, ...)
{
    if (holders->warnings_n == GLBP_HOLDERS_WARNINGS)
        return;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(holders->warnings[holders->warnings_n++], GLBP_HOLDERS_WARNING_SIZE, format,
                    args);
    va_end(args);
}

static json_t *encode_holder(const struct glbp_holder *holder)
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&holder->addr, address);
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_text(&fields, "address", address);
    glbp_fields_text(&fields, "holder", holder->node);
    glbp_fields_bool(&fields, "local", holder->local);
    glbp_fields_text(&fields, "reason", glbp_hold_reason_name(holder->reason));
    glbp_fields_text(&fields, "cause", glbp_hold_reason_text(holder->reason));
    glbp_fields_uint(&fields, "since_ms", holder->since_ms);
    glbp_fields_uint(&fields, "moves", holder->moves);
    return glbp_fields_done(&fields);
}

static json_t *encode_host(const struct glbp_forwarding_host *host, bool steers)
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&host->addr, address);
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_text(&fields, "node", host->node);
    glbp_fields_text(&fields, "address", address);
    glbp_fields_bool(&fields, "local", host->local);
    glbp_fields_bool(&fields, "in_ring", host->in_ring);
    glbp_fields_bool(&fields, "answers_pings", host->answers_pings);
    glbp_fields_text(&fields, "path", path_states[host->path].name);
    glbp_fields_json(&fields, "share",
                     steers ? json_real((double)host->buckets / GLBP_BUCKETS) : json_null());
    return glbp_fields_done(&fields);
}

void glbp_holders_fields(struct glbp_fields *fields, const struct glbp_holders *holders)
{
    json_t *addresses = json_array(), *ports = json_array(), *hosts = json_array();
    int result = 0;
    for (size_t i = 0; i < holders->n; i++)
        result |= json_array_append_new(addresses, encode_holder(&holders->items[i]));
    for (size_t i = 0; i < holders->ports.n; i++)
        result |= json_array_append_new(ports, json_integer(holders->ports.items[i]));
    for (size_t i = 0; i < holders->hosts_n; i++)
        result |= json_array_append_new(hosts, encode_host(&holders->hosts[i], holders->steers));
    glbp_fields_json(fields, "addresses", addresses);
    glbp_fields_json(fields, "ports", ports);
    glbp_fields_json(fields, "forwarding_hosts", hosts);
    fields->failed |= result != 0;
}

json_t *glbp_holders_encode(const struct glbp_holders *holders)
{
    json_t *warnings = json_array();
    for (size_t i = 0; i < holders->warnings_n; i++)
        (void)json_array_append_new(warnings, glbp_json_text(holders->warnings[i]));
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_holders_fields(&fields, holders);
    glbp_fields_json(&fields, "warnings", warnings);
    return glbp_fields_done(&fields);
}

static bool decode_holder(json_t *json, struct glbp_holder *holder)
{
    const char *address, *node, *reason;
    int local;
    json_int_t since_ms, moves;
    if (json_unpack(json, "{ss, ss, sb, ss, sI, sI}", "address", &address, "holder", &node, "local",
                    &local, "reason", &reason, "since_ms", &since_ms, "moves", &moves) != 0 ||
        !glbp_addr_parse(address, strlen(address), &holder->addr) || since_ms < 0 || moves < 0 ||
        strlen(node) > GLBP_NODE_MAX ||
        node[strspn(node, "abcdefghijklmnopqrstuvwxyz0123456789._-:")] != '\0')
        return false;
    memcpy(holder->node, node, strlen(node) + 1);
    holder->local = local != 0;
    holder->since_ms = (uint64_t)since_ms;
    holder->moves = (uint64_t)moves;
    for (int i = 0; i < GLBP_HOLD_REASONS; i++)
        if (strcmp(reason, reasons[i].name) == 0)
            holder->reason = (enum glbp_hold_reason)i;
    return true;
}

static bool decode_host(json_t *json, struct glbp_holders *holders)
{
    const char *node, *address;
    int local, in_ring, answers_pings;
    json_t *share;
    struct glbp_forwarding_host *host = &holders->hosts[holders->hosts_n++];
    if (json_unpack(json, "{ss, ss, sb, sb, sb, so}", "node", &node, "address", &address, "local",
                    &local, "in_ring", &in_ring, "answers_pings", &answers_pings, "share",
                    &share) != 0 ||
        !glbp_node_valid(node, strlen(node)) ||
        !glbp_addr_parse(address, strlen(address), &host->addr) || json_number_value(share) < 0 ||
        json_number_value(share) > 1)
        return false;

    memcpy(host->node, node, strlen(node) + 1);
    host->local = local != 0;
    host->in_ring = in_ring != 0;
    host->answers_pings = answers_pings != 0;
    host->buckets = (uint32_t)(json_number_value(share) * GLBP_BUCKETS);

    const char *path = json_string_value(json_object_get(json, "path"));
    for (int i = 0; i < GLBP_PATH_STATES && path != NULL; i++)
        if (strcmp(path, path_states[i].name) == 0)
            host->path = (enum glbp_path_state)i;

    holders->steers |= json_is_number(share);
    return true;
}

static bool decode_ports_and_hosts(const json_t *json, struct glbp_holders *holders)
{
    const json_t *ports = json_object_get(json, "ports");
    const json_t *hosts = json_object_get(json, "forwarding_hosts");
    if (json_array_size(ports) > GLBP_PORTS_MAX || json_array_size(hosts) > GLBP_ROSTER_MAX)
        return false;
    for (size_t i = 0; i < json_array_size(ports); i++) {
        json_int_t port = json_integer_value(json_array_get(ports, i));
        if (port < 1 || port > UINT16_MAX)
            return false;
        holders->ports.items[holders->ports.n++] = (uint16_t)port;
    }
    for (size_t i = 0; i < json_array_size(hosts); i++)
        if (!decode_host(json_array_get(hosts, i), holders))
            return false;
    return true;
}

bool glbp_holders_decode(const json_t *json, struct glbp_holders *ret)
{
    const json_t *addresses = json_object_get(json, "addresses");
    const json_t *warnings = json_object_get(json, "warnings");
    struct glbp_holders holders = {.n = json_array_size(addresses)};
    if (holders.n == 0 || holders.n > GLBP_ADDRESSES_MAX || !decode_ports_and_hosts(json, &holders))
        return false;
    for (size_t i = 0; i < holders.n; i++)
        if (!decode_holder(json_array_get(addresses, i), &holders.items[i]))
            return false;
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *text = json_string_value(json_array_get(warnings, i));
        if (text == NULL)
            return false;
        glbp_holders_warn(&holders, "%s", text);
    }
    *ret = holders;
    return true;
}
