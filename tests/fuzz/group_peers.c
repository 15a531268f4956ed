/* Builds the peers' messages with the real packers, and field values that the input chooses. */
#include <stdio.h>
#include <string.h>

#include "tests/fuzz/group.h"

static const char *const NAMES[PEERS] = {"a", "b", "c", "d", "e", "f"};

const char *fuzz_peer_name(uint32_t peer)
{
    return NAMES[peer % PEERS];
}

static void name_into(char *ret, uint32_t peer)
{
    snprintf(ret, GLBP_NODE_SIZE, "%s", fuzz_peer_name(peer));
}

struct glbp_addr fuzz_peer_addr(struct fuzz_world *world, uint32_t peer)
{
    struct glbp_addr addr = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 10}, .port = 3222};
    uint32_t other = fuzz_below(&world->in, 16);
    addr.ip[15] = (uint8_t)(peer + 1);
    if (other == 0) /* the peer has changed its IP address */
        addr.ip[14] = 1;
    if (other == 1)
        addr.port = 4222;
    if (other == 2)
        memset(addr.ip, 0xfe, sizeof(addr.ip));
    return addr;
}

static void url_into(struct fuzz_world *world, uint32_t peer, char *ret)
{
    uint32_t which = fuzz_below(&world->in, 16);
    if (which == 0)
        snprintf(ret, GLBP_URL_SIZE, "http://user@host");
    else if (which == 1)
        snprintf(ret, GLBP_URL_SIZE, "http://%0240d:3000", 7);
    else if (which == 2)
        snprintf(ret, GLBP_URL_SIZE, "http://other.example.com:8443/base");
    else if (which == 3) /* duplicates the URL of the node under test */
        snprintf(ret, GLBP_URL_SIZE, "http://%s:3000", fuzz_peer_name(OWN_PEER));
    else
        snprintf(ret, GLBP_URL_SIZE, "http://%s:3000", fuzz_peer_name(peer));
}

/* Draws a term close to one of the values that the protocol compares with. */
static uint64_t draw_term(struct fuzz_world *world)
{
    struct glbp_group_status status;
    uint64_t near = fuzz_u8(&world->in), term;
    uint32_t which = fuzz_below(&world->in, 32);
    glbp_group_status(world->group, &status);
    if (which == 0)
        term = near;
    else if (which < 3) /* near the limit for future terms */
        term = world->now.wall_ms + GLBP_AHEAD_MAX_MS + 128 - near;
    else if (which < 12)
        term = status.term;
    else if (which < 20)
        term = status.term + near;
    else if (which < 26)
        term = status.term > near ? status.term - near : 1;
    else
        term = world->now.wall_ms + near;
    return term <= GLBP_UINT53_MAX ? term : GLBP_UINT53_MAX;
}

static struct glbp_stamp draw_stamp(struct fuzz_world *world)
{
    struct glbp_stamp stamp = glbp_group_table(world->group)->stamp;
    uint32_t which = fuzz_below(&world->in, 6);
    if (which == 0)
        memset(&stamp, 0, sizeof(stamp));
    else if (which == 1 && stamp.version < GLBP_UINT53_MAX)
        stamp.version++;
    else if (which >= 3) {
        stamp.term = draw_term(world);
        stamp.version = fuzz_u8(&world->in);
        name_into(stamp.avg, fuzz_u8(&world->in));
    }
    if (stamp.term == 0)
        memset(&stamp, 0, sizeof(stamp));
    else if (stamp.avg[0] == '\0')
        name_into(stamp.avg, 0);
    return stamp;
}

/* The node ID of a peer's current incarnation. */
static uint64_t id_of(const struct fuzz_world *world, uint32_t peer)
{
    peer %= PEERS;
    return glbp_node_id(NAMES[peer],
                        peer == OWN_PEER ? world->own_incarnation : world->peers[peer].incarnation);
}

static struct glbp_seen draw_seen(struct fuzz_world *world, uint32_t peer)
{
    uint32_t lie = fuzz_below(&world->in, 8);
    uint64_t seq = peer == OWN_PEER ? world->own_seq : world->peers[peer].seq;
    return (struct glbp_seen){.id = id_of(world, peer),
                              .seq = lie == 1   ? seq + 100
                                     : lie == 2 ? 0
                                                : seq,
                              .age_ms = lie == 3 ? 100000 : 10 * lie};
}

