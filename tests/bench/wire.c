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
struct workload {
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

static void fill_table(struct workload *workload)
{
    workload->table.stamp = workload->hello.report.stamp;
    strcpy(workload->table.head.group_name, "web");
    workload->table.gateways = workload->gateways;
    workload->table.n = NODES;
    for (unsigned i = 0; i < NODES; i++) {
        workload->gateways[i] = (struct glbp_gateway){.slot = i + 1,
                                                      .addr = workload->hello.report.addr,
                                                      .url = "https://bff-1.shop.example.com",
                                                      .weight = 100,
                                                      .agent = GLBP_AGENT_LIVE,
                                                      .reported_flags = GLBP_FLAG_HEALTHY};
        snprintf(workload->gateways[i].node, sizeof(workload->gateways[i].node), "bff-%u", i);
    }
}

static void fill(struct workload *workload)
{
    struct glbp_key key = {.id = 1, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX};
    void *mem = malloc(glbp_keychain_size());
    fill_hello(&workload->hello);
    fill_table(workload);
    memcpy(&workload->slice, &workload->hello, sizeof(workload->slice));
    workload->slice.kind = GLBP_SLICE;
    check(mem != NULL &&
              glbp_keychain_init(mem, "shop", GLBP_AUTH_ENFORCE, &key, 1, &workload->chain) == 0,
          "the key chain");
    int len = glbp_message_pack(&workload->hello, workload->hello_bytes + GLBP_HEADER_LEN,
                                GLBP_PAYLOAD_MAX);
    check(len > 0, "packing the hello");
    workload->hello_len = (size_t)len;
    size_t next;
    len = glbp_slice_pack(&workload->slice, &workload->table, 0,
                          workload->slice_bytes + GLBP_HEADER_LEN, GLBP_PAYLOAD_MAX, &next);
    check(len > 0, "packing the slice");
    workload->slice_len = (size_t)len;
    check(glbp_envelope_seal(workload->chain, 1, workload->hello_bytes, workload->hello_len) > 0,
          "sealing");
}

static void copy_hello(struct workload *workload)
{
    memcpy(workload->scratch, workload->hello_bytes, workload->hello_len);
    workload->sum += workload->scratch[workload->sum % workload->hello_len];
}

static void read_hello(struct workload *workload)
{
    workload->sum += glbp_message_read(workload->hello_bytes + GLBP_HEADER_LEN, workload->hello_len,
                                       &workload->read) == GLBP_ACCEPTED;
}

static void pack_hello(struct workload *workload)
{
    workload->sum +=
        (uint64_t)glbp_message_pack(&workload->hello, workload->scratch, sizeof(workload->scratch));
}

static void read_slice(struct workload *workload)
{
    workload->sum += glbp_message_read(workload->slice_bytes + GLBP_HEADER_LEN, workload->slice_len,
                                       &workload->read) == GLBP_ACCEPTED;
    struct glbp_gateway gateway;
    while (glbp_entry_next(&workload->read.entries, &gateway))
        workload->sum += gateway.slot;
}

static void pack_slice(struct workload *workload)
{
    size_t next;
    workload->sum += (uint64_t)glbp_slice_pack(&workload->slice, &workload->table, 0,
                                               workload->scratch, GLBP_PAYLOAD_MAX, &next);
}

static void seal_hello(struct workload *workload)
{
    workload->sum += (uint64_t)glbp_envelope_seal(workload->chain, 1, workload->hello_bytes,
                                                  workload->hello_len);
}

static void open_hello(struct workload *workload)
{
    bool is_signed = false;
    workload->sum +=
        glbp_envelope_open(workload->chain, 0, workload->hello_bytes,
                           GLBP_HEADER_LEN + workload->hello_len, &is_signed) == GLBP_ACCEPTED;
}

static const struct measurement {
    const char *name;
    void (*run)(struct workload *workload);
} ROWS[] = {
    {"memcpy of the hello", copy_hello}, {"read hello", read_hello},
    {"pack hello", pack_hello},          {"read slice, every gateway", read_slice},
    {"pack slice", pack_slice},          {"seal hello", seal_hello},
    {"open hello", open_hello},
};

/* Nanoseconds per call in the fastest batch within `budget_ns`. */
static double measure(const struct measurement *measurement, struct workload *workload,
                      uint64_t budget_ns)
{
    const unsigned batch = 2000;
    uint64_t end = clock_ns() + budget_ns, best = UINT64_MAX;
    while (clock_ns() < end) {
        uint64_t begin = clock_ns(), spent;
        for (unsigned i = 0; i < batch; i++)
            measurement->run(workload);
        spent = clock_ns() - begin;
        if (spent < best)
            best = spent;
    }
    return (double)best / batch;
}

int main(int argc, char **argv)
{
    static struct workload workload;
    uint64_t budget_ms = argc > 1 ? strtoull(argv[1], NULL, 10) : 200;
    double copy_ns = 0;
    fill(&workload);
    printf("%d nodes: a hello of %zu bytes, a slice of %zu bytes\n", NODES, workload.hello_len,
           workload.slice_len);
    for (size_t i = 0; i < sizeof(ROWS) / sizeof(*ROWS); i++) {
        double ns = measure(&ROWS[i], &workload, budget_ms * 1000000U);
        if (i == 0)
            copy_ns = ns;
        printf("%-24s %9.1f ns   %7.1f x memcpy\n", ROWS[i].name, ns, ns / copy_ns);
    }
    return workload.sum == 0;
}
