/*
 * Fuzzes the payload reader, as the targets hello, slice, resign and relay. msgpack-c must read the
 * same values from whatever we accept (oracle.h). Repacking must preserve the values, and also the
 * bytes if the input was canonical.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/wire/message.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/oracle.h"

#define TABLE_CAP 128 /* a gateway takes at least 16 bytes, so no payload holds more */
#define BLOB_CAP  (128 * 1024)

static struct glbp_message msg, again;
static struct glbp_gateway gateways[2][TABLE_CAP];
static uint8_t packed[2][BLOB_CAP];

static int pack(uint8_t *to, size_t cap)
{
    return msg.kind == GLBP_RELAY ? glbp_relay_pack(&msg, to, cap)
                                  : glbp_message_pack(&msg, to, cap);
}

static void check_packed(const uint8_t *payload, size_t len, bool exact)
{
    int n = pack(packed[0], BLOB_CAP);
    FUZZ_REQUIRE(n > 0);
    FUZZ_REQUIRE(oracle_compare(packed[0], (size_t)n, &msg)); /* our output is canonical */
    if (exact)
        FUZZ_REQUIRE((size_t)n == len && memcmp(packed[0], payload, len) == 0);
    if (n <= GLBP_PAYLOAD_MAX) /* explicit defaults can make it longer than the input */
        FUZZ_REQUIRE(glbp_message_read(packed[0], (size_t)n, &again) == GLBP_ACCEPTED);
    for (size_t cap = 0; cap < (size_t)n; cap += 1 + cap / 4)
        FUZZ_REQUIRE(pack(packed[1], cap) == GLBP_E_SPACE);
}

/* Adds the gateways to a table, which stays sorted. */
static void add_entries(struct glbp_table *table, struct glbp_entries entries)
{
    for (; entries.n > 0; table->n++) {
        FUZZ_REQUIRE(table->n < TABLE_CAP);
        FUZZ_REQUIRE(glbp_entry_next(&entries, &table->gateways[table->n]));
    }
}

/* Requires that both tables pack to the same bytes for the state file. Returns their length. */
static size_t same_blob(const struct glbp_table *a, const struct glbp_table *b)
{
    int n = glbp_table_pack(a, packed[0], BLOB_CAP);
    FUZZ_REQUIRE(n > 0 && (size_t)n <= glbp_table_size(a->n));
    FUZZ_REQUIRE(glbp_table_pack(b, packed[1], BLOB_CAP) == n);
    FUZZ_REQUIRE(memcmp(packed[0], packed[1], (size_t)n) == 0);
    return (size_t)n;
}

/* Round-trips the slice's gateways as a table, through slices and through the state encoding. */
static void check_table(void)
{
    struct glbp_table table = {
        .stamp = msg.report.stamp, .head = msg.head, .gateways = gateways[0]};
    struct glbp_table other = {
        .stamp = msg.report.stamp, .head = msg.head, .gateways = gateways[1]};
    size_t next = 0;
    add_entries(&table, msg.entries);
    uint8_t payload[GLBP_PAYLOAD_MAX];
    do {
        size_t first = next;
        int n = glbp_slice_pack(&msg, &table, first, payload, sizeof(payload), &next);
        FUZZ_REQUIRE(n > 0 && (next > first || table.n == 0));
        FUZZ_REQUIRE(glbp_message_read(payload, (size_t)n, &again) == GLBP_ACCEPTED);
        (void)oracle_compare(payload, (size_t)n, &again);
        FUZZ_REQUIRE(again.total == table.n && again.first == first);
        FUZZ_REQUIRE(again.entries.n == next - first);
        add_entries(&other, again.entries);
    } while (next < table.n);
    size_t len = same_blob(&table, &other);
    FUZZ_REQUIRE(glbp_table_read(packed[0], len, TABLE_CAP, &other) == 0);
    (void)same_blob(&table, &other);
    if (table.n > 0)
        FUZZ_REQUIRE(glbp_table_read(packed[0], len, table.n - 1, &other) == GLBP_E_FULL);
}

/* If FUZZ_TRACE is set, prints a digest of the result that is the same on every architecture. */
static void trace(enum glbp_reject reason)
{
    uint64_t sum = 0;
    int n = 0;
    if (getenv("FUZZ_TRACE") == NULL)
        return;
    if (reason == GLBP_ACCEPTED && msg.kind != GLBP_SLICE)
        n = pack(packed[0], BLOB_CAP);
    for (int i = 0; i < n; i++)
        sum = (sum ^ packed[0][i]) * UINT64_C(0x100000001b3);
    printf("%s %016" PRIx64 " %d %016" PRIx64 "\n", glbp_reject_name(reason), msg.id, n, sum);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum glbp_kind kind = GLBP_HELLO;
    uint32_t group = 0;
    enum glbp_reject reason = glbp_message_peek(data, size, &kind, &group);
    bool peeked = reason == GLBP_ACCEPTED;
    (void)glbp_message_peek_cluster(data, size); /* also runs on rejected datagrams */
    if (peeked && (kind == GLBP_SEEK ? GLBP_HELLO : kind) != FUZZ_KIND)
        return 0; /* left to that kind's target */
    reason = glbp_message_read(data, size, &msg);
    trace(reason);
    if (reason != GLBP_ACCEPTED) {
        oracle_rejected(data, size, reason);
        return 0;
    }
    FUZZ_REQUIRE(peeked && kind == msg.kind && group == msg.group);
    FUZZ_REQUIRE(msg.id == glbp_node_id(msg.node, msg.incarnation));
    bool exact = oracle_compare(data, size, &msg);
    if (msg.kind == GLBP_SLICE)
        check_table();
    else
        check_packed(data, size, exact);
    return 0;
}
