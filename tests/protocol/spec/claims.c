/* Claims to leadership (rules C1 to C5, C9, C10). */
#include <string.h>

#include "rig.h"

START_TEST(c1_a_claim_says_since_when_and_how_many_follow)
{
    lead_with(&a, &b);
    uint64_t since = rig.hello.follows.since;
    ck_assert_uint_ge(since, WALL);
    ck_assert_uint_eq(rig.hello.follows.followers, 2);
    b.follows_m = false; /* b names no leader, so it still counts */
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(rig.hello.follows.followers, 2);
    leads(&c, WALL, 0);
    follows(&b, &c);
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(rig.hello.follows.followers, 1);
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(rig.hello.follows.followers, 0);
    ck_assert_uint_eq(rig.hello.follows.since, since);
}
END_TEST

START_TEST(c1_a_member_that_comes_counts_after_a_hello)
{
    lead_with(&a);
    b.follows_m = true;
    (void)say(&b);
    (void)say(&b); /* the second hello puts it in the table */
    wait_with(HELLO - 50, &a, &b);
    ck_assert_uint_eq(rig.hello.follows.followers, 1);
    wait_with(2 * HELLO, &a, &b);
    ck_assert_uint_eq(rig.hello.follows.followers, 2);
}
END_TEST

START_TEST(c2_a_claim_is_followed_and_repeated_over_others)
{
    leads(&c, WALL - 5, 3); /* m never hears c directly */
    c.msg.seq = 8;
    follows(&b, &c);
    b.msg.follows.age_ms = 100;
    (void)say(&b);
    ck_assert_str_eq(avg(), "c");
    wait_hello();
    const struct glbp_claim_ref *said = &rig.hello.follows;
    ck_assert_str_eq(said->node, "c");
    ck_assert_uint_eq(said->incarnation, c.msg.incarnation);
    ck_assert_uint_eq(said->seq, 7);
    ck_assert_uint_eq(said->since, WALL - 5);
    ck_assert_uint_eq(said->followers, 3);
    ck_assert_uint_ge(said->age_ms, 100);
}
END_TEST

START_TEST(c2_the_latest_word_of_an_avg_counts)
{
    leads(&a, WALL, 5);
    leads(&c, WALL, 1);
    (void)say(&a);
    (void)say(&c);
    follows(&b, &c);
    b.msg.follows.followers = 9; /* an earlier announcement of c */
    b.msg.follows.seq = c.msg.seq - 2;
    (void)say(&b);
    ck_assert_str_eq(avg(), "a");
    b.msg.follows.seq = c.msg.seq;
    (void)say(&b);
    ck_assert_str_eq(avg(), "c");
}
END_TEST

START_TEST(c2_a_word_is_remembered_for_a_hold_only)
{
    leads(&c, WALL, 1);
    follows(&b, &c);
    b.msg.follows.incarnation = GLBP_UINT53_MAX; /* a bogus value that c never sent */
    (void)say(&b);
    wait_ms(HOLD - 1);
    (void)say(&c);
    ck_assert_uint_eq(rig.hello.follows.incarnation, GLBP_UINT53_MAX);
    wait_ms(1);
    (void)say(&c);
    wait_hello();
    ck_assert_uint_eq(rig.hello.follows.incarnation, c.msg.incarnation);
}
END_TEST

START_TEST(c3_a_claim_of_one_that_is_no_neighbour_does_not_count)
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
    (void)say(&c);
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

static void say_claim(struct peer *peer, bool is_signed, uint64_t since, uint32_t followers)
{
    leads(peer, since, followers);
    rig.is_signed = is_signed;
    ck_assert_int_eq(say(peer), GLBP_ACCEPTED);
}

START_TEST(c4_signed_then_followers_then_time_then_name)
{
    rig.config.prefer_signed = true;
    restart();
    for (int order = 0; order < 2; order++) {
        if (order == 0)
            say_claim(&a, claims[_i].a_signs, claims[_i].a_since, claims[_i].a_followers);
        say_claim(&c, claims[_i].c_signs, claims[_i].c_since, claims[_i].c_followers);
        if (order == 1)
            say_claim(&a, claims[_i].a_signs, claims[_i].a_since, claims[_i].a_followers);
        ck_assert_str_eq(avg(), "a");
        restart();
    }
}
END_TEST

START_TEST(c4_more_followers_win)
{
    lead_with(&b);
    leads(&a, WALL, 0); /* has led for longer than m */
    (void)say(&a);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    leads(&a, WALL + 99999, 2);
    (void)say(&a);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_int_eq(rig.last[GLBP_EV_STATE].reason, GLBP_WHY_BEATEN);
}
END_TEST

