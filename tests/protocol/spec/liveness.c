/* Failure detection (rules L1 to L7). */
#include <string.h>

#include "fixture.h"

START_TEST(l1_hellos_are_sent_every_hello_ms_with_jitter)
{
    uint64_t least_ms = HELLO, most_ms = 0;
    wait_ms(5 * HELLO);
    wait_hello();
    for (int i = 0; i < 100; i++) {
        uint64_t begin_ms = fixture.now.mono_ms;
        wait_hello();
        uint64_t gap_ms = fixture.now.mono_ms - begin_ms;
        least_ms = gap_ms < least_ms ? gap_ms : least_ms;
        most_ms = gap_ms > most_ms ? gap_ms : most_ms;
    }
    ck_assert_uint_ge(least_ms, HELLO * 9 / 10);
    ck_assert_uint_lt(least_ms, HELLO * 19 / 20);
    ck_assert_uint_gt(most_ms, HELLO * 21 / 20);
    ck_assert_uint_le(most_ms, HELLO * 11 / 10);
}
END_TEST

START_TEST(l1_changes_are_sent_at_once_but_at_least_10_ms_apart)
{
    wait_ms(5 * HELLO);
    wait_hello();
    wait_ms(20);
    reset_counters();
    set_health(50, 0);
    wait_ms(0);
    ck_assert_uint_eq(fixture.hellos, 1);
    ck_assert_uint_eq(fixture.hello.report.weight, 50);
    for (uint32_t i = 0; i < 20; i++)
        set_health(i, 0);
    wait_ms(9);
    ck_assert_uint_eq(fixture.hellos, 1);
    wait_ms(1);
    ck_assert_uint_eq(fixture.hellos, 2);
    ck_assert_uint_eq(fixture.hello.report.weight, 81);
}
END_TEST

START_TEST(l1_a_hello_waits_until_pending_datagrams_are_read)
{
    wait_ms(50);
    reset_counters();
    a.msg.ask[0] = glbp_node_id("m", 100);
    a.msg.ask_n = 1;
    (void)send_hello(&a);
    (void)send_hello(&b);
    ck_assert_uint_eq(fixture.hellos, 0); /* more datagrams may be pending */
    wait_ms(0);
    ck_assert_uint_eq(fixture.hellos, 1);
    ck_assert(lists(&a) && lists(&b));
}
END_TEST

START_TEST(l2_any_fresh_datagram_proves_its_sender_alive)
{
    struct glbp_table table = table_of("z", WALL, 1, 1);
    (void)send_hello(&a);
    wait_ms(HOLD - 1);
    send_table(&a, &table); /* not from a leader, so it is not applied */
    wait_ms(HOLD - 1);
    ck_assert(is_alive("a"));
    wait_ms(1);
    ck_assert(!is_alive("a"));
}
END_TEST

START_TEST(l2_indirect_proof_dates_from_when_the_member_was_heard)
{
    (void)send_hello(&a);
    (void)send_hello(&b);
    wait_ms(HOLD - 100);
    b.msg.seq += 5; /* datagrams that m missed */
    hears(&a, &b, 300);
    (void)send_hello(&a);
    wait_ms(HOLD - 301);
    ck_assert(is_alive("b"));
    wait_ms(1);
    ck_assert(!is_alive("b"));
}
END_TEST

START_TEST(l2_an_already_known_seq_is_no_proof_of_life)
{
    (void)send_hello(&a);
    (void)send_hello(&b);
    wait_ms(HOLD - 100);
    hears(&a, &b, 0); /* a seq that m already has */
    (void)send_hello(&a);
    wait_ms(100);
    ck_assert(!is_alive("b"));
}
END_TEST

START_TEST(l3_a_silent_member_is_queried_six_times)
{
    uint64_t first_ms = 0;
    size_t asked = 0;
    (void)send_hello(&a);
    for (uint64_t ms = 1; ms < 3 * HOLD; ms++) {
        size_t before = fixture.hellos;
        if (ms % HELLO == 0) { /* b hears peer a, which keeps it alive */
            a.msg.seq++;
            hears(&b, &a, 0);
            (void)send_hello(&b);
        }
        wait_ms(1);
        if (fixture.hellos == before || !queries(&a))
            continue;
        first_ms = first_ms == 0 ? ms : first_ms;
        asked++;
    }
    ck_assert_uint_ge(first_ms, HOLD / 3);
    ck_assert_uint_le(first_ms, HOLD / 3 + HOLD / 18 + 10);
    ck_assert_uint_eq(asked, 6);
}
END_TEST

