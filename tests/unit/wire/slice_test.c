/* Decoding and encoding of table slices. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/wire/packet.h"

#define GATEWAYS 40

static uint8_t buf[GLBP_DATAGRAM_MAX + 64];
static struct glbp_message msg;
static struct glbp_gateway gateways[GATEWAYS];
static struct glbp_table table;

#define HEAD "96 a3 'web' a5 'bff-2' 01 02 cd 13 88 cd 03 e8 "

/* The first two of three gateways. */
static const struct packet_pair SLICE[] = {
    {0, "00 01"},                          /* kind: slice */
    {1, "01 0a"},                          /* group: 10 */
    {2, "02 a5 'bff-3'"},                  /* node: the sender, not the leader */
    {3, "03 05"},                          /* incarnation */
    {4, "04 06"},                          /* seq */
    {10, "0a 92 a9 '10.0.0.13' cd 0c 96"}, /* address, port 3222 */
    {12, "0c 09"},                         /* term */
    {13, "0d 93 08 a5 'bff-1' 11"},        /* stamp: term 8, AVG, version 17 */
    {18, "12 94 03 00 "                    /* total: 3, first: 0 */
     HEAD                                  /* head: host-dependent, refresh 5000 ms, hold 1000 ms */
         "92"                              /* two gateways */
         "9c a5 'bff-1' 02 a9 '10.0.0.11' cd 0c 96 aa 'http://bff' a8 'http://a'"
         "   64 cd 05 dc 02 00 08 a0"
         "9c a5 'bff-2' 01 a9 '10.0.0.12' cd 0c 96 aa 'http://two' a0 32 00 00 01 0c a0"},
    {0, NULL},
};

static enum glbp_reject read_changed(unsigned key, const char *instead)
{
    size_t len = packet_build(SLICE, key, instead, buf, sizeof(buf));
    return packet_read(buf, len, &msg);
}

START_TEST(a_slice_is_read)
{
    assert_reason(read_changed(PACKET_AS_IS, ""), GLBP_ACCEPTED, "slice");
    ck_assert_int_eq(msg.kind, GLBP_SLICE);
    ck_assert_str_eq(msg.node, "bff-3");
    ck_assert_uint_eq(msg.report.addr.port, 3222);
    ck_assert_uint_eq(msg.report.term, 9);
    ck_assert_uint_eq(msg.report.stamp.term, 8);
    ck_assert_str_eq(msg.report.stamp.avg, "bff-1");
    ck_assert_uint_eq(msg.report.stamp.version, 17);
    ck_assert_uint_eq(msg.total, 3);
    ck_assert_uint_eq(msg.first, 0);
    ck_assert_str_eq(msg.head.group_name, "web");
    ck_assert_str_eq(msg.head.standby, "bff-2");
    ck_assert_uint_eq(msg.head.flags, GLBP_HEAD_MAJORITY);
    ck_assert_uint_eq(msg.head.load_balancing, GLBP_LB_HOST_DEPENDENT);
    ck_assert_uint_eq(msg.head.refresh_ms, 5000);
    ck_assert_uint_eq(msg.head.hold_ms, 1000);
    ck_assert_uint_eq(msg.entries.n, 2);
}
END_TEST

