/* Decoding and encoding of hellos, goodbyes and relays, including truncated and corrupted ones. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/wire/packet.h"

static uint8_t buf[GLBP_DATAGRAM_MAX + 64];
static struct glbp_message msg;

static enum glbp_reject read_changed(const struct packet_pair *pairs, unsigned key,
                                     const char *instead)
{
    size_t len = packet_build(pairs, key, instead, buf, sizeof(buf));
    return packet_read(buf, len, &msg);
}

START_TEST(a_hello_is_read)
{
    const uint64_t term = UINT64_C(0x1a22ae15418);
    struct glbp_addr addr;
    ck_assert(glbp_addr_parse("10.0.0.11", 9, &addr));
    addr.port = 3222;
    assert_reason(read_changed(packet_hello, PACKET_AS_IS, ""), GLBP_ACCEPTED, "hello");
    ck_assert_int_eq(msg.kind, GLBP_HELLO);
    ck_assert_uint_eq(msg.group, 1023);
    ck_assert_str_eq(msg.node, "bff-1");
    ck_assert_uint_eq(msg.incarnation, UINT64_C(0x1a22ae15800));
    ck_assert_uint_eq(msg.seq, 4660);
    ck_assert_uint_eq(msg.id, glbp_node_id("bff-1", msg.incarnation));
    ck_assert_int_eq(msg.report.state, GLBP_ACTIVE);
    ck_assert_uint_eq(msg.report.priority, 110);
    ck_assert_uint_eq(msg.report.hello_ms, 1000);
    ck_assert_uint_eq(msg.report.hold_ms, 3500);
    ck_assert(glbp_addr_eq(&msg.report.addr, &addr));
    ck_assert_uint_eq(msg.report.flags, GLBP_FLAG_PREEMPT | GLBP_FLAG_HEALTHY);
    ck_assert_uint_eq(msg.report.term, term);
    ck_assert_uint_eq(msg.report.stamp.term, term);
    ck_assert_str_eq(msg.report.stamp.avg, "bff-1");
    ck_assert_uint_eq(msg.report.stamp.version, 17);
    ck_assert_str_eq(msg.report.url, "https://bff/x~");
    ck_assert_uint_eq(msg.report.weight, 50);
    ck_assert_uint_eq(msg.report.weight_max, 100);
    ck_assert_uint_eq(msg.report.latency_us, 1500);
}
END_TEST

START_TEST(a_hellos_lists_claim_and_echo_are_read)
{
    assert_reason(read_changed(packet_hello, PACKET_AS_IS, ""), GLBP_ACCEPTED, "hello");
    ck_assert_uint_eq(msg.heard_n, 2);
    ck_assert_uint_eq(msg.heard[0].id, 1);
    ck_assert_uint_eq(msg.heard[0].seq, 2);
    ck_assert_uint_eq(msg.heard[0].age_ms, 3);
    ck_assert_uint_eq(msg.heard[1].id, UINT64_MAX);
    ck_assert_uint_eq(msg.heard[1].seq, 5);
    ck_assert_uint_eq(msg.heard[1].age_ms, 300);
    ck_assert_uint_eq(msg.ask_n, 2);
    ck_assert_uint_eq(msg.ask[0], 7);
    ck_assert_uint_eq(msg.ask[1], UINT64_C(1) << 63);
    ck_assert(msg.follows.present);
    ck_assert_str_eq(msg.follows.node, "bff-1");
    ck_assert_uint_eq(msg.follows.incarnation, msg.incarnation);
    ck_assert_uint_eq(msg.follows.seq, msg.seq);
    ck_assert_uint_eq(msg.follows.since, msg.report.term);
    ck_assert_uint_eq(msg.follows.followers, 2);
    ck_assert_uint_eq(msg.follows.age_ms, 0);
    ck_assert_uint_eq(msg.unproven_n, 1);
    ck_assert_uint_eq(msg.unproven[0].id, 9);
    ck_assert_uint_eq(msg.unproven[0].seq, 10);
    ck_assert_uint_eq(msg.unproven[0].age_ms, 0);
    ck_assert(msg.echo.present);
    ck_assert_str_eq(msg.echo.node, "bff-9");
    ck_assert_uint_eq(msg.echo.refused, 5);
    ck_assert_uint_eq(msg.echo.held, 6);
    ck_assert_str_eq(msg.report.agent_url, "http://bff/pool/");
}
END_TEST

/* Tries every byte at every position of URLs up to 18 bytes, since the check works on 8 at a
 * time. */
