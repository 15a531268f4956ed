/* Replay protection, duplicate names and implausible values (rules T1 to T9). */
#include <string.h>

#include "fixture.h"

/* Delivers a hello with the given seq, without advancing the peer's own. */
static enum glbp_reject send_with_seq(struct peer *peer, uint64_t seq)
{
    uint64_t next = peer->msg.seq;
    peer->msg.seq = seq;
    enum glbp_reject reason = send_hello(peer);
    peer->msg.seq = next;
    return reason;
}

START_TEST(t1_a_datagram_is_accepted_once)
{
    a.msg.seq = 100;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    ck_assert_int_eq(send_with_seq(&a, 100), GLBP_REJECT_REPLAY);
    ck_assert_int_eq(send_with_seq(&a, 90), GLBP_ACCEPTED); /* reordered */
    ck_assert_int_eq(send_with_seq(&a, 90), GLBP_REJECT_REPLAY);
    ck_assert_int_eq(send_with_seq(&a, 37), GLBP_ACCEPTED); /* 63 before the latest */
    ck_assert_int_eq(send_with_seq(&a, 36), GLBP_REJECT_REPLAY);
    ck_assert_uint_eq(glbp_group_rejected(fixture.group, GLBP_REJECT_REPLAY), 3);
    ck_assert_int_eq(send_with_seq(&a, 102), GLBP_ACCEPTED);
    ck_assert_int_eq(send_with_seq(&a, 101), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t1_a_reordered_older_hello_is_not_applied)
{
    a.msg.seq = 100;
    (void)send_hello(&a);
    wait_ms(HOLD / 2);
    a.msg.report.priority = 200;
    ck_assert_int_eq(send_with_seq(&a, 99), GLBP_ACCEPTED);
    struct glbp_member_view view;
    ck_assert(view_of("a", &view));
    ck_assert_uint_eq(view.report.priority, 100);
    ck_assert_uint_eq(view.age_ms, HOLD / 2); /* nor is it proof of life */
}
END_TEST

START_TEST(t1_clocks_and_seqs_go_beyond_32_bits)
{
    fixture.now.mono_ms = (UINT64_C(1) << 32) - 2000;
    restart();
    a.msg.seq = (UINT64_C(1) << 32) - 10;
    stand_by(&a);
    wait_with(20 * HELLO, &a);
    ck_assert_uint_gt(fixture.now.mono_ms, UINT64_C(1) << 32);
    ck_assert_uint_gt(a.msg.seq, UINT64_C(1) << 32);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_MEMBER_LOST], 0);
    ck_assert_uint_ge(fixture.hellos, 18);
    ck_assert_uint_le(fixture.hellos, 23);
}
END_TEST

START_TEST(t2_an_incarnation_is_rejected_after_its_goodbye)
{
    (void)send_hello(&a);
    ck_assert_int_eq(send_goodbye(&a), GLBP_ACCEPTED);
    ck_assert(!is_alive("a"));
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_RESIGNED);
    ck_assert(!is_alive("a"));
    a.msg.incarnation++;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    ck_assert(is_alive("a"));
}
END_TEST

START_TEST(t3_a_new_signed_sender_is_trusted_once_it_lists_this_node)
{
    fixture.is_signed = true;
    a.hears_m = false;
    a.msg.report.flags |= GLBP_FLAG_SOLICIT;
    wait_ms(HOLD);
    reset_counters();
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_UNPROVEN);
    ck_assert(!is_alive("a"));
    wait_ms(10);
    ck_assert_uint_ge(fixture.hellos, 1); /* the peer needs a recent seq to prove itself */
    ck_assert(lists_unproven(&a) && !lists(&a));
    a.lists_m_unproven = _i == 0;
    a.hears_m = _i == 1;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    a.lists_m_unproven = a.hears_m = false;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    wait_ms(HOLD);
    ck_assert_int_eq(send_hello(&a),
                     GLBP_REJECT_UNPROVEN); /* a lost member must prove itself again */
}
END_TEST