START_TEST(gateways_are_read_one_after_the_other)
{
    struct glbp_addr addr;
    ck_assert(glbp_addr_parse("10.0.0.11", 9, &addr));
    addr.port = 3222;
    assert_reason(read_changed(PACKET_AS_IS, ""), GLBP_ACCEPTED, "slice");
    struct glbp_gateway gateway;
    ck_assert(glbp_entry_next(&msg.entries, &gateway));
    ck_assert_str_eq(gateway.node, "bff-1");
    ck_assert_uint_eq(gateway.slot, 2);
    ck_assert(glbp_addr_eq(&gateway.addr, &addr) && gateway.addr.scope == 0);
    ck_assert_str_eq(gateway.url, "http://bff");
    ck_assert_str_eq(gateway.agent_url, "http://a");
    ck_assert_uint_eq(gateway.weight, 100);
    ck_assert_uint_eq(gateway.latency_us, 1500);
    ck_assert_uint_eq(gateway.agent, GLBP_AGENT_LIVE);
    ck_assert_uint_eq(gateway.state, GLBP_GATEWAY_ACTIVE);
    ck_assert_uint_eq(gateway.reported_flags, GLBP_FLAG_HEALTHY);
    ck_assert(glbp_entry_next(&msg.entries, &gateway));
    ck_assert_str_eq(gateway.node, "bff-2");
    ck_assert_str_eq(gateway.agent_url, "");
    ck_assert_uint_eq(gateway.agent, GLBP_AGENT_LOST);
    ck_assert_uint_eq(gateway.state, GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(gateway.reported_flags, GLBP_FLAG_HEALTHY | GLBP_FLAG_DRAINING);
    ck_assert(!glbp_entry_next(&msg.entries, &gateway));
}
END_TEST

START_TEST(a_missing_required_key_is_rejected)
{
    static const unsigned required[] = {0, 1, 2, 3, 4, 10, 12, 13, 18};
    for (size_t i = 0; i < ROWS(required); i++)
        require(read_changed(required[i], "") == GLBP_REJECT_MISSING);
    assert_reason(read_changed(13, "0d 93 00 a0 00"), GLBP_REJECT_RANGE, "the stamp of no table");
    assert_reason(read_changed(12, "0b c0 | 0c 09"), GLBP_ACCEPTED, "a key of hellos");
}
END_TEST

#define ENTRIES(n, entries) "12 94 cd 04 00 00 " HEAD n entries
#define GATEWAY(name)       "9c a1 '" name "' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0 "

static const struct {
    const char *text;
    enum glbp_reject reason;
} changes[] = {
    /* total, first, head, entries */
    {"12 94 02 00 " HEAD "90", GLBP_ACCEPTED},
    {"12 95 02 00 " HEAD "90 91 c0", GLBP_ACCEPTED}, /* an extra element */
    {"12 94 02 02 " HEAD "90", GLBP_ACCEPTED},
    {"12 94 02 03 " HEAD "90", GLBP_REJECT_RANGE},
    {"12 94 cd 04 00 00 " HEAD "90", GLBP_ACCEPTED}, /* 1024 */
    {"12 94 cd 04 01 00 " HEAD "90", GLBP_REJECT_RANGE},
    {"12 94 02 01 " HEAD "91" GATEWAY("a"), GLBP_ACCEPTED},
    {"12 94 02 02 " HEAD "91" GATEWAY("a"), GLBP_REJECT_RANGE}, /* one beyond the total */
    {"12 93 02 00 " HEAD, GLBP_REJECT_TYPE},
    {"12 94 02 00 " HEAD "01", GLBP_REJECT_TYPE},
    {"12 94 02 00 " HEAD "dc ff ff", GLBP_REJECT_COUNT},
    {"12 90", GLBP_REJECT_TYPE},
    /* head */
    {"12 94 02 00 97 a1 'w' a0 00 00 00 00 c0 90", GLBP_ACCEPTED},
    {"12 94 02 00 96 a1 'w' a0 cc ff 03 ce ff*4 ce 00 09 27 c0 90", GLBP_ACCEPTED},
    {"12 94 02 00 96 a0 a0 00 00 00 00 90", GLBP_REJECT_RANGE},     /* no name */
    {"12 94 02 00 96 a1 '/' a0 00 00 00 00 90", GLBP_REJECT_RANGE}, /* invalid name */
    {"12 94 02 00 96 a1 'w' a1 'X' 00 00 00 00 90", GLBP_REJECT_RANGE},
    {"12 94 02 00 96 a1 'w' a0 cd 01 00 00 00 00 90", GLBP_REJECT_RANGE},
    {"12 94 02 00 96 a1 'w' a0 00 04 00 00 90", GLBP_REJECT_RANGE}, /* load balancing */
    {"12 94 02 00 96 a1 'w' a0 00 00 cf 00*3 01 00*4 00 90", GLBP_REJECT_RANGE},
    {"12 94 02 00 96 a1 'w' a0 00 00 00 ce 00 09 27 c1 90", GLBP_REJECT_RANGE},
    {"12 94 02 00 95 a1 'w' a0 00 00 00 90", GLBP_REJECT_TYPE},
    /* gateways */
    {ENTRIES("91", GATEWAY("a")), GLBP_ACCEPTED},
    {ENTRIES("91", "9d a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0 c0"), GLBP_ACCEPTED},
    {ENTRIES("91", "9d a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0 91*3 90"), GLBP_ACCEPTED},
    {ENTRIES("91", "9d a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0 91*4 90"),
     GLBP_REJECT_NESTING},
    {ENTRIES("91", "9a a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00"), GLBP_REJECT_TYPE},
    {ENTRIES("91", "9c a0 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'A' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 00 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' cd 04 00 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0"), GLBP_ACCEPTED},
    {ENTRIES("91", "9c a1 'a' cd 04 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0"),
     GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::x' 01 a1 'u' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 00 a1 'u' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a0 a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 ' ' a0 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a1 0a 01 02 02 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' c0 01 02 02 00 08 a0"), GLBP_REJECT_TYPE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 cd ff ff ce ff*4 02 03 cc ff a0"),
     GLBP_ACCEPTED},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 ce 00 01 00 00 02 02 00 08 a0"),
     GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 cf 00*3 01 00*4 02 00 08 a0"),
     GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 03 00 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 04 08 a0"), GLBP_REJECT_RANGE},
    {ENTRIES("91", "9c a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 cd 01 00 a0"),
     GLBP_REJECT_RANGE},
    {ENTRIES("91", "90"), GLBP_REJECT_TYPE},
    {ENTRIES("91", "c0"), GLBP_REJECT_TYPE},
    /* order */
    {ENTRIES("92", GATEWAY("a") GATEWAY("b")), GLBP_ACCEPTED},
    {ENTRIES("92", GATEWAY("b") GATEWAY("a")), GLBP_REJECT_ORDER},
    {ENTRIES("92", GATEWAY("a") GATEWAY("a")), GLBP_REJECT_ORDER},
    {ENTRIES("93", GATEWAY("a") GATEWAY("c") GATEWAY("b")), GLBP_REJECT_ORDER},
};

