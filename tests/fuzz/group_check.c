/* Checks the invariants that must hold after every step. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/group.h"
#include "tests/fuzz/oracle.h"

#define IDLE_TICKS_MAX 1000

/* FNV-1a 64. */
static uint64_t hash(uint64_t seed, const void *bytes, size_t len)
{
    const uint8_t *at = bytes;
    for (size_t i = 0; i < len; i++)
        seed = (seed ^ at[i]) * UINT64_C(0x100000001b3);
    return seed;
}

static uint64_t hash_text(uint64_t seed, const char *text)
{
    return hash(seed, text, strlen(text) + 1);
}

/* Hashes the table's content, which its stamp must identify. */
static uint64_t content(const struct glbp_table *table)
{
    uint64_t sum = hash_text(0, table->head.group_name);
    sum = hash_text(sum, table->head.standby);
    sum = hash(sum, &table->head.flags, 1);
    sum = hash(sum, &table->head.load_balancing, 1);
    sum = hash(sum, &table->head.refresh_ms, sizeof(table->head.refresh_ms));
    sum = hash(sum, &table->head.hold_ms, sizeof(table->head.hold_ms));
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        sum = hash_text(sum, gateway->node);
        sum = hash(sum, &gateway->slot, sizeof(gateway->slot));
        sum = hash(sum, gateway->addr.ip, 16);
        sum = hash_text(sum, gateway->url);
        sum = hash_text(sum, gateway->agent_url);
        sum = hash(sum, &gateway->weight, sizeof(gateway->weight));
        sum = hash(sum, &gateway->latency_us, sizeof(gateway->latency_us));
        sum = hash(sum, &gateway->agent, 1);
        sum = hash(sum, &gateway->state, 1);
        sum = hash(sum, &gateway->reported_flags, 1);
    }
    return sum;
}

struct before {
    struct glbp_stamp stamp;
    uint64_t content;
    struct glbp_group_status status;
};

/* The table must be sorted and within its limits, with unique slots. */
static void check_table(const struct fuzz_world *world)
{
    const struct glbp_table *table = glbp_group_table(world->group);
    bool taken[GLBP_MEMBERS_MAX + 1] = {false};
    FUZZ_REQUIRE(table->n <= world->config.max_members);
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        FUZZ_REQUIRE(glbp_node_valid(gateway->node, strlen(gateway->node)));
        FUZZ_REQUIRE(i == 0 || strcmp(table->gateways[i - 1].node, gateway->node) < 0);
        FUZZ_REQUIRE(gateway->slot >= 1 && gateway->slot <= GLBP_MEMBERS_MAX);
        FUZZ_REQUIRE(gateway->agent <= GLBP_AGENT_LIVE && gateway->state <= GLBP_GATEWAY_DOWN);
        FUZZ_REQUIRE(!taken[gateway->slot]);
        taken[gateway->slot] = true;
    }
}

/* A relay that originates here must carry this node's hello, without reports about other nodes. */
static void check_relay(const struct glbp_message *relay)
{
    static struct glbp_message hello;
    FUZZ_REQUIRE(relay->hops < 16);
    if (relay->hops > 0)
        return;
    FUZZ_REQUIRE(glbp_message_read(relay->relayed, relay->relayed_len, &hello) == GLBP_ACCEPTED);
    FUZZ_REQUIRE(hello.kind == GLBP_HELLO && strcmp(hello.node, relay->node) == 0);
    FUZZ_REQUIRE(hello.heard_n == 0 && hello.ask_n == 0 && !hello.follows.present);
}

/* Each sent datagram must parse, both with our reader and with msgpack-c, and raise the seq. */
static void check_sends(struct fuzz_world *world, const struct glbp_group_status *status)
{
    static struct glbp_message msg;
    FUZZ_REQUIRE(world->out.sends_n <= GLBP_OUT_SENDS);
    for (size_t i = 0; i < world->out.sends_n; i++) {
        const struct glbp_send *send = &world->out.sends[i];
        FUZZ_REQUIRE(send->len > 0 && send->len + GLBP_HEADER_LEN <= GLBP_DATAGRAM_MAX);
        FUZZ_REQUIRE(glbp_message_read(send->payload, send->len, &msg) == GLBP_ACCEPTED);
        bool exact = oracle_compare(send->payload, send->len, &msg);
        FUZZ_REQUIRE(exact || msg.kind == GLBP_SLICE);
        if (msg.kind == GLBP_RELAY)
            check_relay(&msg);
        FUZZ_REQUIRE(strcmp(msg.node, fuzz_peer_name(OWN_PEER)) == 0 && msg.group == 10);
        FUZZ_REQUIRE(msg.incarnation <= status->incarnation);
        FUZZ_REQUIRE(msg.incarnation > world->own_incarnation || msg.seq > world->own_seq ||
                     (msg.incarnation == world->own_incarnation && world->own_seq == 0));
        world->own_incarnation = msg.incarnation;
        world->own_seq = msg.seq;
        world->hash = hash(world->hash, send->payload, send->len);
    }
}

