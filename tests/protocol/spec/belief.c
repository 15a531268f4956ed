/* Replay protection, duplicate names and implausible values (rules T1 to T9). */
#include <string.h>

#include "rig.h"

/* Delivers a hello with the given seq, without advancing the peer's own. */
static enum glbp_reject say_as(struct peer *peer, uint64_t seq)
{
    uint64_t next = peer->msg.seq;
    peer->msg.seq = seq;
    enum glbp_reject reason = say(peer);
    peer->msg.seq = next;
    return reason;
}

START_TEST(t1_a_datagram_counts_once)
{
    a.msg.seq = 100;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    ck_assert_int_eq(say_as(&a, 100), GLBP_REJECT_REPLAY);
    ck_assert_int_eq(say_as(&a, 90), GLBP_ACCEPTED); /* reordered */
    ck_assert_int_eq(say_as(&a, 90), GLBP_REJECT_REPLAY);
    ck_assert_int_eq(say_as(&a, 37), GLBP_ACCEPTED); /* 63 before the latest */
    ck_assert_int_eq(say_as(&a, 36), GLBP_REJECT_REPLAY);
    ck_assert_uint_eq(glbp_group_rejected(rig.group, GLBP_REJECT_REPLAY), 3);
    ck_assert_int_eq(say_as(&a, 102), GLBP_ACCEPTED);
    ck_assert_int_eq(say_as(&a, 101), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t1_a_hello_that_was_overtaken_says_nothing)
{
    a.msg.seq = 100;
    (void)say(&a);
    wait_ms(HOLD / 2);
    a.msg.report.priority = 200;
    ck_assert_int_eq(say_as(&a, 99), GLBP_ACCEPTED);
    struct glbp_member_view view;
    ck_assert(view_of("a", &view));
    ck_assert_uint_eq(view.report.priority, 100);
    ck_assert_uint_eq(view.age_ms, HOLD / 2); /* nor is it proof of life */
}
END_TEST

START_TEST(t1_clocks_and_seqs_go_beyond_32_bits)
{
    rig.now.mono_ms = (UINT64_C(1) << 32) - 2000;
    restart();
    a.msg.seq = (UINT64_C(1) << 32) - 10;
    stand_by(&a);
    wait_with(20 * HELLO, &a);
    ck_assert_uint_gt(rig.now.mono_ms, UINT64_C(1) << 32);
    ck_assert_uint_gt(a.msg.seq, UINT64_C(1) << 32);
    ck_assert_uint_eq(rig.seen[GLBP_EV_MEMBER_LOST], 0);
    ck_assert_uint_ge(rig.hellos, 18);
    ck_assert_uint_le(rig.hellos, 23);
}
END_TEST

START_TEST(t2_a_goodbye_is_the_last_word)
{
    (void)say(&a);
    ck_assert_int_eq(say_goodbye(&a), GLBP_ACCEPTED);
    ck_assert(!is_alive("a"));
    ck_assert_int_eq(say(&a), GLBP_REJECT_RESIGNED);
    ck_assert(!is_alive("a"));
    a.msg.incarnation++;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    ck_assert(is_alive("a"));
}
END_TEST

START_TEST(t3_a_signed_stranger_is_believed_once_it_is_proved)
{
    rig.is_signed = true;
    a.hears_m = false;
    a.msg.report.flags |= GLBP_FLAG_SOLICIT;
    wait_ms(HOLD);
    forget();
    ck_assert_int_eq(say(&a), GLBP_REJECT_UNPROVEN);
    ck_assert(!is_alive("a"));
    wait_ms(10);
    ck_assert_uint_ge(rig.hellos, 1); /* the peer needs a recent seq to prove itself */
    ck_assert(doubts(&a) && !lists(&a));
    a.doubts_m = _i == 0;
    a.hears_m = _i == 1;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    a.doubts_m = a.hears_m = false;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    wait_ms(HOLD);
    ck_assert_int_eq(say(&a), GLBP_REJECT_UNPROVEN); /* a lost member must prove itself again */
}
END_TEST

START_TEST(t3_only_a_seq_of_the_last_two_holds_proves)
{
    rig.is_signed = true;
    a.hears_m = false;
    a.msg.heard[0] = (struct glbp_seen){glbp_node_id("m", 100), rig.hello.seq, 0};
    a.msg.heard_n = 1;
    wait_ms(2 * HOLD + HOLD / 4);
    ck_assert_int_eq(say(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].seq = rig.hello.seq + 1000; /* not sent yet */
    ck_assert_int_eq(say(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].seq = rig.hello.seq;
    a.msg.heard[0].id = glbp_node_id("m", 99); /* an earlier incarnation of m */
    ck_assert_int_eq(say(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].id = glbp_node_id("m", 100);
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t3_a_believed_member_vouches)
{
    rig.is_signed = true;
    b.hears_m = false;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    ck_assert_int_eq(say(&b), GLBP_REJECT_UNPROVEN);
    b.msg.seq += 5;
    hears(&a, &b, 0);
    b.msg.seq -= 5;
    (void)say(&a);
    /* Older than the seq that peer a vouched for. */
    ck_assert_int_eq(say(&b), GLBP_REJECT_UNPROVEN);
    b.msg.seq += 5;
    ck_assert_int_eq(say(&b), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t4_unsigned_from_an_unknown_address_is_refused)
{
    rig.is_foreign = true;
    ck_assert_int_eq(say(&a), GLBP_REJECT_SOURCE);
    rig.is_foreign = false;
    a = peer_of("a", 99); /* the fixture delivers every datagram from 10.0.0.99 */
    lead_with(&a);
    rig.is_foreign = true;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t5_the_memory_of_seqs_outlives_the_member)
{
    (void)say(&a);
    a.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)say_goodbye(&a);
    wait_with(3 * HOLD, &b);
    struct glbp_member_view view;
    ck_assert(!view_of("a", &view));
    ck_assert_int_eq(say_as(&a, 1), GLBP_REJECT_RESIGNED);
    a.msg.incarnation = 49;
    ck_assert_int_eq(say(&a), GLBP_REJECT_OLD_INCARNATION);
}
END_TEST

START_TEST(t5_forgotten_names_raise_the_floor)
{
    struct peer first = peer_of("xaa", 1);
    for (unsigned i = 0; i < 34; i++) { /* two more than the 4 x max_members that fit */
        struct peer peer = peer_of((char[]){'x', (char)('a' + i / 26), (char)('a' + i % 26), 0}, 1);
        peer.msg.incarnation = 1000 + i;
        ck_assert_int_eq(say(&peer), GLBP_ACCEPTED);
        (void)say_goodbye(&peer);
        wait_ms(10);
    }
    first.msg.incarnation = 1001;
    ck_assert_int_eq(say(&first), GLBP_REJECT_FORGOTTEN);
    first.msg.incarnation = 1002;
    ck_assert_int_eq(say(&first), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t6_a_refused_sender_is_told_the_incarnation_known)
{
    (void)say(&a);
    wait_ms(2 * HELLO);
    a.msg.incarnation = 40;
    ck_assert_int_eq(say(&a), GLBP_REJECT_OLD_INCARNATION);
    wait_ms(10);
    ck_assert(rig.hello.echo.present);
    ck_assert_str_eq(rig.hello.echo.node, "a");
    ck_assert_uint_eq(rig.hello.echo.refused, 40);
    ck_assert_uint_eq(rig.hello.echo.held, 50);
    forget();
    for (int i = 0; i < 50; i++)
        (void)say(&a);
    wait_ms(100);
    ck_assert_uint_le(rig.hellos, 1); /* replays must not trigger more hellos */
}
END_TEST

START_TEST(t6_a_node_goes_on_above_the_incarnation_known)
{
    a.msg.echo = (struct glbp_echo){.present = true, .node = "m", .refused = 99, .held = WALL + 9};
    (void)say(&a);
    ck_assert_uint_eq(status().incarnation, 100);
    a.msg.echo.refused = 100;
    (void)say(&a);
    ck_assert_uint_gt(status().incarnation, WALL + 9);
    wait_ms(10);
    ck_assert_uint_eq(rig.hello.incarnation, status().incarnation);
}
END_TEST

START_TEST(t7_the_younger_of_two_with_one_name_takes_no_part)
{
    struct peer other = peer_of("m", 7);
    other.msg.incarnation = _i == 0 ? 90 : 110;
    other.hears_m = false;
    (void)say(&other);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_LISTEN); /* a single hello may just be delayed */
    wait_with(3 * HELLO, &other);
    ck_assert_int_eq(state() == GLBP_INITIAL, _i == 0);
    ck_assert_uint_eq(rig.seen[GLBP_EV_DUPLICATE], _i == 0);
    forget();
    wait_with(2 * HELLO, &other);
    ck_assert_int_eq(rig.hellos == 0, _i == 0);
    wait_ms(HOLD - HELLO);
    ck_assert_int_ne(state(), GLBP_INITIAL);
}
END_TEST

START_TEST(t7_a_name_moves_when_its_first_owner_is_silent)
{
    struct peer other = peer_of("a", 2);
    other.msg.incarnation = 60;
    (void)say(&a);
    ck_assert_int_eq(say(&other), GLBP_REJECT_DUPLICATE_NAME);
    if (_i == 0)
        wait_ms(HOLD);
    else
        (void)say_goodbye(&a);
    ck_assert_int_eq(say(&other), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t8_own_datagrams_that_come_back_are_ignored)
{
    struct peer own = peer_of("m", 20);
    own.msg.incarnation = 100;
    own.msg.seq = rig.hello.seq;
    ck_assert_int_eq(say(&own), GLBP_REJECT_OWN);
    ck_assert_uint_eq(status().incarnation, 100);
    ck_assert_uint_eq(status().members_n, 0);
}
END_TEST

START_TEST(t8_a_seq_that_was_never_sent_makes_a_new_incarnation)
{
    struct peer other = peer_of("m", 7); /* cloned from the same disk image */
    if (_i == 0) {
        other.msg.incarnation = 100;
        other.msg.seq = rig.hello.seq + 50;
        (void)say(&other);
    } else {
        a.hears_m = false;
        a.msg.heard[0] = (struct glbp_seen){glbp_node_id("m", 100), rig.hello.seq + 50, 0};
        a.msg.heard_n = 1;
        (void)say(&a);
    }
    ck_assert_uint_gt(status().incarnation, 100);
}
END_TEST

START_TEST(t9_a_number_100_years_ahead_is_refused)
{
    const uint64_t most = WALL + GLBP_AHEAD_MAX_MS;
    uint64_t *ahead[] = {&a.msg.incarnation, &a.msg.report.term, &a.msg.report.stamp.term};
    (void)strcpy(a.msg.report.stamp.avg, "a");
    *ahead[_i] = most + 1000;
    ck_assert_int_eq(say(&a), GLBP_REJECT_FUTURE);
    ck_assert_uint_lt(status().term, WALL);
    *ahead[_i] = most - 1000;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t9_a_kept_term_100_years_ahead_counts_as_none)
{
    rig.identity.term = WALL + GLBP_AHEAD_MAX_MS + 1;
    restart();
    ck_assert_uint_eq(status().term, 0);
    rig.identity.term = WALL;
    struct glbp_table table = table_of("a", WALL + GLBP_AHEAD_MAX_MS + 1, 1, 1);
    rig.identity.table = &table;
    restart();
    ck_assert_uint_eq(status().term, WALL);
    ck_assert_uint_eq(held()->stamp.term, 0);
}
END_TEST

START_TEST(t9_a_long_hold_counts_four_times_the_own_at_most)
{
    a.msg.report.hello_ms = 60000;
    a.msg.report.hold_ms = 600000;
    (void)say(&a);
    wait_ms(4 * HOLD);
    ck_assert(!is_alive("a"));
}
END_TEST

START_TEST(t9_a_long_hold_of_a_namesake_neither)
{
    struct peer other = peer_of("m", 7);
    other.msg.report.hold_ms = 600000;
    (void)say(&other);
    (void)say(&other);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_INITIAL);
    wait_ms(4 * HOLD);
    ck_assert_int_ne(state(), GLBP_INITIAL);
}
END_TEST

START_TEST(t9_other_timers_are_told)
{
    a.msg.report.hold_ms = 2 * HOLD;
    (void)say(&a);
    (void)say(&a);
    ck_assert_uint_eq(rig.seen[GLBP_EV_CONFIG_DIFFERS], 1);
    ck_assert_int_eq(rig.last[GLBP_EV_CONFIG_DIFFERS].reason, GLBP_WHY_TIMERS);
}
END_TEST

START_TEST(t9_a_kept_incarnation_of_the_future_is_refused)
{
    rig.identity.incarnation = WALL + 2 * GLBP_AHEAD_MAX_MS;
    restart();
    ck_assert_uint_le(status().incarnation, WALL + GLBP_AHEAD_MAX_MS);
}
END_TEST

TCase *belief_case(void)
{
    TCase *tcase = spec_case("belief");
    tcase_add_test(tcase, t1_a_datagram_counts_once);
    tcase_add_test(tcase, t1_a_hello_that_was_overtaken_says_nothing);
    tcase_add_test(tcase, t1_clocks_and_seqs_go_beyond_32_bits);
    tcase_add_test(tcase, t2_a_goodbye_is_the_last_word);
    tcase_add_loop_test(tcase, t3_a_signed_stranger_is_believed_once_it_is_proved, 0, 2);
    tcase_add_test(tcase, t3_only_a_seq_of_the_last_two_holds_proves);
    tcase_add_test(tcase, t3_a_believed_member_vouches);
    tcase_add_test(tcase, t4_unsigned_from_an_unknown_address_is_refused);
    tcase_add_test(tcase, t5_the_memory_of_seqs_outlives_the_member);
    tcase_add_test(tcase, t5_forgotten_names_raise_the_floor);
    tcase_add_test(tcase, t6_a_refused_sender_is_told_the_incarnation_known);
    tcase_add_test(tcase, t6_a_node_goes_on_above_the_incarnation_known);
    tcase_add_loop_test(tcase, t7_the_younger_of_two_with_one_name_takes_no_part, 0, 2);
    tcase_add_loop_test(tcase, t7_a_name_moves_when_its_first_owner_is_silent, 0, 2);
    tcase_add_test(tcase, t8_own_datagrams_that_come_back_are_ignored);
    tcase_add_loop_test(tcase, t8_a_seq_that_was_never_sent_makes_a_new_incarnation, 0, 2);
    tcase_add_loop_test(tcase, t9_a_number_100_years_ahead_is_refused, 0, 3);
    tcase_add_test(tcase, t9_a_kept_term_100_years_ahead_counts_as_none);
    tcase_add_test(tcase, t9_a_long_hold_counts_four_times_the_own_at_most);
    tcase_add_test(tcase, t9_a_long_hold_of_a_namesake_neither);
    tcase_add_test(tcase, t9_other_timers_are_told);
    tcase_add_test(tcase, t9_a_kept_incarnation_of_the_future_is_refused);
    return tcase;
}