/* Fills in the claim that the sender follows: its own, or another node's. */
static void draw_follows(struct fuzz_world *world, struct glbp_message *msg)
{
    uint32_t whose = fuzz_u8(&world->in), lie = fuzz_below(&world->in, 16);
    uint32_t peer = whose % PEERS;
    struct glbp_claim_ref *follows = &msg->follows;
    follows->present = true;
    name_into(follows->node, peer);
    follows->incarnation =
        peer == OWN_PEER ? world->own_incarnation : world->peers[peer].incarnation;
    follows->seq = peer == OWN_PEER ? world->own_seq : world->peers[peer].seq;
    follows->since = lie == 1 ? GLBP_UINT53_MAX : draw_term(world);
    follows->followers = lie == 2 ? GLBP_MEMBERS_MAX : fuzz_below(&world->in, PEERS);
    follows->age_ms = lie == 3 ? UINT32_MAX : 10 * fuzz_u8(&world->in);
    if (whose >= 128 && msg->report.state == GLBP_ACTIVE) { /* a correct leader follows itself */
        memcpy(follows->node, msg->node, sizeof(follows->node));
        follows->incarnation = msg->incarnation;
        follows->seq = msg->seq;
        follows->age_ms = 0;
    }
    if (lie == 4)
        follows->incarnation = GLBP_UINT53_MAX;
}

static void fill_peer_reports(struct fuzz_world *world, struct glbp_message *msg)
{
    uint8_t heard = fuzz_u8(&world->in), more = fuzz_u8(&world->in);
    for (uint32_t peer = 0; peer < PEERS; peer++)
        if (heard >> peer & 1)
            msg->heard[msg->heard_n++] = draw_seen(world, peer);
    if (more & 1)
        msg->unproven[msg->unproven_n++] = draw_seen(world, OWN_PEER);
    for (size_t i = 0; i < msg->unproven_n; i++)
        msg->unproven[i].age_ms = 0;
    if (more & 2)
        msg->ask[msg->ask_n++] = id_of(world, OWN_PEER);
    if (more & 4)
        msg->ask[msg->ask_n++] = id_of(world, fuzz_u8(&world->in));
    if (more & 8 || msg->report.state == GLBP_ACTIVE)
        draw_follows(world, msg);
    if (more & 16) {
        msg->echo.present = true;
        name_into(msg->echo.node, more & 32 ? fuzz_u8(&world->in) : OWN_PEER);
        msg->echo.refused = world->own_incarnation + (more & 64 ? 1 : 0);
        msg->echo.held = more & 128 ? GLBP_UINT53_MAX - fuzz_u8(&world->in)
                                    : world->own_incarnation + fuzz_u8(&world->in);
    }
}

static void fill_hello(struct fuzz_world *world, uint32_t peer, struct glbp_message *msg)
{
    static const uint32_t hello_ms[] = {250, 250, 100, 50, 60000, 333};
    static const uint32_t hold_ms[] = {1000, 1000, 350, 150, 600000, 999};
    static const uint32_t priority[] = {100, 100, 1, 255, 99, 101};
    struct glbp_report *report = &msg->report;
    uint32_t timers = fuzz_below(&world->in, 6);
    report->state = (enum glbp_state)fuzz_below(&world->in, GLBP_STATES);
    report->priority = priority[fuzz_below(&world->in, 6)];
    report->hello_ms = hello_ms[timers];
    report->hold_ms = hold_ms[timers];
    report->flags = fuzz_u8(&world->in);
    report->addr = fuzz_peer_addr(world, peer);
    report->term = draw_term(world);
    report->stamp = draw_stamp(world);
    url_into(world, peer, report->url);
    if (fuzz_below(&world->in, 4) == 0)
        url_into(world, peer, report->agent_url);
    report->weight = fuzz_u8(&world->in);
    report->weight_max = fuzz_u8(&world->in);
    report->latency_us = fuzz_u16(&world->in);
}

struct glbp_table fuzz_peer_table(struct fuzz_world *world)
{
    static struct glbp_gateway gateways[PEERS];
    struct glbp_table table = {.gateways = gateways};
    uint32_t present = fuzz_u8(&world->in);
    snprintf(table.head.group_name, sizeof(table.head.group_name), "web");
    name_into(table.head.standby, fuzz_u8(&world->in));
    table.head.flags = fuzz_u8(&world->in);
    table.head.load_balancing = (uint8_t)fuzz_below(&world->in, 4);
    table.head.hold_ms = 1000;
    memset(gateways, 0, sizeof(gateways));
    for (uint32_t peer = 0; peer < PEERS; peer++) {
        struct glbp_gateway *gateway = &gateways[table.n];
        uint8_t how = fuzz_u8(&world->in);
        if ((present >> peer & 1) == 0)
            continue;
        name_into(gateway->node, peer);
        gateway->slot = how == 255 ? GLBP_MEMBERS_MAX : 1 + (peer + how / 64) % PEERS;
        gateway->addr = fuzz_peer_addr(world, peer);
        url_into(world, peer, gateway->url);
        gateway->weight = fuzz_u8(&world->in);
        gateway->agent = how % 3;
        gateway->state = how / 3 % 4;
        gateway->reported_flags = fuzz_u8(&world->in);
        table.n++;
    }
    return table;
}