START_TEST(t3_proof_needs_a_seq_from_the_last_two_holds)
{
    fixture.is_signed = true;
    a.hears_m = false;
    a.msg.heard[0] = (struct glbp_seen){glbp_node_id("m", 100), fixture.hello.seq, 0};
    a.msg.heard_n = 1;
    wait_ms(2 * HOLD + HOLD / 4);
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].seq = fixture.hello.seq + 1000; /* not sent yet */
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].seq = fixture.hello.seq;
    a.msg.heard[0].id = glbp_node_id("m", 99); /* an earlier incarnation of m */
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_UNPROVEN);
    a.msg.heard[0].id = glbp_node_id("m", 100);
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t3_a_trusted_member_can_vouch_for_a_sender)
{
    fixture.is_signed = true;
    b.hears_m = false;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_UNPROVEN);
    b.msg.seq += 5;
    hears(&a, &b, 0);
    b.msg.seq -= 5;
    (void)send_hello(&a);
    /* Older than the seq that peer a vouched for. */
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_UNPROVEN);
    b.msg.seq += 5;
    ck_assert_int_eq(send_hello(&b), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t4_unsigned_from_an_unknown_address_is_rejected)
{
    fixture.is_foreign = true;
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_SOURCE);
    fixture.is_foreign = false;
    a = peer_of("a", 99); /* the fixture delivers every datagram from 10.0.0.99 */
    lead_with(&a);
    fixture.is_foreign = true;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t5_replay_state_outlives_the_member)
{
    (void)send_hello(&a);
    a.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)send_goodbye(&a);
    wait_with(4 * HOLD, &b);
    struct glbp_member_view view;
    ck_assert(!view_of("a", &view));
    ck_assert_int_eq(send_with_seq(&a, 1), GLBP_REJECT_RESIGNED);
    a.msg.incarnation = 49;
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_OLD_INCARNATION);
}
END_TEST

START_TEST(t5_unknown_names_must_exceed_discarded_incarnations)
{
    struct peer first = peer_of("xaa", 1);
    for (unsigned i = 0; i < 34; i++) { /* two more than the 4 x max_members that fit */
        struct peer peer = peer_of((char[]){'x', (char)('a' + i / 26), (char)('a' + i % 26), 0}, 1);
        peer.msg.incarnation = 1000 + i;
        ck_assert_int_eq(send_hello(&peer), GLBP_ACCEPTED);
        (void)send_goodbye(&peer);
        wait_ms(10);
    }
    first.msg.incarnation = 1001;
    ck_assert_int_eq(send_hello(&first), GLBP_REJECT_FORGOTTEN);
    first.msg.incarnation = 1002;
    ck_assert_int_eq(send_hello(&first), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t6_a_rejected_sender_is_sent_the_known_incarnation)
{
    (void)send_hello(&a);
    wait_ms(2 * HELLO);
    a.msg.incarnation = 40;
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_OLD_INCARNATION);
    wait_ms(10);
    ck_assert(fixture.hello.echo.present);
    ck_assert_str_eq(fixture.hello.echo.node, "a");
    ck_assert_uint_eq(fixture.hello.echo.refused, 40);
    ck_assert_uint_eq(fixture.hello.echo.held, 50);
    reset_counters();
    for (int i = 0; i < 50; i++)
        (void)send_hello(&a);
    wait_ms(100);
    ck_assert_uint_le(fixture.hellos, 1); /* replays must not trigger more hellos */
}
END_TEST

START_TEST(t6_a_rejected_node_switches_to_a_higher_incarnation)
{
    a.msg.echo = (struct glbp_echo){.present = true, .node = "m", .refused = 99, .held = WALL + 9};
    (void)send_hello(&a);
    ck_assert_uint_eq(status().incarnation, 100);
    a.msg.echo.refused = 100;
    (void)send_hello(&a);
    ck_assert_uint_gt(status().incarnation, WALL + 9);
    wait_ms(10);
    ck_assert_uint_eq(fixture.hello.incarnation, status().incarnation);
}
END_TEST

START_TEST(t7_the_younger_node_with_a_duplicate_name_withdraws)
{
    struct peer other = peer_of("m", 7);
    other.msg.incarnation = _i == 0 ? 90 : 110;
    other.hears_m = false;
    (void)send_hello(&other);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_LISTEN); /* a single hello may just be delayed */
    wait_with(3 * HELLO, &other);
    ck_assert_int_eq(state() == GLBP_INITIAL, _i == 0);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_DUPLICATE], _i == 0);
    reset_counters();
    wait_with(2 * HELLO, &other);
    ck_assert_int_eq(fixture.hellos == 0, _i == 0);
    wait_ms(HOLD - HELLO);
    ck_assert_int_ne(state(), GLBP_INITIAL);
}
END_TEST

/* The younger node withdraws only after a hello that lists it. Its own proof may be in its first
 * hello, or in a later one, and the hellos that listed it until then may be lost. */
START_TEST(t7_a_signed_duplicate_stays_listed_after_its_proof)
{
    struct peer younger = peer_of("m", 7);
    fixture.is_signed = true;
    younger.msg.incarnation = 110;
    younger.hears_m = false;
    if (_i == 1)
        (void)send_hello(&younger);

    younger.lists_m_unproven = true;
    wait_with(3 * HOLD, &younger);
    ck_assert(lists_unproven(&younger));
    wait_ms(3 * HOLD);
    ck_assert(!lists_unproven(&younger));
}
END_TEST

