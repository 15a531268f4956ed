/* Claims to leadership (rules C1 to C5, C9, C10). */
#include <string.h>

#include "fixture.h"

START_TEST(c1_a_claim_carries_its_starting_term_and_followers)
{
    lead_with(&a, &b);
    uint64_t since = fixture.hello.follows.since;
    ck_assert_uint_ge(since, WALL);
    ck_assert_uint_eq(fixture.hello.follows.followers, 2);
    b.follows_m = false; /* b names no leader, so it still counts */
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(fixture.hello.follows.followers, 2);
    leads(&c, WALL, 0);
    follows(&b, &c);
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(fixture.hello.follows.followers, 1);
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(fixture.hello.follows.followers, 0);
    ck_assert_uint_eq(fixture.hello.follows.since, since);
}
END_TEST

START_TEST(c1_a_new_follower_counts_after_hello_ms)
{
    lead_with(&a);
    b.follows_m = true;
    (void)send_hello(&b);
    (void)send_hello(&b); /* the second hello puts it in the table */
    wait_with(HELLO - 50, &a, &b);
    ck_assert_uint_eq(fixture.hello.follows.followers, 1);
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(fixture.hello.follows.followers, 2);
}
END_TEST

START_TEST(c2_an_indirect_claim_is_followed_and_repeated)
{
    leads(&c, WALL - 5, 3); /* m never hears c directly */
    c.msg.seq = 8;
    follows(&b, &c);
    b.msg.follows.age_ms = 100;
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "c");
    wait_hello();
    const struct glbp_claim_ref *claim = &fixture.hello.follows;
    ck_assert_str_eq(claim->node, "c");
    ck_assert_uint_eq(claim->incarnation, c.msg.incarnation);
    ck_assert_uint_eq(claim->seq, 7);
    ck_assert_uint_eq(claim->since, WALL - 5);
    ck_assert_uint_eq(claim->followers, 3);
    ck_assert_uint_ge(claim->age_ms, 100);
}
END_TEST

START_TEST(c2_a_leaders_latest_announcement_counts)
{
    leads(&a, WALL, 5);
    leads(&c, WALL, 1);
    (void)send_hello(&a);
    (void)send_hello(&c);
    follows(&b, &c);
    b.msg.follows.followers = 9; /* an earlier announcement of c */
    b.msg.follows.seq = c.msg.seq - 2;
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "a");
    b.msg.follows.seq = c.msg.seq;
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "c");
}
END_TEST

START_TEST(c2_a_delayed_hello_does_not_withdraw_a_later_claim)
{
    struct peer before = c;
    leads(&c, WALL, 1);
    c.msg.seq = 8;
    follows(&b, &c);
    (void)send_hello(&b);
    ck_assert_int_eq(send_hello(&before), GLBP_ACCEPTED);
    ck_assert_str_eq(avg(), "c");
}
END_TEST

START_TEST(c2_a_bogus_incarnation_is_remembered_for_only_one_hold)
{
    leads(&c, WALL, 1);
    follows(&b, &c);
    b.msg.follows.incarnation = GLBP_UINT53_MAX; /* a bogus value that c never sent */
    (void)send_hello(&b);
    wait_ms(HOLD - 1);
    (void)send_hello(&c);
    ck_assert_uint_eq(fixture.hello.follows.incarnation, GLBP_UINT53_MAX);
    wait_ms(1);
    (void)send_hello(&c);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.follows.incarnation, c.msg.incarnation);
}
END_TEST

START_TEST(c2_a_bogus_seq_is_remembered_for_only_three_holds)
{
    leads(&c, WALL, 9);
    follows(&b, &c);
    b.msg.follows.seq = GLBP_UINT53_MAX;
    (void)send_hello(&b);
    wait_ms(3 * HOLD - 1);
    (void)send_hello(&c);
    ck_assert_str_ne(avg(), "c");
    wait_ms(2 * HELLO);
    (void)send_hello(&c);
    ck_assert_str_eq(avg(), "c");
}
END_TEST

/* Only the announcement keeps m's record of c. */
START_TEST(c2_the_announcement_of_a_leader_that_was_never_heard_is_remembered)
{
    leads(&c, WALL, 9);
    c.msg.seq = 8;
    follows(&b, &c);
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "c");
    wait_ms(2 * HOLD);
    (void)send_hello(&b);
    ck_assert_str_ne(avg(), "c");
}
END_TEST

START_TEST(c3_a_claim_from_a_non_neighbour_is_ignored)
{
    leads(&a, WALL, 1);
    leads(&c, WALL, 7);
    c.hears_m = false;
    c.msg.report.term = WALL + 99999;
    hears(&c, &b, 0);
    wait_with(2 * HELLO, &a, &c);
    ck_assert_str_eq(avg(), "a");
    ck_assert_uint_eq(status().term, WALL);
}
END_TEST

