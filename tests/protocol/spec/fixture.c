/* Drives the group under test, records its outputs, and builds the peers' datagrams. */
#include "fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/group/pool.h"

struct spec_fixture fixture;
struct peer a, b, c;

/* ---- the group ---- */

static void collect_relay(const struct glbp_message *msg, const struct glbp_send *send)
{
    fixture.relays++;
    fixture.hops = msg->hops;
    fixture.relayed_to = send->to;
    ck_assert_int_eq(glbp_message_read(msg->relayed, msg->relayed_len, &fixture.relayed),
                     GLBP_ACCEPTED);
}

static void collect(void)
{
    for (size_t i = 0; i < fixture.out.events_n; i++) {
        fixture.seen[fixture.out.events[i].kind]++;
        fixture.last[fixture.out.events[i].kind] = fixture.out.events[i];
    }
    for (size_t i = 0; i < fixture.out.sends_n; i++) {
        const struct glbp_send *send = &fixture.out.sends[i];
        static struct glbp_message msg;
        ck_assert_int_eq(glbp_message_read(send->payload, send->len, &msg), GLBP_ACCEPTED);
        ck_assert_str_eq(msg.node, fixture.identity.node);
        fixture.hellos += msg.kind == GLBP_HELLO;
        fixture.slices += msg.kind == GLBP_SLICE;
        fixture.goodbyes += msg.kind == GLBP_GOODBYE;
        fixture.seeks += msg.kind == GLBP_SEEK;
        if (msg.kind == GLBP_SEEK)
            fixture.sought = msg.ask[0];
        if (msg.kind == GLBP_HELLO)
            fixture.hello = msg;
        if (msg.kind == GLBP_RELAY)
            collect_relay(&msg, send);
    }
    fixture.probes += fixture.out.probes_n;
    if (fixture.out.probes_n > 0)
        fixture.probe = fixture.out.probes[fixture.out.probes_n - 1];
}

int step(struct glbp_input *in)
{
    in->now = fixture.now;
    int result = glbp_group_step(fixture.group, in, &fixture.out);
    collect();
    return result;
}

void set_link(enum glbp_link link)
{
    struct glbp_input in = {.kind = GLBP_IN_LINK};
    in.as.link.link = link;
    ck_assert(glbp_addr_parse("10.0.0.20", 9, &in.as.link.addr));
    in.as.link.addr.port = 3222;
    ck_assert_int_eq(step(&in), 0);
}

void set_health(uint32_t decrement, uint32_t unknown)
{
    struct glbp_input in = {.kind = GLBP_IN_HEALTH};
    in.as.health = (struct glbp_health){.decrement = decrement, .unknown = unknown};
    ck_assert_int_eq(step(&in), 0);
}

int reconfigure(void)
{
    struct glbp_input in = {.kind = GLBP_IN_CONFIG};
    in.as.config = &fixture.config;
    return step(&in);
}

int command(enum glbp_command what, uint32_t value)
{
    struct glbp_input in = {.kind = GLBP_IN_COMMAND};
    in.as.command.command = what;
    in.as.command.value = value;
    in.as.command.ticket = glbp_group_next_drain_ticket(fixture.group, fixture.now);
    return step(&in);
}

static void step_probe(const char *node, enum glbp_probe_result result, uint32_t status,
                       bool connected)
{
    struct glbp_input in = {.kind = GLBP_IN_PROBE};
    (void)snprintf(in.as.probe.node, sizeof(in.as.probe.node), "%s", node);
    in.as.probe.result = result;
    in.as.probe.status = status;
    in.as.probe.connected = connected;
    ck_assert_int_eq(step(&in), 0);
}

void probe_result(const char *node, enum glbp_probe_result result, uint32_t status)
{
    step_probe(node, result, status, true);
}

void probe_finds_no_host(const char *node)
{
    step_probe(node, GLBP_PROBE_FAILED, 0, false);
}

void restart_bare(void)
{
    free(fixture.mem);
    reset_counters();
    fixture.mem = malloc(glbp_group_size(fixture.config.max_members));
    ck_assert_int_eq(glbp_group_init(fixture.mem, &fixture.config, &fixture.identity, fixture.now,
                                     &fixture.group),
                     0);
}

void restart(void)
{
    restart_bare();
    set_health(0, 0);
    set_link(GLBP_LINK_UP);
    wait_ms(0); /* sends the first hello, so that peers can list m as heard */
}

