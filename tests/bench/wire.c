/*
 * Measures the time to read, pack, seal and open a datagram, in nanoseconds and as a ratio to a
 * memcpy() of the hello.
 *
 *   bench-wire [milliseconds per row, default 200]
 */
#define _POSIX_C_SOURCE 200809L

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/wire/envelope.h"
#include "proto/wire/message.h"

#define NODES 8

_Noreturn void glbp_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, what);
    abort();
}

static uint64_t clock_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000U + (uint64_t)now.tv_nsec;
}

/* The data that all measurements use. */
struct rig {
    struct glbp_message hello, slice, read;
    struct glbp_table table;
    struct glbp_gateway gateways[NODES];
    struct glbp_keychain *chain;
    uint8_t hello_bytes[GLBP_DATAGRAM_MAX], slice_bytes[GLBP_DATAGRAM_MAX];
    size_t hello_len, slice_len; /* of the payloads */
    uint8_t scratch[GLBP_DATAGRAM_MAX];
    uint64_t sum; /* of every result, so that none is optimized away */
};

static void check(int ok, const char *what)
{
    if (!ok) {
        fprintf(stderr, "bench-wire: %s failed\n", what);
        exit(1);
    }
}

static void fill_hello(struct glbp_message *msg)
{
    const uint64_t since = UINT64_C(1796000000123);
    msg->kind = GLBP_HELLO;
    msg->group = 10;
    strcpy(msg->node, "bff-1");
    msg->incarnation = UINT64_C(1796000000000);
    msg->seq = 123456;
    msg->report = (struct glbp_report){.state = GLBP_ACTIVE,
                                       .priority = 100,
                                       .hello_ms = 250,
                                       .hold_ms = 1000,
                                       .flags = GLBP_FLAG_HEALTHY,
                                       .term = since,
                                       .stamp = {.term = since, .avg = "bff-1", .version = 17},
                                       .url = "https://bff-1.shop.example.com",
                                       .agent_url = "https://bff-1.shop.example.com/pool/web",
                                       .weight = 100,
                                       .weight_max = 100,
                                       .latency_us = 1500};
    check(glbp_addr_parse("10.0.0.11", 9, &msg->report.addr), "the address");
    msg->report.addr.port = 3222;
    msg->follows = (struct glbp_claim_ref){.present = true,
                                           .node = "bff-1",
                                           .incarnation = msg->incarnation,
                                           .seq = msg->seq,
                                           .since = since,
                                           .followers = NODES - 1};
    msg->heard_n = NODES - 1;
    for (size_t i = 0; i < msg->heard_n; i++)
        msg->heard[i] = (struct glbp_seen){UINT64_MAX - i, 1000 + i, 300};
}

static void fill_table(struct rig *rig)
{
    rig->table.stamp = rig->hello.report.stamp;
    strcpy(rig->table.head.group_name, "web");
    rig->table.gateways = rig->gateways;
    rig->table.n = NODES;
    for (unsigned i = 0; i < NODES; i++) {
        rig->gateways[i] = (struct glbp_gateway){.slot = i + 1,
                                                 .addr = rig->hello.report.addr,
                                                 .url = "https://bff-1.shop.example.com",
                                                 .weight = 100,
                                                 .agent = GLBP_AGENT_LIVE,
                                                 .reported_flags = GLBP_FLAG_HEALTHY};
        snprintf(rig->gateways[i].node, sizeof(rig->gateways[i].node), "bff-%u", i);
    }
}