START_TEST(a_url_has_visible_bytes_only)
{
    for (unsigned len = 1; len <= 18; len++) {
        char text[64];
        snprintf(text, sizeof(text), "0e %02x 7e*%u", 0xa0 + len, len);
        size_t packed = packet_build(packet_hello, 14, text, buf, sizeof(buf));
        require(packet_read(buf, packed, &msg) == GLBP_ACCEPTED && strlen(msg.report.url) == len);
        size_t at;
        for (at = 0; memcmp(buf + at, "~", 1) != 0; at++)
            require(at < packed);
        for (size_t i = at; i < at + len; i++) {
            for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
                bool visible = byte >= 0x21 && byte <= 0x7e;
                buf[i] = (uint8_t)byte;
                require((packet_read(buf, packed, &msg) == GLBP_ACCEPTED) == visible);
            }
            buf[i] = i % 2 ? '~' : '!';
        }
    }
}
END_TEST

START_TEST(a_goodbye_is_read)
{
    assert_reason(read_changed(packet_goodbye, PACKET_AS_IS, ""), GLBP_ACCEPTED, "resign");
    ck_assert_int_eq(msg.kind, GLBP_GOODBYE);
    ck_assert_uint_eq(msg.group, 10);
    ck_assert_str_eq(msg.node, "bff-1");
    ck_assert_uint_eq(msg.incarnation, 5);
    ck_assert_uint_eq(msg.seq, 6);
    ck_assert_uint_eq(msg.id, glbp_node_id("bff-1", 5));
    ck_assert_uint_eq(msg.report.flags, 0);
    assert_reason(read_changed(packet_goodbye, 11, "0b cc 80"), GLBP_ACCEPTED, "with flags");
    ck_assert_uint_eq(msg.report.flags, GLBP_FLAG_LEAVES);
}
END_TEST

START_TEST(a_relay_is_read)
{
    assert_reason(read_changed(packet_relay, PACKET_AS_IS, ""), GLBP_ACCEPTED, "relay");
    ck_assert_int_eq(msg.kind, GLBP_RELAY);
    ck_assert_str_eq(msg.node, "bff-2");
    ck_assert_uint_eq(msg.hops, 7);
    ck_assert_uint_eq(msg.relayed_len, 3);
    ck_assert_mem_eq(msg.relayed, "\x80\xc1\xff", 3);
}
END_TEST

/* Decoding must clear whatever the struct held before. */
START_TEST(absent_fields_are_zero)
{
    static const unsigned optional[] = {16, 17, 19, 21, 22, 23};
    for (size_t i = 0; i < ROWS(optional); i++) {
        memset(&msg, 0xff, sizeof(msg));
        assert_reason(read_changed(packet_hello, optional[i], ""), GLBP_ACCEPTED, "without one");
        require(msg.report.latency_us == (optional[i] == 16 ? 0 : 1500));
        require(msg.heard_n == (optional[i] == 17 ? 0 : 2));
        require(msg.ask_n == (optional[i] == 19 ? 0 : 2));
        require(msg.unproven_n == (optional[i] == 21 ? 0 : 1));
        require(msg.echo.present == (optional[i] != 22));
        require((msg.report.agent_url[0] == '\0') == (optional[i] == 23));
        require(msg.total == 0 && msg.entries.n == 0 && msg.report.addr.scope == 0);
    }
    memset(&msg, 0xff, sizeof(msg));
    assert_reason(read_changed(packet_goodbye, PACKET_AS_IS, ""), GLBP_ACCEPTED, "resign");
    require(!msg.follows.present && !msg.echo.present);
    require(msg.report.state == GLBP_DISABLED && msg.report.priority == 0 &&
            msg.report.url[0] == '\0');
    require(msg.report.term == 0 && msg.report.stamp.term == 0 && msg.report.stamp.avg[0] == '\0');
    require(msg.heard_n == 0 && msg.ask_n == 0 && msg.unproven_n == 0);
    require(msg.relayed_len == 0 && msg.relayed == NULL && msg.hops == 0);
}
END_TEST

START_TEST(a_stamp_with_term_zero_is_normalised)
{
    assert_reason(read_changed(packet_hello, 13, "0d 93 00 a1 'a' 07"), GLBP_ACCEPTED, "term 0");
    require(msg.report.stamp.term == 0 && msg.report.stamp.avg[0] == '\0' &&
            msg.report.stamp.version == 0);
}
END_TEST