START_TEST(each_value_has_its_type_and_range)
{
    for (size_t i = 0; i < ROWS(changes); i++)
        assert_reason(read_changed(18, changes[i].text), changes[i].reason, changes[i].text);
}
END_TEST

/* Decodes the slice in `buf`, and compares it with the table. Returns its number of entries. */
static size_t compare_slice(size_t first, size_t len)
{
    size_t at = first;
    assert_reason(packet_read(buf, len, &msg), GLBP_ACCEPTED, "packed");
    require(msg.first == first && msg.total == table.n);
    require(glbp_stamp_cmp(&msg.report.stamp, &table.stamp) == 0);
    require(head_equal(&msg.head, &table.head));
    struct glbp_gateway gateway;
    for (; glbp_entry_next(&msg.entries, &gateway); at++)
        require(gateway_equal(&gateways[at], &gateway));
    return at - first;
}

START_TEST(a_table_survives_a_round_trip_in_slices)
{
    static struct glbp_message sent;
    uint64_t state = 11;
    for (int round = 0; round < 300; round++) {
        size_t n = random_below(&state, GATEWAYS + 1), first = 0, next = 0, slices = 0;
        random_table(&state, n, gateways, &table);
        random_message(&state, GLBP_SLICE, &sent);
        do {
            int len = glbp_slice_pack(&sent, &table, first, buf, GLBP_PAYLOAD_MAX, &next);
            require(len > 0 && len <= GLBP_PAYLOAD_MAX && next <= n);
            require(compare_slice(first, (size_t)len) == next - first);
            require(next > first || n == 0);
            require(strcmp(msg.node, sent.node) == 0 && msg.report.term == sent.report.term &&
                    msg.seq == sent.seq && glbp_addr_eq(&msg.report.addr, &sent.report.addr));
            first = next;
            slices++;
        } while (next < n);
        require(slices <= n + 1);
    }
}
END_TEST