static void set_up(void)
{
    struct glbp_group_config *config = &fixture.config;
    memset(&fixture, 0, sizeof(fixture));
    (void)strcpy(config->name, "web");
    (void)strcpy(config->url, "http://10.0.0.20:3000");
    config->id = 10;
    config->priority = 100;
    config->hello_ms = HELLO;
    config->hold_ms = HOLD;
    config->timeout_ms = 600000;
    config->weight_max = config->weight_upper = 100;
    config->weight_lower = 1;
    config->max_members = 8;
    config->refresh_ms = 5000;
    (void)strcpy(fixture.identity.node, "m");
    fixture.identity.incarnation = 100;
    fixture.identity.random = 1;
    fixture.now = (struct glbp_now){.mono_ms = 1000000, .wall_ms = WALL};
    a = peer_of("a", 1);
    b = peer_of("b", 2);
    c = peer_of("c", 3);
    restart();
}

static void tear_down(void)
{
    free(fixture.mem);
}

TCase *spec_case(const char *name)
{
    TCase *tcase = tcase_create(name);
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    return tcase;
}

/* ---- peers ---- */

struct peer peer_of(const char *node, uint8_t host)
{
    struct peer peer = {.hears_m = true};
    struct glbp_message *msg = &peer.msg;
    struct glbp_report *report = &msg->report;
    (void)snprintf(msg->node, sizeof(msg->node), "%s", node);
    char text[32];
    (void)snprintf(text, sizeof(text), "10.0.0.%u", host);
    ck_assert(glbp_addr_parse(text, strlen(text), &report->addr));
    report->addr.port = 3222;
    (void)snprintf(report->url, sizeof(report->url), "http://10.0.0.%u:3000", host);
    msg->group = 10;
    msg->incarnation = 50;
    msg->seq = 1;
    report->state = GLBP_LISTEN;
    report->priority = 100;
    report->hello_ms = HELLO;
    report->hold_ms = HOLD;
    report->flags = GLBP_FLAG_HEALTHY;
    report->weight = report->weight_max = 100;
    return peer;
}

uint64_t id_of(const struct peer *peer)
{
    return glbp_node_id(peer->msg.node, peer->msg.incarnation);
}

void leads(struct peer *peer, uint64_t since, uint32_t followers)
{
    struct glbp_claim_ref *claim = &peer->msg.follows;
    peer->follows_m = false;
    peer->msg.report.state = GLBP_ACTIVE;
    peer->msg.report.term = since;
    *claim = (struct glbp_claim_ref){.present = true, .since = since, .followers = followers};
    memcpy(claim->node, peer->msg.node, sizeof(claim->node));
}

void follows(struct peer *peer, const struct peer *avg)
{
    peer->follows_m = false;
    peer->msg.report.state = GLBP_LISTEN;
    peer->msg.follows = avg->msg.follows;
    peer->msg.follows.incarnation = avg->msg.incarnation;
    peer->msg.follows.seq = avg->msg.seq - 1;
}

void hears(struct peer *peer, const struct peer *other, uint32_t age_ms)
{
    peer->msg.heard[0] = (struct glbp_seen){id_of(other), other->msg.seq - 1, age_ms};
    peer->msg.heard_n = 1;
}

enum glbp_reject hear(const uint8_t *payload, size_t len)
{
    struct glbp_input in = {.kind = GLBP_IN_DATAGRAM};
    in.as.datagram.payload = payload;
    in.as.datagram.len = len;
    ck_assert(glbp_addr_parse("10.0.0.99", 9, &in.as.datagram.from));
    in.as.datagram.is_signed = fixture.is_signed;
    in.as.datagram.known_source = !fixture.is_foreign;
    int result = step(&in);
    ck_assert_int_eq(result == GLBP_E_REJECT, fixture.out.reject != GLBP_ACCEPTED);
    return fixture.out.reject;
}

/* Builds the peer's next hello, with current references to m and to its own claim. */
static struct glbp_message next_hello(struct peer *peer)
{
    struct glbp_message msg = peer->msg;
    struct glbp_seen m = {glbp_node_id(fixture.hello.node, fixture.hello.incarnation),
                          fixture.hello.seq, 0};
    peer->msg.seq++;
    if (peer->hears_m)
        msg.heard[msg.heard_n++] = m;
    if (peer->lists_m_unproven)
        msg.unproven[msg.unproven_n++] = m;
    if (peer->follows_m) {
        msg.follows = (struct glbp_claim_ref){.present = true, .seq = m.seq};
        msg.follows.incarnation = fixture.hello.incarnation;
        memcpy(msg.follows.node, fixture.hello.node, sizeof(msg.follows.node));
        msg.report.stamp = current_table()->stamp;
        msg.report.term = current_table()->stamp.term;
    }
    if (msg.report.state == GLBP_ACTIVE) {
        msg.follows.incarnation = msg.incarnation;
        msg.follows.seq = msg.seq;
    }
    return msg;
}