/* The arrays of struct glbp_message hold as many items as any datagram can. */
START_TEST(a_datagram_full_of_the_shortest_items_fits)
{
    static const struct {
        unsigned key;
        const char *head, *item;
        size_t item_len;
    } rows[] = {
        {17, "11 dc 00 00", "93 00 00 00", 4},
        {21, "15 dc 00 00", "92 00 00", 3},
        {19, "13 dc 00 00", "00", 1},
    };
    for (size_t i = 0; i < ROWS(rows); i++) {
        size_t len = packet_build(packet_goodbye, 100, rows[i].head, buf, sizeof(buf)), n = 0;
        buf[4] = GLBP_HELLO; /* lacks required keys, but is decoded to the end first */
        while (len + rows[i].item_len <= GLBP_PAYLOAD_MAX) {
            len += packet_parse(rows[i].item, buf + len, sizeof(buf) - len, NULL);
            n++;
        }
        len -= n * rows[i].item_len;
        buf[len - 2] = (uint8_t)(n >> 8);
        buf[len - 1] = (uint8_t)(n & 0xff);
        len += n * rows[i].item_len;
        assert_reason(packet_read(buf, len, &msg), GLBP_REJECT_MISSING, rows[i].item);
        require(msg.heard_n == (i == 0 ? n : 0) && msg.unproven_n == (i == 1 ? n : 0) &&
                msg.ask_n == (i == 2 ? n : 0));
    }
}
END_TEST

START_TEST(peek_reads_kind_and_group_only)
{
    static const struct {
        const char *text;
        enum glbp_reject reason;
    } rows[] = {
        {"82 00 01 01 cd 02 00", GLBP_ACCEPTED},
        {"82 00 01 01 cd 02 00 c1 c1", GLBP_ACCEPTED}, /* peeking ignores the rest */
        {"81 00 01", GLBP_REJECT_MISSING},
        {"80", GLBP_REJECT_MISSING},
        {"82 01 00 02 00", GLBP_REJECT_MISSING},
        {"82 00 01 02 00", GLBP_REJECT_MISSING},
        {"82 00 05 01 00", GLBP_REJECT_KIND}, /* of a later version */
        {"82 00 01 01 cd 04 00", GLBP_REJECT_RANGE},
        {"82 00 01 01 a0", GLBP_REJECT_TYPE},
        {"82 00 01 01 cd", GLBP_REJECT_TRUNCATED},
        {"90", GLBP_REJECT_TYPE},
        {"", GLBP_REJECT_TRUNCATED},
    };
    for (size_t i = 0; i < ROWS(rows); i++) {
        enum glbp_kind kind = GLBP_GOODBYE;
        uint32_t group = 7;
        size_t len = packet_parse(rows[i].text, buf, sizeof(buf), NULL);
        assert_reason(glbp_message_peek(buf, len, &kind, &group), rows[i].reason, rows[i].text);
        bool taken = rows[i].reason == GLBP_ACCEPTED;
        require(kind == (taken ? GLBP_SLICE : GLBP_GOODBYE) && group == (taken ? 512U : 7U));
    }
}
END_TEST

static const enum glbp_kind kinds[] = {GLBP_HELLO, GLBP_GOODBYE, GLBP_RELAY};

static int pack(const struct glbp_message *sent, uint8_t *to, size_t cap)
{
    return sent->kind == GLBP_RELAY ? glbp_relay_pack(sent, to, cap)
                                    : glbp_message_pack(sent, to, cap);
}

static bool seen_equal(const struct glbp_seen *a, const struct glbp_seen *b, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (a[i].id != b[i].id || a[i].seq != b[i].seq || a[i].age_ms != b[i].age_ms)
            return false;
    return true;
}

/* Every field, one by one: the structs have padding. */
static bool reports_equal(const struct glbp_report *a, const struct glbp_report *b)
{
    return a->state == b->state && a->priority == b->priority && a->hello_ms == b->hello_ms &&
           a->hold_ms == b->hold_ms && glbp_addr_eq(&a->addr, &b->addr) && a->flags == b->flags &&
           a->term == b->term && glbp_stamp_cmp(&a->stamp, &b->stamp) == 0 &&
           strcmp(a->url, b->url) == 0 && strcmp(a->agent_url, b->agent_url) == 0 &&
           a->weight == b->weight && a->weight_max == b->weight_max &&
           a->latency_us == b->latency_us && strcmp(a->labels, b->labels) == 0 &&
           strcmp(a->version, b->version) == 0 && a->key == b->key &&
           a->fingerprint == b->fingerprint;
}

static bool claims_equal(const struct glbp_claim_ref *a, const struct glbp_claim_ref *b)
{
    return a->present == b->present && strcmp(a->node, b->node) == 0 &&
           a->incarnation == b->incarnation && a->seq == b->seq && a->since == b->since &&
           a->followers == b->followers && a->age_ms == b->age_ms;
}