static void fill(struct rig *rig)
{
    struct glbp_key key = {.id = 1, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX};
    void *mem = malloc(glbp_keychain_size());
    fill_hello(&rig->hello);
    fill_table(rig);
    memcpy(&rig->slice, &rig->hello, sizeof(rig->slice));
    rig->slice.kind = GLBP_SLICE;
    check(mem != NULL &&
              glbp_keychain_init(mem, "shop", GLBP_AUTH_ENFORCE, &key, 1, &rig->chain) == 0,
          "the key chain");
    int len = glbp_message_pack(&rig->hello, rig->hello_bytes + GLBP_HEADER_LEN, GLBP_PAYLOAD_MAX);
    check(len > 0, "packing the hello");
    rig->hello_len = (size_t)len;
    size_t next;
    len = glbp_slice_pack(&rig->slice, &rig->table, 0, rig->slice_bytes + GLBP_HEADER_LEN,
                          GLBP_PAYLOAD_MAX, &next);
    check(len > 0, "packing the slice");
    rig->slice_len = (size_t)len;
    check(glbp_envelope_seal(rig->chain, 1, rig->hello_bytes, rig->hello_len) > 0, "sealing");
}

static void copy_hello(struct rig *rig)
{
    memcpy(rig->scratch, rig->hello_bytes, rig->hello_len);
    rig->sum += rig->scratch[rig->sum % rig->hello_len];
}

static void read_hello(struct rig *rig)
{
    rig->sum += glbp_message_read(rig->hello_bytes + GLBP_HEADER_LEN, rig->hello_len, &rig->read) ==
                GLBP_ACCEPTED;
}

static void pack_hello(struct rig *rig)
{
    rig->sum += (uint64_t)glbp_message_pack(&rig->hello, rig->scratch, sizeof(rig->scratch));
}

static void read_slice(struct rig *rig)
{
    rig->sum += glbp_message_read(rig->slice_bytes + GLBP_HEADER_LEN, rig->slice_len, &rig->read) ==
                GLBP_ACCEPTED;
    struct glbp_gateway gateway;
    while (glbp_entry_next(&rig->read.entries, &gateway))
        rig->sum += gateway.slot;
}

static void pack_slice(struct rig *rig)
{
    size_t next;
    rig->sum += (uint64_t)glbp_slice_pack(&rig->slice, &rig->table, 0, rig->scratch,
                                          GLBP_PAYLOAD_MAX, &next);
}

static void seal_hello(struct rig *rig)
{
    rig->sum += (uint64_t)glbp_envelope_seal(rig->chain, 1, rig->hello_bytes, rig->hello_len);
}

static void open_hello(struct rig *rig)
{
    bool is_signed = false;
    rig->sum += glbp_envelope_open(rig->chain, 0, rig->hello_bytes,
                                   GLBP_HEADER_LEN + rig->hello_len, &is_signed) == GLBP_ACCEPTED;
}

static const struct row {
    const char *name;
    void (*run)(struct rig *rig);
} ROWS[] = {
    {"memcpy of the hello", copy_hello}, {"read hello", read_hello},
    {"pack hello", pack_hello},          {"read slice, every gateway", read_slice},
    {"pack slice", pack_slice},          {"seal hello", seal_hello},
    {"open hello", open_hello},
};

/* Nanoseconds per call in the fastest batch within `budget_ns`. */
static double measure(const struct row *row, struct rig *rig, uint64_t budget_ns)
{
    const unsigned batch = 2000;
    uint64_t end = clock_ns() + budget_ns, best = UINT64_MAX;
    while (clock_ns() < end) {
        uint64_t begin = clock_ns(), spent;
        for (unsigned i = 0; i < batch; i++)
            row->run(rig);
        spent = clock_ns() - begin;
        if (spent < best)
            best = spent;
    }
    return (double)best / batch;
}

int main(int argc, char **argv)
{
    static struct rig rig;
    uint64_t budget_ms = argc > 1 ? strtoull(argv[1], NULL, 10) : 200;
    double copy_ns = 0;
    fill(&rig);
    printf("%d nodes: a hello of %zu bytes, a slice of %zu bytes\n", NODES, rig.hello_len,
           rig.slice_len);
    for (size_t i = 0; i < sizeof(ROWS) / sizeof(*ROWS); i++) {
        double ns = measure(&ROWS[i], &rig, budget_ms * 1000000U);
        if (i == 0)
            copy_ns = ns;
        printf("%-24s %9.1f ns   %7.1f x memcpy\n", ROWS[i].name, ns, ns / copy_ns);
    }
    return rig.sum == 0;
}
