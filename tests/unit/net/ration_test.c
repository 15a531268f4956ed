/* Datagrams for silent peers leave room in the send buffer: the rule, and each way of sending. */
#include <stdio.h>

#include "agent/net/inside.h"
#include "agent/net/ration.h"
#include "tests/support/skip.h"
#include "tests/unit/net/wire.h"

#define HOLD_MS 1000

START_TEST(a_destination_is_silent_until_it_is_heard_and_after_a_hold_time)
{
    struct glbp_destination to = {.heard_ms = 0};
    ck_assert(glbp_ration_is_silent(&to, HOLD_MS, 1)); /* even just after the host's boot */
    to.heard_ms = 5000;
    ck_assert(!glbp_ration_is_silent(&to, HOLD_MS, 5000));
    ck_assert(!glbp_ration_is_silent(&to, HOLD_MS, 5999));
    ck_assert(glbp_ration_is_silent(&to, HOLD_MS, 6000));
}
END_TEST

static const size_t sizes[] = {32768, 425984, 16777216};

static bool allows(size_t size, size_t used, uint64_t sent_ms)
{
    const struct glbp_destination to = {.sent_ms = sent_ms};
    return glbp_ration_allows(&to, (struct glbp_send_buffer){.size = size, .used = used}, HOLD_MS,
                              6000);
}

START_TEST(the_ration_shrinks_as_a_buffer_of_any_size_fills)
{
    size_t size = sizes[_i];
    ck_assert(allows(size, 0, 6000));
    ck_assert(allows(size, size / 2 - 1, 6000));

    ck_assert(!allows(size, size / 2, 5001));
    ck_assert(allows(size, size / 2, 5000));
    ck_assert(allows(size, size / 4 * 3 - 1, 5000));
    ck_assert(allows(size, size / 4 * 3 - 1, 0));

    ck_assert(!allows(size, size / 4 * 3, 5000));
    ck_assert(!allows(size, size + 1, 0));
}
END_TEST

START_TEST(a_buffer_that_cannot_be_measured_limits_nothing)
{
    ck_assert(allows(0, 0, 6000));
}
END_TEST

/* ---- The kernel's buffer, on a link where nobody responds (root only). ---- */

#define DEAD_N 400U
#define ROUNDS 100U

static const uint8_t datagram[GLBP_DATAGRAM_MAX];
static struct glbp_addr dead[DEAD_N];

static void start(bool v6, size_t members_n, uint32_t hold_ms)
{
    for (size_t i = 0; i < DEAD_N; i++) {
        char text[GLBP_ADDR_TEXT_SIZE];
        if (v6)
            snprintf(text, sizeof(text), "fe80::1:%zx", i);
        else
            snprintf(text, sizeof(text), "10.9.%zu.%zu", 1 + i / 250, 1 + i % 250);
        dead[i] = net_addr(text, net_port());
    }
    wire_ip(v6 ? "addr add fe80::1/64 dev d0" : "addr add 10.9.0.1/16 dev d0");
    wire_up("d0");
    node_init(node, v6 ? "::" : "10.9.0.1");
    node_peer(node, v6 ? "fe80::2%d0" : "10.9.0.2");
    node->group.core.hold_ms = hold_ms;
    node_start(node);
    fixture_until(5000, node->link == GLBP_LINK_UP);
    glbp_net_learn(node->net, dead, members_n);
}

/* Sends to all, to one destination, and to an address outside the set, as a seek does; by IPv4
 * and by IPv6. */
START_TEST(no_way_of_sending_fills_the_buffer)
{
    enum { TO_ALL, TO_MEMBER, TO_UNLISTED, WAYS } way = _i % WAYS;
    size_t n = DEAD_N / 2;
    start(_i >= WAYS, n, 600000); /* no second ration is due, however slowly this runs */
    for (size_t round = 0; round < ROUNDS; round++) {
        if (way == TO_ALL)
            glbp_net_send_all(node->net, datagram, sizeof(datagram));
        for (size_t i = 0; way != TO_ALL && i < n; i++)
            glbp_net_send(node->net, &dead[way == TO_MEMBER ? i : n + i], datagram,
                          sizeof(datagram));
    }
    struct glbp_net_counters counters;
    glbp_net_counters(node->net, &counters);
    ck_assert_uint_gt(counters.sent, 0);
    ck_assert_uint_lt(counters.sent, ROUNDS * n);
    ck_assert_uint_eq(counters.send_errors, 0);
    fixture_run(300);
    ck_assert_int_eq(node->link, GLBP_LINK_UP); /* to withhold everything is no failure */
}
END_TEST

/* Without turns, the first destinations would fill the buffer again each time that it empties. */
START_TEST(more_silent_peers_than_the_buffer_holds_take_turns)
{
    start(false, DEAD_N, 0); /* ARP takes longer than a hold time, so all are due in each round */
    for (int round = 0; round < 20; round++) {
        glbp_net_send_all(node->net, datagram, sizeof(datagram));
        wire_ip("neigh flush dev d0"); /* as when ARP fails */
    }
    for (size_t i = 0; i < DEAD_N; i++)
        ck_assert_uint_ne(glbp_unicast_find(&node->net->unicast, &dead[i])->sent_ms, 0);
    struct glbp_net_counters counters;
    glbp_net_counters(node->net, &counters);
    ck_assert_uint_eq(counters.send_errors, 0);
}
END_TEST

Suite *net_ration_suite(void)
{
    Suite *suite = suite_create("net ration");
    TCase *rule = tcase_create("rule");
    tcase_add_test(rule, a_destination_is_silent_until_it_is_heard_and_after_a_hold_time);
    tcase_add_loop_test(rule, the_ration_shrinks_as_a_buffer_of_any_size_fills, 0,
                        sizeof(sizes) / sizeof(sizes[0]));
    tcase_add_test(rule, a_buffer_that_cannot_be_measured_limits_nothing);
    suite_add_tcase(suite, rule);

    TCase *kernel = tcase_create("kernel");
    tcase_add_checked_fixture(kernel, wire_open, wire_close);
    tcase_set_timeout(kernel, 60);
    add_namespace_loop_test(kernel, no_way_of_sending_fills_the_buffer, 0, 6);
    add_namespace_test(kernel, more_silent_peers_than_the_buffer_holds_take_turns);
    suite_add_tcase(suite, kernel);
    return suite;
}