static void check_rest(struct fuzz_world *world)
{
    const struct glbp_output *out = &world->out;
    FUZZ_REQUIRE(out->probes_n <= GLBP_OUT_PROBES && out->events_n <= GLBP_OUT_EVENTS);
    for (size_t i = 0; i < out->probes_n; i++) {
        FUZZ_REQUIRE(glbp_url_allowed(&world->config, out->probes[i].url));
        memcpy(world->probed, out->probes[i].node, sizeof(world->probed));
        world->hash = hash_text(world->hash, out->probes[i].url);
    }
    char text[GLBP_EVENT_TEXT_SIZE];
    for (size_t i = 0; i < out->events_n; i++) {
        FUZZ_REQUIRE(glbp_event_text(&out->events[i], text, sizeof(text)) == strlen(text));
        world->hash = hash_text(world->hash, text);
    }
}

static void check_members(struct fuzz_world *world, const struct glbp_group_status *status)
{
    struct glbp_member_view view, last = {.node = ""};
    size_t n = 0;
    for (; glbp_group_member(world->group, world->now, n, &view); n++) {
        FUZZ_REQUIRE(strcmp(last.node, view.node) < 0);
        FUZZ_REQUIRE((unsigned)view.report.state < GLBP_STATES);
        FUZZ_REQUIRE(view.report.term <= world->latest_ms + GLBP_AHEAD_MAX_MS);
        FUZZ_REQUIRE(view.report.stamp.term <= world->latest_ms + GLBP_AHEAD_MAX_MS);
        last = view;
    }
    FUZZ_REQUIRE(n == status->members_n && n < world->config.max_members);
}

/* Ticks must eventually move the deadline into the future, or the agent would spin. */
static void check_deadline(struct fuzz_world *world, bool tick)
{
    uint64_t deadline_ms = glbp_group_next_deadline_ms(world->group);
    world->idle_ticks = tick && deadline_ms <= world->now.mono_ms ? world->idle_ticks + 1 : 0;
    FUZZ_REQUIRE(world->idle_ticks < IDLE_TICKS_MAX);
}

/* If FUZZ_TRACE is set, prints the step and its events. */
static void trace(const struct fuzz_world *world, enum glbp_input_kind kind, int result,
                  const struct glbp_group_status *status)
{
    static const char *const kinds[] = {
        [GLBP_IN_TICK] = "tick",         [GLBP_IN_LINK] = "link",
        [GLBP_IN_DATAGRAM] = "datagram", [GLBP_IN_HEALTH] = "health",
        [GLBP_IN_PROBE] = "probe",       [GLBP_IN_COMMAND] = "command",
        [GLBP_IN_HANDOVER] = "handover", [GLBP_IN_CONFIG] = "config",
    };
    const struct glbp_stamp *stamp = &glbp_group_table(world->group)->stamp;
    if (getenv("FUZZ_TRACE") == NULL)
        return;
    printf("%" PRIu64 " %s: %d %s, %s, term %" PRIu64 ", stamp %" PRIu64 ".%s.%" PRIu64 "\n",
           world->now.mono_ms, kinds[kind], result, glbp_reject_name(world->out.reject),
           glbp_state_name(status->state), status->term, stamp->term, stamp->avg, stamp->version);
    char text[GLBP_EVENT_TEXT_SIZE];
    for (size_t i = 0; i < world->out.events_n; i++) {
        (void)glbp_event_text(&world->out.events[i], text, sizeof(text));
        printf("    %s: %s\n", glbp_event_mnemonic(world->out.events[i].kind), text);
    }
    fflush(stdout);
}

uint64_t fuzz_inputs;

int fuzz_step(struct fuzz_world *world, struct glbp_input *in)
{
    const struct glbp_table *table = glbp_group_table(world->group);
    struct before before = {.stamp = table->stamp, .content = content(table)};
    glbp_group_status(world->group, &before.status);
    in->now = world->now;
    if (world->latest_ms < world->now.wall_ms)
        world->latest_ms = world->now.wall_ms;
    fuzz_inputs++;
    int result = glbp_group_step(world->group, in, &world->out);
    struct glbp_group_status status;
    glbp_group_status(world->group, &status);
    trace(world, in->kind, result, &status);
    FUZZ_REQUIRE((unsigned)status.state < GLBP_STATES);
    FUZZ_REQUIRE(status.incarnation >= before.status.incarnation);
    FUZZ_REQUIRE(status.term >= before.status.term && status.term <= GLBP_UINT53_MAX);
    FUZZ_REQUIRE(status.report.weight <= status.report.weight_max ||
                 /* Still the persisted weight. */
                 glbp_has_flag(&status.report, GLBP_FLAG_UNCHECKED));
    int order = glbp_stamp_cmp(&before.stamp, &table->stamp);
    FUZZ_REQUIRE(order <= 0);                                     /* the stamp never decreases */
    FUZZ_REQUIRE(order != 0 || before.content == content(table)); /* equal stamps, equal tables */
    if (result == GLBP_E_REJECT) {
        FUZZ_REQUIRE(in->kind == GLBP_IN_DATAGRAM && world->out.reject != GLBP_ACCEPTED);
        FUZZ_REQUIRE(order == 0 && status.received == before.status.received);
        FUZZ_REQUIRE(world->out.sends_n == 0 && world->out.probes_n == 0);
    }
    check_table(world);
    check_sends(world, &status);
    check_rest(world);
    check_members(world, &status);
    check_deadline(world, in->kind == GLBP_IN_TICK);
    world->hash = hash(world->hash, &result, sizeof(result));
    return result;
}