START_TEST(c3_without_neighbours_any_claim_counts)
{
    leads(&c, WALL, 7);
    c.hears_m = false;
    hears(&c, &b, 0);
    (void)send_hello(&c);
    ck_assert_str_eq(avg(), "c");
    ck_assert_uint_eq(status().term, WALL);
}
END_TEST

/* Pairs of rival claims. In each row, peer a wins by the next criterion of rule C4. */
static const struct {
    bool a_signs, c_signs;
    uint32_t a_followers, c_followers;
    uint64_t a_since, c_since;
} claims[] = {
    {true, false, 1, 9, WALL, WALL - 9},
    {true, true, 2, 1, WALL, WALL - 9},
    {true, true, 1, 1, WALL - 9, WALL - 8},
    {true, true, 1, 1, WALL, WALL},
};

static void send_claim(struct peer *peer, bool is_signed, uint64_t since, uint32_t followers)
{
    leads(peer, since, followers);
    fixture.is_signed = is_signed;
    ck_assert_int_eq(send_hello(peer), GLBP_ACCEPTED);
}

START_TEST(c4_claims_rank_by_signature_followers_term_and_name)
{
    fixture.config.prefer_signed = true;
    restart();
    for (int order = 0; order < 2; order++) {
        if (order == 0)
            send_claim(&a, claims[_i].a_signs, claims[_i].a_since, claims[_i].a_followers);
        send_claim(&c, claims[_i].c_signs, claims[_i].c_since, claims[_i].c_followers);
        if (order == 1)
            send_claim(&a, claims[_i].a_signs, claims[_i].a_since, claims[_i].a_followers);
        ck_assert_str_eq(avg(), "a");
        restart();
    }
}
END_TEST

START_TEST(c4_more_followers_win)
{
    lead_with(&b);
    leads(&a, WALL, 0); /* has led for longer than m */
    (void)send_hello(&a);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    leads(&a, WALL + 99999, 2);
    (void)send_hello(&a);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_int_eq(fixture.last[GLBP_EV_STATE].reason, GLBP_WHY_BEATEN);
}
END_TEST

START_TEST(c4_a_claim_made_before_meeting_any_node_is_the_youngest)
{
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    leads(&c, WALL + 99999, 0); /* a later term */
    (void)send_hello(&c);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    restart();
    (void)send_hello(&b); /* this time m meets a node before it claims */
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    (void)send_hello(&c);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(c5_a_claim_expires_after_its_leaders_hold)
{
    a.msg.report.hold_ms = 2 * HOLD;
    leads(&a, WALL, 1);
    (void)send_hello(&a);
    wait_ms(2 * HOLD - 1);
    ck_assert_str_eq(avg(), "a");
    wait_ms(1);
    ck_assert_str_eq(avg(), "");
}
END_TEST

START_TEST(c5_followers_cannot_keep_a_dead_leaders_claim_alive)
{
    leads(&a, WALL, 1);
    follows(&b, &a);
    for (uint32_t i = 0; i < 8; i++) { /* b keeps repeating the same, ageing announcement */
        b.msg.follows.age_ms = 300 + i * HELLO;
        wait_with(HELLO, &b);
        ck_assert_int_eq(strcmp(avg(), "a") == 0, i < 2);
    }
}
END_TEST

/* b read a's last hello late, or in the second run the one before it, and so still repeats it. */
START_TEST(c5_a_new_leader_does_not_yield_to_an_expired_announcement)
{
    stand_by(&a);
    a.msg.follows.followers = 2;
    (void)send_hello(&a);
    follows(&b, &a);
    b.msg.follows.seq = a.msg.seq - 1 - (uint64_t)_i;
    b.msg.follows.age_ms = HOLD - 100;
    wait_ms(HOLD);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    (void)send_hello(&b);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    b.msg.follows.seq = a.msg.seq; /* a is alive after all */
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "a");
}
END_TEST

START_TEST(c5_a_claim_is_dropped_when_its_leader_quits_or_hears_nobody)
{
    leads(&a, WALL, 1);
    (void)send_hello(&a);
    ck_assert_str_eq(avg(), "a");
    if (_i == 0) {
        a.msg.follows.present = false;
        a.msg.report.state = GLBP_LISTEN;
        (void)send_hello(&a);
    } else if (_i == 1) {
        a.hears_m = false; /* so it hears nobody */
        (void)send_hello(&a);
    } else {
        (void)send_goodbye(&a);
    }
    ck_assert_str_eq(avg(), "");
    follows(&b, &a); /* b still repeats the old claim */
    b.msg.follows.seq = a.msg.seq - 2;
    (void)send_hello(&b);
    ck_assert_str_eq(avg(), "");
}
END_TEST

START_TEST(c9_a_new_term_exceeds_known_terms_and_is_not_below_the_clock)
{
    wait_ms(3 * HELLO);
    ck_assert_uint_ge(current_table()->stamp.term, WALL);
    b.msg.report.term = WALL + 900000;
    restart();
    (void)send_hello(&b);
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_gt(current_table()->stamp.term, WALL + 900000);
}
END_TEST