/* Groups with different seeds query the same silent member at different times. */
START_TEST(l3_nodes_stagger_their_queries)
{
    uint64_t first_ms = 0;
    bool differ = false;
    for (uint64_t seed = 1; seed < 9; seed++) {
        fixture.identity.random = seed;
        restart();
        (void)send_hello(&a);
        uint64_t begin_ms = fixture.now.mono_ms;
        do
            wait_hello();
        while (!queries(&a));
        uint64_t asked_ms = fixture.now.mono_ms - begin_ms;
        differ = differ || (first_ms != 0 && asked_ms != first_ms);
        first_ms = asked_ms;
    }
    ck_assert(differ);
}
END_TEST

START_TEST(l3_a_query_gets_an_immediate_response)
{
    wait_ms(5 * HELLO);
    wait_hello();
    wait_ms(20);
    reset_counters();
    a.msg.ask[0] = glbp_node_id("m", 100);
    a.msg.ask_n = 1;
    (void)send_hello(&a);
    wait_ms(0);
    ck_assert_uint_eq(fixture.hellos, 1);
}
END_TEST

START_TEST(l4_a_member_is_lost_after_its_own_hold)
{
    a.msg.report.hold_ms = 3 * HOLD;
    (void)send_hello(&a);
    wait_ms(3 * HOLD - 1);
    ck_assert(is_alive("a"));
    wait_ms(1);
    ck_assert(!is_alive("a"));
    ck_assert_uint_eq(fixture.seen[GLBP_EV_MEMBER_LOST], 1);
    ck_assert_uint_eq(fixture.last[GLBP_EV_MEMBER_LOST].silent_ms, 3 * HOLD);
}
END_TEST

START_TEST(l4_early_ticks_declare_no_member_lost)
{
    stand_by(&a);
    (void)send_hello(&a);
    for (int ms = 1; ms < HOLD; ms++) {
        struct glbp_input in = {.kind = GLBP_IN_TICK};
        fixture.now.mono_ms++;
        in.now = fixture.now;
        ck_assert_int_eq(glbp_group_step(fixture.group, &in, &fixture.out), 0);
    }
    ck_assert(is_alive("a"));
    ck_assert_int_eq(state(), GLBP_STANDBY);
    wait_ms(1);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(l5_a_node_that_enters_listen_solicits_hellos)
{
    size_t solicits = 0;
    restart();
    for (int ms = 0; ms < HOLD; ms++) {
        size_t before = ms == 0 ? 0 : fixture.hellos;
        wait_ms(1);
        solicits +=
            fixture.hellos != before && glbp_has_flag(&fixture.hello.report, GLBP_FLAG_SOLICIT);
    }
    ck_assert_uint_eq(solicits, 3);
}
END_TEST

/* The longest that m takes to respond to a solicitation, with 30 other members. */
static uint64_t slowest_response_ms(void)
{
    uint64_t most_ms = 0;
    for (uint8_t i = 0; i < 30; i++) {
        struct peer peer =
            peer_of((char[]){'n', (char)('a' + i % 26), (char)('a' + i / 26), 0}, 40);
        (void)send_hello(&peer);
    }
    c.msg.report.flags |= GLBP_FLAG_SOLICIT;
    for (int i = 0; i < 10; i++) {
        wait_hello();
        wait_ms(20);
        (void)send_hello(&c);
        uint64_t begin_ms = fixture.now.mono_ms;
        wait_hello();
        if (fixture.now.mono_ms - begin_ms > most_ms)
            most_ms = fixture.now.mono_ms - begin_ms;
    }
    return most_ms;
}

START_TEST(l5_only_leader_and_standby_respond_at_once)
{
    fixture.config.max_members = 40;
    restart();
    a.msg.report.hold_ms = 4 * HOLD; /* outlasts the test */
    if (_i == 0)
        wait_ms(5 * HELLO);
    else if (_i == 1)
        stand_by(&a);
    else
        leads(&a, WALL, 1);
    (void)send_hello(&a);
    uint64_t most_ms = slowest_response_ms();
    ck_assert_int_eq(state(), _i == 0 ? GLBP_ACTIVE : _i == 1 ? GLBP_STANDBY : GLBP_LISTEN);
    if (_i < 2)
        ck_assert_uint_le(most_ms, 10);
    else
        ck_assert_uint_gt(most_ms, 20);
    ck_assert_uint_le(most_ms, HELLO / 4);
}
END_TEST

static void stall(uint64_t ms)
{
    fixture.now.mono_ms += ms;
    fixture.now.wall_ms += ms;
}

START_TEST(l6_a_stalled_node_returns_to_listen)
{
    lead_with(&a);
    (void)send_hello(&a);
    stall(HOLD);
    (void)send_hello(&a);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    wait_ms(0);
    stall(HOLD + 1);
    (void)send_hello(&a); /* the first datagram of the backlog */
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_STALL], 1);
    wait_ms(0);
    ck_assert(!fixture.hello.follows.present);
}
END_TEST