/* A withdrawn node sends nothing, so with keys the new incarnation cannot prove itself to it. */
START_TEST(t7_a_withdrawal_outlasts_a_new_incarnation_of_the_other_node)
{
    struct peer other = peer_of("m", 7);
    fixture.is_signed = _i == 1;
    other.msg.incarnation = 90;
    wait_with(3 * HOLD, &other);
    ck_assert_int_eq(state(), GLBP_INITIAL);

    struct peer delayed = other;
    other.msg.incarnation = 110;
    other.hears_m = false;
    reset_counters();
    wait_with(3 * HOLD, &other);
    ck_assert_uint_eq(fixture.hellos, 0);

    wait_with(HOLD, &delayed); /* its earlier incarnation is no sign of life */
    ck_assert_uint_eq(fixture.seen[GLBP_EV_DUPLICATE_OVER], 1);
}
END_TEST

START_TEST(t7_a_name_moves_when_its_first_owner_is_silent)
{
    struct peer other = peer_of("a", 2);
    other.msg.incarnation = 60;
    (void)send_hello(&a);
    ck_assert_int_eq(send_hello(&other), GLBP_REJECT_DUPLICATE_NAME);
    if (_i == 0)
        wait_ms(HOLD);
    else
        (void)send_goodbye(&a);
    ck_assert_int_eq(send_hello(&other), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t8_own_datagrams_that_come_back_are_ignored)
{
    struct peer own = peer_of("m", 20);
    own.msg.incarnation = 100;
    own.msg.seq = fixture.hello.seq;
    ck_assert_int_eq(send_hello(&own), GLBP_REJECT_OWN);
    ck_assert_uint_eq(status().incarnation, 100);
    ck_assert_uint_eq(status().members_n, 0);
}
END_TEST

START_TEST(t8_a_seq_that_was_never_sent_starts_a_new_incarnation)
{
    struct peer other = peer_of("m", 7); /* cloned from the same disk image */
    if (_i == 0) {
        other.msg.incarnation = 100;
        other.msg.seq = fixture.hello.seq + 50;
        (void)send_hello(&other);
    } else {
        a.hears_m = false;
        a.msg.heard[0] = (struct glbp_seen){glbp_node_id("m", 100), fixture.hello.seq + 50, 0};
        a.msg.heard_n = 1;
        (void)send_hello(&a);
    }
    ck_assert_uint_gt(status().incarnation, 100);
}
END_TEST

START_TEST(t9_a_term_or_incarnation_100_years_ahead_is_rejected)
{
    const uint64_t most = WALL + GLBP_AHEAD_MAX_MS;
    uint64_t *ahead[] = {&a.msg.incarnation, &a.msg.report.term, &a.msg.report.stamp.term};
    (void)strcpy(a.msg.report.stamp.avg, "a");
    *ahead[_i] = most + 1000;
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_FUTURE);
    ck_assert_uint_lt(status().term, WALL);
    *ahead[_i] = most - 1000;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
}
END_TEST

START_TEST(t9_a_persisted_term_100_years_ahead_is_ignored)
{
    fixture.identity.term = WALL + GLBP_AHEAD_MAX_MS + 1;
    restart();
    ck_assert_uint_eq(status().term, 0);
    fixture.identity.term = WALL;
    struct glbp_table table = table_of("a", WALL + GLBP_AHEAD_MAX_MS + 1, 1, 1);
    fixture.identity.table = &table;
    restart();
    ck_assert_uint_eq(status().term, WALL);
    ck_assert_uint_eq(current_table()->stamp.term, 0);
}
END_TEST

START_TEST(t9_a_members_hold_is_capped_at_four_times_the_local_one)
{
    a.msg.report.hello_ms = 60000;
    a.msg.report.hold_ms = 600000;
    (void)send_hello(&a);
    wait_ms(4 * HOLD);
    ck_assert(!is_alive("a"));
}
END_TEST

START_TEST(t9_the_hold_of_a_node_with_the_same_name_is_capped)
{
    struct peer other = peer_of("m", 7);
    other.msg.report.hold_ms = 600000;
    (void)send_hello(&other);
    (void)send_hello(&other);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_INITIAL);
    wait_ms(4 * HOLD);
    ck_assert_int_ne(state(), GLBP_INITIAL);
}
END_TEST

START_TEST(t9_different_timers_cause_one_warning)
{
    a.msg.report.hold_ms = 2 * HOLD;
    (void)send_hello(&a);
    (void)send_hello(&a);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_CONFIG_DIFFERS], 1);
    ck_assert_int_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].reason, GLBP_WHY_TIMERS);
}
END_TEST

START_TEST(t9_a_persisted_incarnation_100_years_ahead_is_replaced)
{
    fixture.identity.incarnation = WALL + 2 * GLBP_AHEAD_MAX_MS;
    restart();
    ck_assert_uint_le(status().incarnation, WALL + GLBP_AHEAD_MAX_MS);
}
END_TEST