START_TEST(c4_a_node_that_met_no_other_has_led_for_no_time)
{
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    leads(&c, WALL + 99999, 0); /* a later term */
    (void)say(&c);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    restart();
    (void)say(&b); /* this time m meets a node before it claims */
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    (void)say(&c);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(c5_a_claim_ends_with_the_hold_of_its_avg)
{
    a.msg.report.hold_ms = 2 * HOLD;
    leads(&a, WALL, 1);
    (void)say(&a);
    wait_ms(2 * HOLD - 1);
    ck_assert_str_eq(avg(), "a");
    wait_ms(1);
    ck_assert_str_eq(avg(), "");
}
END_TEST

START_TEST(c5_no_circle_of_followers_keeps_a_dead_avg)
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

START_TEST(c5_a_claim_ends_when_its_avg_says_so)
{
    leads(&a, WALL, 1);
    (void)say(&a);
    ck_assert_str_eq(avg(), "a");
    if (_i == 0) {
        a.msg.follows.present = false;
        a.msg.report.state = GLBP_LISTEN;
        (void)say(&a);
    } else if (_i == 1) {
        a.hears_m = false; /* so it hears nobody */
        (void)say(&a);
    } else {
        (void)say_goodbye(&a);
    }
    ck_assert_str_eq(avg(), "");
    follows(&b, &a); /* b still repeats the old claim */
    b.msg.follows.seq = a.msg.seq - 2;
    (void)say(&b);
    ck_assert_str_eq(avg(), "");
}
END_TEST

START_TEST(c9_a_claim_begins_above_all_terms_and_the_clock)
{
    wait_ms(3 * HELLO);
    ck_assert_uint_ge(held()->stamp.term, WALL);
    b.msg.report.term = WALL + 900000;
    restart();
    (void)say(&b);
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_gt(held()->stamp.term, WALL + 900000);
}
END_TEST

START_TEST(c9_an_avg_goes_above_the_term_of_a_follower)
{
    lead_with(&b);
    uint64_t since = rig.hello.follows.since;
    b.follows_m = false;
    follows(&b, &(struct peer){.msg = rig.hello});
    b.msg.report.term = WALL + 900000;
    (void)say(&b);
    ck_assert_uint_gt(held()->stamp.term, WALL + 900000);
    wait_hello();
    ck_assert_uint_eq(rig.hello.follows.since, since);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

/* Peer a leads with the same term as z, whose table m has. All its tables would look older. */
START_TEST(c9_a_follower_with_a_table_of_the_same_term_reports_a_greater_one)
{
    struct glbp_table table = table_of("z", WALL, 7, 2);
    rig.identity.table = &table;
    restart();
    leads(&a, WALL, 1);
    (void)say(&a);
    wait_hello();
    ck_assert_uint_eq(rig.hello.report.term, WALL + 1);
}
END_TEST

START_TEST(c10_a_greater_table_is_asked_for_before_a_claim)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 1, 7, 3);
    follows(&b, &a);
    b.msg.report.stamp = table.stamp;
    (void)say(&b);
    (void)say_goodbye(&a);
    wait_ms(10);
    ck_assert_int_eq(state(), GLBP_STANDBY);
    ck_assert(rig.hello.report.flags & GLBP_FLAG_WANT_TABLE);
    ck_assert(asks(&b));
    if (_i == 0) {
        say_table(&b, &table);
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

START_TEST(c10_another_one_is_asked_when_the_first_does_not_answer)
{
    bool asked = false;
    rig.config.hello_ms = 1000; /* keeps m's regular hellos out of the 500 ms of the fetch */
    rig.config.hold_ms = 3000;
    restart();
    b.msg.report.stamp = c.msg.report.stamp = table_of("z", WALL, 7, 0).stamp;
    wait_ms(1990);
    (void)say(&b);
    wait_ms(5);
    (void)say(&c);
    for (int ms = 0; ms < 500; ms++) {
        wait_ms(1);
        asked = asked || (asks(&b) && glbp_has_flag(&rig.hello.report, GLBP_FLAG_WANT_TABLE));
    }
    ck_assert(asked);
}
END_TEST

TCase *claims_case(void)
{
    TCase *tcase = spec_case("claims");
    tcase_add_test(tcase, c1_a_claim_says_since_when_and_how_many_follow);
    tcase_add_test(tcase, c1_a_member_that_comes_counts_after_a_hello);
    tcase_add_test(tcase, c2_a_claim_is_followed_and_repeated_over_others);
    tcase_add_test(tcase, c2_the_latest_word_of_an_avg_counts);
    tcase_add_test(tcase, c2_a_word_is_remembered_for_a_hold_only);
    tcase_add_test(tcase, c3_a_claim_of_one_that_is_no_neighbour_does_not_count);
    tcase_add_test(tcase, c3_without_neighbours_any_claim_counts);
    tcase_add_loop_test(tcase, c4_signed_then_followers_then_time_then_name, 0, 4);
    tcase_add_test(tcase, c4_more_followers_win);
    tcase_add_test(tcase, c4_a_node_that_met_no_other_has_led_for_no_time);
    tcase_add_test(tcase, c5_a_claim_ends_with_the_hold_of_its_avg);
    tcase_add_test(tcase, c5_no_circle_of_followers_keeps_a_dead_avg);
    tcase_add_loop_test(tcase, c5_a_claim_ends_when_its_avg_says_so, 0, 3);
    tcase_add_test(tcase, c9_a_claim_begins_above_all_terms_and_the_clock);
    tcase_add_test(tcase, c9_an_avg_goes_above_the_term_of_a_follower);
    tcase_add_test(tcase, c9_a_follower_with_a_table_of_the_same_term_reports_a_greater_one);
    tcase_add_loop_test(tcase, c10_a_greater_table_is_asked_for_before_a_claim, 0, 2);
    tcase_add_test(tcase, c10_another_one_is_asked_when_the_first_does_not_answer);
    return tcase;
}