START_TEST(l6_members_get_two_hello_intervals_after_a_stall)
{
    (void)send_hello(&a);
    (void)send_hello(&b);
    stall(10 * HOLD);
    (void)send_hello(&a); /* could have been sent at any time during the stall */
    (void)send_hello(&b);
    wait_ms(HELLO);
    ck_assert(is_alive("a") && is_alive("b"));
    (void)send_hello(&b);
    wait_ms(HELLO - 1);
    ck_assert(is_alive("a"));
    wait_ms(1);
    ck_assert(!is_alive("a") && is_alive("b"));
}
END_TEST

START_TEST(l6_the_grace_after_a_stall_uses_each_members_hello_ms)
{
    b.msg.report.hello_ms = 4 * HELLO;
    b.msg.report.hold_ms = 4 * HOLD;
    (void)send_hello(&a);
    (void)send_hello(&b);
    stall(10 * HOLD);
    (void)send_hello(&a);
    wait_ms(8 * HELLO - 1);
    ck_assert(!is_alive("a") && is_alive("b"));
    wait_ms(1);
    ck_assert(!is_alive("b"));
}
END_TEST

static bool is_neighbour(const char *node)
{
    struct glbp_member_view view;
    return view_of(node, &view) && view.hears_us;
}

START_TEST(l7_neighbours_hear_each_other)
{
    (void)send_hello(&a);
    ck_assert(is_neighbour("a"));
    a.hears_m = false;
    wait_with(HOLD + HELLO, &a);
    ck_assert(is_neighbour("a")); /* its list might span several hellos */
    wait_with(3 * HELLO, &a);
    ck_assert(!is_neighbour("a"));
    a.hears_m = true;
    (void)send_hello(&a);
    ck_assert(is_neighbour("a"));
    for (int i = 0; i < 5; i++) { /* only b still hears peer a */
        a.msg.seq++;
        hears(&b, &a, 0);
        wait_with(HELLO, &b);
    }
    ck_assert(is_alive("a"));
    ck_assert(!is_neighbour("a"));
}
END_TEST

START_TEST(l7_a_long_heard_list_spans_several_hellos)
{
    static struct peer peers[90];
    bool listed[90] = {false};
    fixture.config.max_members = 100;
    restart();
    wait_ms(5 * HELLO);
    for (uint8_t i = 0; i < 90; i++) {
        peers[i] = peer_of((char[]){(char)('a' + i / 26), (char)('a' + i % 26), '\0'}, i + 100);
        (void)send_hello(&peers[i]);
    }
    for (int round = 0; round < 3; round++) {
        wait_hello();
        ck_assert_uint_lt(fixture.hello.heard_n, 90);
        for (size_t i = 0; i < 90; i++)
            listed[i] = listed[i] || lists(&peers[i]);
    }
    for (size_t i = 0; i < 90; i++)
        ck_assert_msg(listed[i], "%s is not listed in three hellos", peers[i].msg.node);
    (void)send_hello(&peers[0]);
    peers[0].hears_m = false;
    wait_with(HOLD + 3 * HELLO, &peers[0]);
    ck_assert(is_neighbour("aa")); /* with 91 members, a list may take four hellos */
    wait_with(4 * HELLO, &peers[0]);
    ck_assert(!is_neighbour("aa"));
}
END_TEST