enum glbp_reject hear_message(const struct glbp_message *msg)
{
    uint8_t payload[GLBP_PAYLOAD_MAX];
    int len = glbp_message_pack(msg, payload, sizeof(payload));
    ck_assert_int_gt(len, 0);
    return hear(payload, (size_t)len);
}

enum glbp_reject send_hello(struct peer *peer)
{
    struct glbp_message msg = next_hello(peer);
    return hear_message(&msg);
}

void join(struct peer *peer)
{
    ck_assert_int_eq(send_hello(peer), GLBP_ACCEPTED);
    ck_assert_int_eq(send_hello(peer), GLBP_ACCEPTED);
}

enum glbp_reject send_goodbye(struct peer *peer)
{
    struct glbp_message msg = peer->msg;
    msg.kind = GLBP_GOODBYE;
    peer->msg.seq++;
    return hear_message(&msg);
}

enum glbp_reject send_relay(struct peer *through, struct peer *peer, uint32_t hops)
{
    struct glbp_message msg = through->msg;
    uint8_t hello[GLBP_PAYLOAD_MAX];
    int len = glbp_message_pack(&peer->msg, hello, sizeof(hello));
    ck_assert_int_gt(len, 0);
    peer->msg.seq++;
    through->msg.seq++;
    msg.kind = GLBP_RELAY;
    msg.relayed = hello;
    msg.relayed_len = (size_t)len;
    msg.hops = hops;
    uint8_t payload[GLBP_PAYLOAD_MAX];
    len = glbp_relay_pack(&msg, payload, sizeof(payload));
    ck_assert_int_gt(len, 0);
    return hear(payload, (size_t)len);
}

struct glbp_table table_of(const char *avg, uint64_t term, uint64_t version, size_t n)
{
    static struct glbp_gateway gateways[TABLE_MAX];
    struct glbp_table table = {.n = n, .gateways = gateways};
    table.stamp = (struct glbp_stamp){.term = term, .version = version};
    (void)snprintf(table.stamp.avg, sizeof(table.stamp.avg), "%s", avg);
    (void)strcpy(table.head.group_name, "web");
    (void)strcpy(table.head.standby, "m");
    table.head.flags = GLBP_HEAD_MAJORITY;
    table.head.hold_ms = HOLD;
    table.head.refresh_ms = 5000;
    memset(gateways, 0, sizeof(gateways));
    for (size_t i = 0; i < n; i++) {
        struct glbp_gateway *entry = &gateways[i];
        (void)snprintf(entry->node, sizeof(entry->node), "n%zu", i);
        (void)snprintf(entry->url, sizeof(entry->url), "http://n%zu.example/%0200d", i, 0);
        ck_assert(glbp_addr_parse("10.0.0.40", 9, &entry->addr));
        entry->addr.port = 3222;
        entry->slot = (uint32_t)i + 1;
        entry->weight = 100;
        entry->agent = GLBP_AGENT_LIVE;
        entry->reported_flags = GLBP_FLAG_HEALTHY;
    }
    return table;
}

size_t send_slice(struct peer *peer, const struct glbp_table *table, size_t first)
{
    struct glbp_message msg = peer->msg;
    size_t next = first;
    msg.kind = GLBP_SLICE;
    peer->msg.seq++;
    uint8_t payload[GLBP_PAYLOAD_MAX];
    int len = glbp_slice_pack(&msg, table, first, payload, sizeof(payload), &next);
    ck_assert_int_gt(len, 0);
    (void)hear(payload, (size_t)len);
    return next;
}

void send_table(struct peer *peer, const struct glbp_table *table)
{
    for (size_t next = 0; next < table->n;)
        next = send_slice(peer, table, next);
    peer->msg.report.stamp = table->stamp;
}

/* ---- time ---- */

void wait_ms(uint64_t ms)
{
    uint64_t end_ms = fixture.now.mono_ms + ms;
    for (;;) {
        uint64_t due_ms = glbp_group_next_deadline_ms(fixture.group);
        if (due_ms > end_ms)
            break;
        if (due_ms > fixture.now.mono_ms) {
            fixture.now.wall_ms += due_ms - fixture.now.mono_ms;
            fixture.now.mono_ms = due_ms;
        }
        ck_assert_int_eq(step(&(struct glbp_input){.kind = GLBP_IN_TICK}), 0);
    }
    fixture.now.wall_ms += end_ms - fixture.now.mono_ms;
    fixture.now.mono_ms = end_ms;
}