START_TEST(c9_a_leader_raises_its_term_above_a_followers)
{
    lead_with(&b);
    uint64_t since = fixture.hello.follows.since;
    b.follows_m = false;
    follows(&b, &(struct peer){.msg = fixture.hello});
    b.msg.report.term = WALL + 900000;
    (void)send_hello(&b);
    ck_assert_uint_gt(current_table()->stamp.term, WALL + 900000);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.follows.since, since);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

/* Peer a leads with the same term as z, whose table m has. All its tables would look older. */
START_TEST(c9_a_follower_with_a_table_of_the_same_term_reports_a_greater_one)
{
    struct glbp_table table = table_of("z", WALL, 7, 2);
    fixture.identity.table = &table;
    restart();
    leads(&a, WALL, 1);
    (void)send_hello(&a);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.term, WALL + 1);
}
END_TEST

START_TEST(c10_a_newer_table_is_fetched_before_a_claim)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 1, 7, 3);
    follows(&b, &a);
    b.msg.report.stamp = table.stamp;
    (void)send_hello(&b);
    (void)send_goodbye(&a);
    wait_ms(10);
    ck_assert_int_eq(state(), GLBP_STANDBY);
    ck_assert(fixture.hello.report.flags & GLBP_FLAG_WANT_TABLE);
    ck_assert(queries(&b));
    if (_i == 0) {
        send_table(&b, &table);
        wait_ms(0);
        ck_assert_uint_eq(slot_of("n2"), 3);
    } else {
        wait_ms(500 - 11);
        ck_assert_int_eq(state(), GLBP_STANDBY);
        wait_ms(1);
    }
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(c10_the_fetch_tries_another_member_if_one_does_not_respond)
{
    bool asked = false;
    fixture.config.hello_ms = 1000; /* keeps m's regular hellos out of the 500 ms of the fetch */
    fixture.config.hold_ms = 3000;
    restart();
    b.msg.report.stamp = c.msg.report.stamp = table_of("z", WALL, 7, 0).stamp;
    wait_ms(1990);
    (void)send_hello(&b);
    wait_ms(5);
    (void)send_hello(&c);
    for (int ms = 0; ms < 500; ms++) {
        wait_ms(1);
        asked =
            asked || (queries(&b) && glbp_has_flag(&fixture.hello.report, GLBP_FLAG_WANT_TABLE));
    }
    ck_assert(asked);
}
END_TEST

TCase *claims_case(void)
{
    TCase *tcase = spec_case("claims");
    tcase_add_test(tcase, c1_a_claim_carries_its_starting_term_and_followers);
    tcase_add_test(tcase, c1_a_new_follower_counts_after_hello_ms);
    tcase_add_test(tcase, c2_an_indirect_claim_is_followed_and_repeated);
    tcase_add_test(tcase, c2_a_leaders_latest_announcement_counts);
    tcase_add_test(tcase, c2_a_delayed_hello_does_not_withdraw_a_later_claim);
    tcase_add_test(tcase, c2_a_bogus_incarnation_is_remembered_for_only_one_hold);
    tcase_add_test(tcase, c2_a_bogus_seq_is_remembered_for_only_three_holds);
    tcase_add_test(tcase, c2_the_announcement_of_a_leader_that_was_never_heard_is_remembered);
    tcase_add_test(tcase, c3_a_claim_from_a_non_neighbour_is_ignored);
    tcase_add_test(tcase, c3_without_neighbours_any_claim_counts);
    tcase_add_loop_test(tcase, c4_claims_rank_by_signature_followers_term_and_name, 0, 4);
    tcase_add_test(tcase, c4_more_followers_win);
    tcase_add_test(tcase, c4_a_claim_made_before_meeting_any_node_is_the_youngest);
    tcase_add_test(tcase, c5_a_claim_expires_after_its_leaders_hold);
    tcase_add_test(tcase, c5_followers_cannot_keep_a_dead_leaders_claim_alive);
    tcase_add_loop_test(tcase, c5_a_new_leader_does_not_yield_to_an_expired_announcement, 0, 2);
    tcase_add_loop_test(tcase, c5_a_claim_is_dropped_when_its_leader_quits_or_hears_nobody, 0, 3);
    tcase_add_test(tcase, c9_a_new_term_exceeds_known_terms_and_is_not_below_the_clock);
    tcase_add_test(tcase, c9_a_leader_raises_its_term_above_a_followers);
    tcase_add_test(tcase, c9_a_follower_with_a_table_of_the_same_term_reports_a_greater_one);
    tcase_add_loop_test(tcase, c10_a_newer_table_is_fetched_before_a_claim, 0, 2);
    tcase_add_test(tcase, c10_the_fetch_tries_another_member_if_one_does_not_respond);
    return tcase;
}