/* Packs part of a random table. Returns the length, or a negative error if nothing fits. */
static int pack_slice(struct fuzz_world *world, uint32_t peer, struct glbp_message *msg,
                      uint8_t *payload)
{
    struct glbp_table table = fuzz_peer_table(world);
    size_t cap = fuzz_below(&world->in, 4) == 0 ? 400 : GLBP_PAYLOAD_MAX, next;
    size_t first = fuzz_below(&world->in, 4) == 0 ? fuzz_below(&world->in, 16) : 0;
    msg->report.addr = fuzz_peer_addr(world, peer);
    msg->report.term = draw_term(world);
    table.stamp = draw_stamp(world);
    return glbp_slice_pack(msg, &table, first < table.n ? first : table.n, payload, cap, &next);
}

/* Fills in the kind, group and sender, which may have restarted or be replaying a message. */
static void begin_message(struct fuzz_world *world, enum glbp_kind kind, uint8_t how,
                          struct glbp_message *ret)
{
    uint32_t peer = fuzz_below(&world->in, 2 * PEERS);
    if (peer >= PEERS) /* favour a peer that is already accepted */
        peer = world->heard;
    memset(ret, 0, sizeof(*ret));
    ret->kind = kind;
    ret->group = how == 255 ? 11 : 10;
    name_into(ret->node, peer);
    if (fuzz_below(&world->in, 8) == 0) /* an unknown, short-lived node */
        snprintf(ret->node, sizeof(ret->node), "s%u", fuzz_u8(&world->in));
    if (how % 16 == 1) { /* restarted */
        world->peers[peer].incarnation += 1 + fuzz_u8(&world->in);
        world->peers[peer].seq = 0;
    }
    ret->incarnation = world->peers[peer].incarnation - (how % 16 == 2);
    ret->seq = how % 16 == 3 ? world->peers[peer].seq : ++world->peers[peer].seq;
}

/* Packs a relay of another peer's hello, sometimes truncated or of the wrong kind. */
static int pack_relay(struct fuzz_world *world, struct glbp_message *msg, uint8_t *payload)
{
    static struct glbp_message hello;
    uint8_t relayed[GLBP_PAYLOAD_MAX], how = fuzz_u8(&world->in);
    begin_message(world, how == 0 ? GLBP_GOODBYE : GLBP_HELLO, how, &hello);
    fill_hello(world, (uint32_t)(hello.node[0] - 'a'), &hello);
    if (hello.report.state == GLBP_ACTIVE)
        draw_follows(world, &hello);
    int n = glbp_message_pack(&hello, relayed, sizeof(relayed));
    FUZZ_REQUIRE(n > 0);
    msg->hops = fuzz_below(&world->in, 20);
    msg->relayed = relayed;
    msg->relayed_len = (size_t)n - ((how & 0x70) == 0x70);
    return glbp_relay_pack(msg, payload, GLBP_PAYLOAD_MAX);
}

size_t fuzz_peer_datagram(struct fuzz_world *world, uint8_t *payload)
{
    static struct glbp_message msg;
    static const enum glbp_kind kinds[] = {GLBP_HELLO, GLBP_HELLO, GLBP_HELLO,   GLBP_HELLO,
                                           GLBP_HELLO, GLBP_HELLO, GLBP_HELLO,   GLBP_HELLO,
                                           GLBP_HELLO, GLBP_SLICE, GLBP_SLICE,   GLBP_SLICE,
                                           GLBP_RELAY, GLBP_RELAY, GLBP_GOODBYE, GLBP_GOODBYE};
    uint8_t how = fuzz_u8(&world->in);
    begin_message(world, kinds[fuzz_below(&world->in, 16)], how, &msg);
    uint32_t peer = (uint32_t)(msg.node[0] - 'a');
    world->sender = peer % PEERS;
    if (msg.kind == GLBP_HELLO) {
        fill_hello(world, peer, &msg);
        fill_peer_reports(world, &msg);
    }
    int n;
    if (msg.kind == GLBP_SLICE)
        n = pack_slice(world, peer, &msg, payload);
    else if (msg.kind == GLBP_RELAY)
        n = pack_relay(world, &msg, payload);
    else
        n = glbp_message_pack(&msg, payload, GLBP_PAYLOAD_MAX);
    size_t len = n > 0 ? (size_t)n : 0;
    for (uint32_t flips = (how & 0x70) == 0x70 ? fuzz_below(&world->in, 5) : 0;
         flips > 0 && len > 0; flips--) {
        size_t at = fuzz_u16(&world->in) % len;
        payload[at] = fuzz_u8(&world->in);
    }
    return len;
}