/* Delivers a's next hello, and returns it for a replay. */
static struct glbp_message record_hello(void)
{
    struct glbp_message hello = a.msg;
    a.msg.seq++;
    ck_assert_int_eq(hear_message(&hello), GLBP_ACCEPTED);
    ck_assert(!fixture.out.is_copy);
    return hello;
}

static bool counts_as_copy(const struct glbp_message *hello)
{
    ck_assert_int_eq(hear_message(hello), GLBP_REJECT_REPLAY);
    return fixture.out.is_copy;
}

START_TEST(t1_a_prompt_repetition_is_a_copy)
{
    for (int i = 0; i < 10; i++) {
        struct glbp_message hello = record_hello();
        ck_assert(counts_as_copy(&hello));
        wait_with(3 * HELLO, &a);
        ck_assert(counts_as_copy(&hello));
    }

    a.msg.incarnation++;
    a.msg.seq = 1;
    struct glbp_message first = record_hello();
    ck_assert(counts_as_copy(&first));
}
END_TEST

START_TEST(t1_a_repetition_after_25_s_is_no_copy_at_any_hello_interval)
{
    static const uint64_t intervals_ms[] = {HELLO, 3000, 25000};
    struct glbp_message hello = record_hello();
    for (uint64_t ms = 0; ms < 25000; ms += intervals_ms[_i]) {
        wait_ms(intervals_ms[_i]);
        (void)record_hello();
    }
    ck_assert(!counts_as_copy(&hello));
}
END_TEST

START_TEST(t1_a_repetition_of_a_silent_sender_is_no_copy)
{
    struct glbp_message hello = record_hello();
    wait_ms(25000);
    ck_assert(!counts_as_copy(&hello));
}
END_TEST

TCase *authentication_case(void)
{
    TCase *tcase = spec_case("authentication");
    tcase_add_test(tcase, t1_a_datagram_is_accepted_once);
    tcase_add_test(tcase, t1_a_reordered_older_hello_is_not_applied);
    tcase_add_test(tcase, t1_clocks_and_seqs_go_beyond_32_bits);
    tcase_add_test(tcase, t2_an_incarnation_is_rejected_after_its_goodbye);
    tcase_add_loop_test(tcase, t3_a_new_signed_sender_is_trusted_once_it_lists_this_node, 0, 2);
    tcase_add_test(tcase, t3_proof_needs_a_seq_from_the_last_two_holds);
    tcase_add_test(tcase, t3_a_trusted_member_can_vouch_for_a_sender);
    tcase_add_test(tcase, t4_unsigned_from_an_unknown_address_is_rejected);
    tcase_add_test(tcase, t5_replay_state_outlives_the_member);
    tcase_add_test(tcase, t5_unknown_names_must_exceed_discarded_incarnations);
    tcase_add_test(tcase, t6_a_rejected_sender_is_sent_the_known_incarnation);
    tcase_add_test(tcase, t6_a_rejected_node_switches_to_a_higher_incarnation);
    tcase_add_loop_test(tcase, t7_the_younger_node_with_a_duplicate_name_withdraws, 0, 2);
    tcase_add_loop_test(tcase, t7_a_signed_duplicate_stays_listed_after_its_proof, 0, 2);
    tcase_add_loop_test(tcase, t7_a_withdrawal_outlasts_a_new_incarnation_of_the_other_node, 0, 2);
    tcase_add_loop_test(tcase, t7_a_name_moves_when_its_first_owner_is_silent, 0, 2);
    tcase_add_test(tcase, t8_own_datagrams_that_come_back_are_ignored);
    tcase_add_loop_test(tcase, t8_a_seq_that_was_never_sent_starts_a_new_incarnation, 0, 2);
    tcase_add_loop_test(tcase, t9_a_term_or_incarnation_100_years_ahead_is_rejected, 0, 3);
    tcase_add_test(tcase, t9_a_persisted_term_100_years_ahead_is_ignored);
    tcase_add_test(tcase, t9_a_members_hold_is_capped_at_four_times_the_local_one);
    tcase_add_test(tcase, t9_the_hold_of_a_node_with_the_same_name_is_capped);
    tcase_add_test(tcase, t9_different_timers_cause_one_warning);
    tcase_add_test(tcase, t9_a_persisted_incarnation_100_years_ahead_is_replaced);
    tcase_add_test(tcase, t1_a_prompt_repetition_is_a_copy);
    tcase_add_loop_test(tcase, t1_a_repetition_after_25_s_is_no_copy_at_any_hello_interval, 0, 3);
    tcase_add_test(tcase, t1_a_repetition_of_a_silent_sender_is_no_copy);
    return tcase;
}