static bool messages_equal(const struct glbp_message *a, const struct glbp_message *b)
{
    return a->kind == b->kind && a->group == b->group && strcmp(a->node, b->node) == 0 &&
           a->incarnation == b->incarnation && a->seq == b->seq && a->id == b->id &&
           reports_equal(&a->report, &b->report) && claims_equal(&a->follows, &b->follows) &&
           a->echo.present == b->echo.present && strcmp(a->echo.node, b->echo.node) == 0 &&
           a->echo.refused == b->echo.refused && a->echo.held == b->echo.held &&
           a->heard_n == b->heard_n && a->ask_n == b->ask_n && a->unproven_n == b->unproven_n &&
           seen_equal(a->heard, b->heard, a->heard_n) &&
           seen_equal(a->unproven, b->unproven, a->unproven_n) &&
           memcmp(a->ask, b->ask, a->ask_n * sizeof(*a->ask)) == 0 && a->hops == b->hops &&
           a->relayed_len == b->relayed_len &&
           (a->relayed_len == 0 || memcmp(a->relayed, b->relayed, a->relayed_len) == 0);
}

START_TEST(random_messages_survive_a_round_trip)
{
    static struct glbp_message sent;
    uint64_t state = 5;
    for (int round = 0; round < 20000; round++) {
        random_message(&state, kinds[round % 3], &sent);
        int len = pack(&sent, buf, GLBP_PAYLOAD_MAX);
        if (len == GLBP_E_SPACE)
            continue;
        assert_reason(packet_read(buf, (size_t)len, &msg), GLBP_ACCEPTED, "random");
        require(messages_equal(&sent, &msg));
    }
}
END_TEST

/* proto/group/hello.c budgets a hello with these constants. */
START_TEST(the_maximum_item_sizes_are_exact)
{
    static struct glbp_message sent;
    memset(&sent, 0, sizeof(sent));
    sent.ask_n = sent.unproven_n = 1; /* so that both encodings have these keys */
    int none = pack(&sent, buf, sizeof(buf));
    sent.ask[0] = UINT64_MAX;
    sent.unproven[0] = (struct glbp_seen){UINT64_MAX, GLBP_UINT53_MAX, 0};
    sent.heard[0] = (struct glbp_seen){UINT64_MAX, GLBP_UINT53_MAX, UINT32_MAX};
    sent.heard_n = 1;
    int some = pack(&sent, buf, sizeof(buf));
    /* 0 takes one byte, [0, 0] three */
    ck_assert_int_eq(some - none,
                     GLBP_HEARD_ITEM_MAX + (GLBP_UNPROVEN_ITEM_MAX - 3) + (GLBP_ASK_ITEM_MAX - 1));
}
END_TEST

/* Even with the longest names and URLs, a hello has room for five `heard` items. */
START_TEST(a_payload_holds_the_largest_hello)
{
    static struct glbp_message sent;
    largest_message(GLBP_HELLO, &sent);
    sent.follows = (struct glbp_claim_ref){.present = true,
                                           .incarnation = GLBP_UINT53_MAX,
                                           .seq = GLBP_UINT53_MAX,
                                           .since = GLBP_UINT53_MAX,
                                           .followers = GLBP_MEMBERS_MAX,
                                           .age_ms = UINT32_MAX};
    sent.echo =
        (struct glbp_echo){.present = true, .refused = GLBP_UINT53_MAX, .held = GLBP_UINT53_MAX};
    memcpy(sent.follows.node, sent.node, sizeof(sent.node));
    memcpy(sent.echo.node, sent.node, sizeof(sent.node));
    int len = glbp_message_pack(&sent, buf, GLBP_PAYLOAD_MAX - 5 * GLBP_HEARD_ITEM_MAX);
    ck_assert_int_gt(len, 0);
    assert_reason(packet_read(buf, (size_t)len, &msg), GLBP_ACCEPTED, "hello");
    ck_assert(reports_equal(&msg.report, &sent.report) &&
              claims_equal(&msg.follows, &sent.follows));
}
END_TEST