/* 64 bytes stay free for the additions of a later version. */
START_TEST(a_payload_holds_the_largest_gateway)
{
    static struct glbp_message sent;
    size_t next = 7;
    largest_table(gateways, &table);
    largest_message(GLBP_SLICE, &sent);
    int len = glbp_slice_pack(&sent, &table, 0, buf, GLBP_PAYLOAD_MAX - 64, &next);
    ck_assert_int_gt(len, 0);
    ck_assert_uint_eq(next, 1);
    ck_assert_uint_eq(compare_slice(0, (size_t)len), 1);
}
END_TEST

START_TEST(packing_a_slice_never_overflows_the_buffer)
{
    static struct glbp_message sent;
    size_t least = 0;
    largest_table(gateways, &table);
    largest_message(GLBP_SLICE, &sent);
    for (size_t cap = 0; cap < GLBP_PAYLOAD_MAX; cap++) {
        uint8_t *exact = malloc(cap + 1);
        size_t next = 7;
        require(exact != NULL);
        exact[cap] = 0x5a;
        int len = glbp_slice_pack(&sent, &table, 0, exact, cap, &next);
        require(exact[cap] == 0x5a);
        if (len > 0) {
            least = least == 0 ? cap : least;
            require((size_t)len <= cap && next == 1);
        } else {
            require(len == GLBP_E_SPACE && next == 7 && least == 0);
        }
        free(exact);
    }
    ck_assert_uint_gt(least, 0);
}
END_TEST

START_TEST(every_truncated_slice_is_rejected)
{
    size_t len = packet_build(SLICE, PACKET_AS_IS, "", buf, sizeof(buf));
    for (size_t part = 0; part < len; part++)
        require(packet_read(buf, part, &msg) != GLBP_ACCEPTED);
}
END_TEST

START_TEST(corrupted_slices_are_handled_safely)
{
    static struct glbp_message sent;
    uint64_t state = 16;
    unsigned taken = 0;
    random_message(&state, GLBP_SLICE, &sent);
    for (int round = 0; round < 30000; round++) {
        if (round % 100 == 0)
            random_table(&state, 5, gateways, &table);
        size_t next;
        int len = glbp_slice_pack(&sent, &table, 0, buf, GLBP_PAYLOAD_MAX, &next);
        require(len > 0);
        for (uint64_t damage = 1 + random_below(&state, 3); damage > 0; damage--)
            buf[random_below(&state, (uint64_t)len)] = (uint8_t)random_below(&state, 256);
        taken += packet_read(buf, (size_t)len, &msg) == GLBP_ACCEPTED;
    }
    ck_assert_uint_gt(taken, 1000);
}
END_TEST

Suite *slice_suite(void)
{
    Suite *suite = suite_create("slice");
    TCase *tcase = tcase_create("slice");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_slice_is_read);
    tcase_add_test(tcase, gateways_are_read_one_after_the_other);
    tcase_add_test(tcase, a_missing_required_key_is_rejected);
    tcase_add_test(tcase, each_value_has_its_type_and_range);
    tcase_add_test(tcase, a_table_survives_a_round_trip_in_slices);
    tcase_add_test(tcase, a_payload_holds_the_largest_gateway);
    tcase_add_test(tcase, packing_a_slice_never_overflows_the_buffer);
    tcase_add_test(tcase, every_truncated_slice_is_rejected);
    tcase_add_test(tcase, corrupted_slices_are_handled_safely);
    suite_add_tcase(suite, tcase);
    return suite;
}