void wait_with_peers(uint64_t ms, struct peer **peers)
{
    for (uint64_t gone_ms = 0; gone_ms < ms;) {
        for (size_t i = 0; peers[i] != NULL; i++)
            (void)send_hello(peers[i]);
        uint64_t part_ms = ms - gone_ms < HELLO ? ms - gone_ms : HELLO;
        wait_ms(part_ms);
        gone_ms += part_ms;
    }
}

void wait_hello(void)
{
    size_t before = fixture.hellos;
    for (int ms = 0; fixture.hellos == before; ms++) {
        ck_assert_int_lt(ms, 2 * HELLO);
        wait_ms(1);
    }
}

/* ---- starting situations ---- */

void lead_followed(struct peer **peers)
{
    wait_with_peers(3 * HELLO, peers);
    for (size_t i = 0; peers[i] != NULL; i++)
        peers[i]->follows_m = true;
    wait_with_peers(2 * HELLO, peers);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    for (size_t i = 0; peers[i] != NULL; i++)
        probe_result(peers[i]->msg.node, GLBP_PROBE_ANSWERED, 200);
    reset_counters();
}

void stand_by(struct peer *avg)
{
    struct glbp_table table = table_of(avg->msg.node, WALL + 1, 1, 2);
    leads(avg, WALL + 1, 1);
    (void)send_hello(avg);
    (void)strcpy(table.gateways[0].node, avg->msg.node);
    (void)strcpy(table.gateways[0].url, avg->msg.report.url);
    (void)strcpy(table.gateways[1].node, "m");
    (void)strcpy(table.gateways[1].url, fixture.config.url);
    table.gateways[0].addr = avg->msg.report.addr;
    send_table(avg, &table);
    wait_with(2 * HELLO, avg);
    ck_assert_int_eq(state(), GLBP_STANDBY);
    reset_counters();
}

/* ---- inspecting the group ---- */

void reset_counters(void)
{
    fixture.hellos = fixture.slices = fixture.goodbyes = fixture.relays = fixture.seeks =
        fixture.probes = 0;
    memset(&fixture.probe, 0, sizeof(fixture.probe));
    memset(fixture.seen, 0, sizeof(fixture.seen));
}

struct glbp_group_status status(void)
{
    struct glbp_group_status ret;
    glbp_group_status(fixture.group, &ret);
    return ret;
}

enum glbp_state state(void)
{
    return status().state;
}

const char *avg(void)
{
    static struct glbp_group_status now;
    now = status();
    return now.avg;
}

bool view_of(const char *node, struct glbp_member_view *ret)
{
    for (size_t i = 0; glbp_group_member(fixture.group, fixture.now, i, ret); i++)
        if (strcmp(ret->node, node) == 0)
            return true;
    return false;
}

bool is_alive(const char *node)
{
    struct glbp_member_view view;
    return view_of(node, &view) && view.alive;
}

const struct glbp_table *current_table(void)
{
    return glbp_group_table(fixture.group);
}

const struct glbp_gateway *gateway(const char *node)
{
    return glbp_pool_find(current_table(), node);
}

uint32_t slot_of(const char *node)
{
    return gateway(node) != NULL ? gateway(node)->slot : 0;
}

enum glbp_gateway_state state_of(const char *node)
{
    ck_assert_ptr_nonnull(gateway(node));
    return gateway(node)->state;
}

uint32_t weight_of(const char *node)
{
    ck_assert_ptr_nonnull(gateway(node));
    return glbp_pool_weight(current_table(), gateway(node));
}

static bool among(const struct glbp_seen *seen, size_t n, const struct peer *peer)
{
    for (size_t i = 0; i < n; i++)
        if (seen[i].id == id_of(peer))
            return true;
    return false;
}

bool lists(const struct peer *peer)
{
    return among(fixture.hello.heard, fixture.hello.heard_n, peer);
}

bool lists_unproven(const struct peer *peer)
{
    return among(fixture.hello.unproven, fixture.hello.unproven_n, peer);
}

bool queries(const struct peer *peer)
{
    for (size_t i = 0; i < fixture.hello.ask_n; i++)
        if (fixture.hello.ask[i] == id_of(peer))
            return true;
    return false;
}