/* A hello without claim and lists fits into a relay, with room to spare for more keys. */
START_TEST(a_relay_holds_the_largest_hello)
{
    static struct glbp_message sent, hello;
    static uint8_t relayed[GLBP_PAYLOAD_MAX];
    largest_message(GLBP_HELLO, &hello);
    int len = glbp_message_pack(&hello, relayed, sizeof(relayed));
    ck_assert_int_gt(len, 0);
    largest_message(GLBP_RELAY, &sent);
    sent.relayed = relayed;
    sent.relayed_len = (size_t)len;
    len = glbp_relay_pack(&sent, buf, GLBP_PAYLOAD_MAX - 192);
    ck_assert_int_gt(len, 0);
    assert_reason(packet_read(buf, (size_t)len, &msg), GLBP_ACCEPTED, "relay");
    ck_assert_uint_eq(msg.relayed_len, sent.relayed_len);
    memcpy(relayed, msg.relayed, msg.relayed_len);
    assert_reason(packet_read(relayed, sent.relayed_len, &msg), GLBP_ACCEPTED, "hello");
    ck_assert(reports_equal(&msg.report, &hello.report));
}
END_TEST

START_TEST(packing_never_overflows_the_buffer)
{
    static struct glbp_message sent;
    uint64_t state = 6;
    for (int round = 0; round < 50; round++) {
        random_message(&state, kinds[round % 3], &sent);
        int len = pack(&sent, buf, sizeof(buf));
        require(len > 0);
        for (size_t cap = 0; cap < (size_t)len; cap++) {
            uint8_t *exact = malloc(cap + 1);
            require(exact != NULL);
            exact[cap] = 0x5a;
            require(pack(&sent, exact, cap) == GLBP_E_SPACE);
            require(exact[cap] == 0x5a);
            free(exact);
        }
        require(pack(&sent, buf, (size_t)len) == len);
    }
}
END_TEST

START_TEST(every_truncated_payload_is_rejected)
{
    static struct glbp_message sent;
    uint64_t state = 7;
    for (int round = 0; round < 60; round++) {
        random_message(&state, kinds[round % 3], &sent);
        int len = pack(&sent, buf, sizeof(buf));
        require(len > 0);
        for (size_t part = 0; part < (size_t)len && part <= GLBP_PAYLOAD_MAX; part++)
            require(packet_read(buf, part, &msg) != GLBP_ACCEPTED);
    }
}
END_TEST

/* AddressSanitizer must report nothing, and whatever is accepted must encode again. */
START_TEST(corrupted_payloads_are_handled_safely)
{
    static struct glbp_message sent;
    static uint8_t again[4 * GLBP_DATAGRAM_MAX];
    uint64_t state = 8;
    unsigned taken = 0, refused = 0;
    for (int round = 0; round < 40000; round++) {
        if (round % 20 == 0)
            random_message(&state, kinds[round / 20 % 3], &sent);
        int len = pack(&sent, buf, GLBP_PAYLOAD_MAX);
        if (len < 0)
            continue;
        for (uint64_t damage = 1 + random_below(&state, 3); damage > 0; damage--)
            buf[random_below(&state, (uint64_t)len)] = (uint8_t)random_below(&state, 256);
        if (packet_read(buf, (size_t)len, &msg) != GLBP_ACCEPTED) {
            refused++;
            continue;
        }
        taken++;
        if (msg.kind != GLBP_SLICE)
            require(pack(&msg, again, sizeof(again)) > 0);
    }
    ck_assert_uint_gt(taken, 1000);
    ck_assert_uint_gt(refused, 1000);
}
END_TEST

Suite *message_suite(void)
{
    Suite *suite = suite_create("message");
    TCase *tcase = tcase_create("message");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_hello_is_read);
    tcase_add_test(tcase, a_hellos_lists_claim_and_echo_are_read);
    tcase_add_test(tcase, a_url_has_visible_bytes_only);
    tcase_add_test(tcase, a_goodbye_is_read);
    tcase_add_test(tcase, a_relay_is_read);
    tcase_add_test(tcase, absent_fields_are_zero);
    tcase_add_test(tcase, a_stamp_with_term_zero_is_normalised);
    tcase_add_test(tcase, a_datagram_full_of_the_shortest_items_fits);
    tcase_add_test(tcase, peek_reads_kind_and_group_only);
    tcase_add_test(tcase, random_messages_survive_a_round_trip);
    tcase_add_test(tcase, the_maximum_item_sizes_are_exact);
    tcase_add_test(tcase, a_payload_holds_the_largest_hello);
    tcase_add_test(tcase, a_relay_holds_the_largest_hello);
    tcase_add_test(tcase, packing_never_overflows_the_buffer);
    tcase_add_test(tcase, every_truncated_payload_is_rejected);
    tcase_add_test(tcase, corrupted_payloads_are_handled_safely);
    suite_add_tcase(suite, tcase);
    return suite;
}