static void fill(char *text, size_t size)
{
    size_t len = strlen(text);
    memset(text + len, 'x', size - 1 - len);
    text[size - 1] = '\0';
}

/* Starts over with 39 members, and a hold of three hellos. */
static void join_a_large_group(void)
{
    fixture.config.max_members = 100;
    fixture.config.hold_ms = a.msg.report.hold_ms = 3 * HELLO;
    restart();
    wait_ms(5 * HELLO);
    for (uint8_t i = 0; i < 37; i++) {
        struct peer peer =
            peer_of((char[]){(char)('b' + i / 26), (char)('a' + i % 26), '\0'}, i + 100);
        (void)send_hello(&peer);
    }
}

START_TEST(l7_long_names_and_urls_leave_less_room_for_the_heard_list)
{
    join_a_large_group();
    struct glbp_report *report = &a.msg.report;
    strcpy(report->url, "http://a/");
    strcpy(report->agent_url, "http://a/");
    fill(a.msg.node, sizeof(a.msg.node));
    fill(report->url, sizeof(report->url));
    fill(report->agent_url, sizeof(report->agent_url));
    fill(report->labels, sizeof(report->labels));
    leads(&a, 1, 1); /* so its hello has the name twice */
    for (int i = 1; i <= 40; i++) {
        a.hears_m = i % 8 == 0;
        wait_with(HELLO, &a);
    }
    ck_assert_uint_eq(fixture.seen[GLBP_EV_ONEWAY], 0);
    a.hears_m = false;
    wait_with(11 * HELLO, &a);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_ONEWAY], 1);
}
END_TEST

START_TEST(l6_the_sleep_between_hellos_is_no_stall)
{
    wait_ms(100 * HELLO);
    ck_assert_uint_eq(status().stall_ms_max, 0);
}
END_TEST

START_TEST(l6_a_pause_below_the_hold_counts_for_the_longest_stall)
{
    for (int pause = 0; pause < 2; pause++) {
        wait_hello();
        fixture.now.mono_ms += 2 * HELLO + 1;
        wait_ms(0);
        ck_assert_uint_eq(status().stall_ms_max, 2 * HELLO + 1);
    }
    ck_assert_uint_eq(status().stalls, 0);
}
END_TEST

TCase *liveness_case(void)
{
    TCase *tcase = spec_case("liveness");
    tcase_add_test(tcase, l1_hellos_are_sent_every_hello_ms_with_jitter);
    tcase_add_test(tcase, l1_changes_are_sent_at_once_but_at_least_10_ms_apart);
    tcase_add_test(tcase, l1_a_hello_waits_until_pending_datagrams_are_read);
    tcase_add_test(tcase, l2_any_fresh_datagram_proves_its_sender_alive);
    tcase_add_test(tcase, l2_indirect_proof_dates_from_when_the_member_was_heard);
    tcase_add_test(tcase, l2_an_already_known_seq_is_no_proof_of_life);
    tcase_add_test(tcase, l3_a_silent_member_is_queried_six_times);
    tcase_add_test(tcase, l3_nodes_stagger_their_queries);
    tcase_add_test(tcase, l3_a_query_gets_an_immediate_response);
    tcase_add_test(tcase, l4_a_member_is_lost_after_its_own_hold);
    tcase_add_test(tcase, l4_early_ticks_declare_no_member_lost);
    tcase_add_test(tcase, l5_a_node_that_enters_listen_solicits_hellos);
    tcase_add_loop_test(tcase, l5_only_leader_and_standby_respond_at_once, 0, 3);
    tcase_add_test(tcase, l6_a_stalled_node_returns_to_listen);
    tcase_add_test(tcase, l6_members_get_two_hello_intervals_after_a_stall);
    tcase_add_test(tcase, l6_the_grace_after_a_stall_uses_each_members_hello_ms);
    tcase_add_test(tcase, l7_neighbours_hear_each_other);
    tcase_add_test(tcase, l7_a_long_heard_list_spans_several_hellos);
    tcase_add_test(tcase, l7_long_names_and_urls_leave_less_room_for_the_heard_list);
    tcase_add_test(tcase, l6_the_sleep_between_hellos_is_no_stall);
    tcase_add_test(tcase, l6_a_pause_below_the_hold_counts_for_the_longest_stall);
    return tcase;
}
