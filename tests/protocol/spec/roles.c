/* Election, the choice of standby, and handover (rules C6 to C8). */
#include <string.h>

#include "fixture.h"

START_TEST(c6_the_standby_claims_at_once)
{
    stand_by(&a);
    (void)send_goodbye(&a);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(fixture.last[GLBP_EV_STATE].reason, GLBP_WHY_AVG_RESIGNED);
}
END_TEST

START_TEST(c6_others_listen_and_speak_first)
{
    fixture.config.hello_ms = _i == 0 ? HELLO : 2000;
    fixture.config.hold_ms = 4 * fixture.config.hello_ms;
    uint64_t window_ms = _i == 0 ? HELLO : 1000;
    restart();
    wait_ms(window_ms - 1);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    wait_ms(1);
    ck_assert_int_eq(state(), GLBP_SPEAK);
    wait_ms(window_ms - 1);
    ck_assert_int_eq(state(), GLBP_SPEAK);
    wait_ms(1);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

/* Rivals in Speak, and whether m (10.0.0.20, priority 100) waits for them. */
static const struct {
    bool drains, m_drains, hears_m;
    uint32_t priority;
    uint8_t host;
    const char *node;
    bool waits;
} ranks[] = {
    {false, false, true, 100, 30, "b", true},   {false, false, true, 100, 10, "b", false},
    {false, false, true, 100, 20, "z", true},   {false, false, true, 100, 20, "b", false},
    {false, false, true, 101, 10, "b", true},   {false, false, true, 99, 30, "b", false},
    {true, false, true, 255, 30, "b", false},   {false, true, true, 1, 10, "b", true},
    {false, false, false, 255, 30, "b", false},
};

START_TEST(c6_the_highest_rank_among_neighbours_claims)
{
    b = peer_of(ranks[_i].node, ranks[_i].host);
    b.msg.report.state = GLBP_SPEAK;
    b.msg.report.priority = ranks[_i].priority;
    b.msg.report.flags |= ranks[_i].drains ? GLBP_FLAG_DRAINING : 0;
    b.hears_m = ranks[_i].hears_m;
    if (ranks[_i].m_drains)
        ck_assert_int_eq(command(GLBP_CMD_DRAIN, 0), 0);
    wait_with(4 * HELLO, &b);
    ck_assert_int_eq(state(), ranks[_i].waits ? GLBP_SPEAK : GLBP_ACTIVE);
}
END_TEST

static const char *standby(void)
{
    return current_table()->head.standby;
}

START_TEST(c7_the_standby_is_chosen_by_preempt_priority_incumbency_and_rank)
{
    fixture.config.priority = 50;
    restart();
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    lead_with(&b);
    ck_assert_str_eq(standby(), "b"); /* draining, but the only candidate */
    c.follows_m = true;
    wait_with(HELLO, &b, &c);
    ck_assert_str_eq(standby(), "c");
    b.msg.report.flags &= ~GLBP_FLAG_DRAINING;
    a = peer_of(_i == 0 ? "a" : "z", 30); /* ranks higher, but c is already the standby */
    a.follows_m = true;
    wait_with(HELLO, &a, &b, &c);
    ck_assert_str_eq(standby(), "c");
    (void)send_goodbye(&c);
    ck_assert_str_eq(standby(), a.msg.node);
    b.msg.report.priority = 101;
    wait_with(HELLO, &a, &b);
    ck_assert_str_eq(standby(), "b");
    a.msg.report.flags |= GLBP_FLAG_PREEMPT;
    wait_with(HELLO, &a, &b);
    ck_assert_str_eq(standby(), a.msg.node);
}
END_TEST

START_TEST(c7_the_standby_must_be_a_neighbour_and_a_follower)
{
    b.hears_m = false;
    lead_with(&b, &c);
    ck_assert_str_eq(standby(), "c");
    leads(&a, WALL, 0);
    follows(&c, &a);
    wait_with(HELLO, &b, &c);
    ck_assert_str_eq(standby(), "");
}
END_TEST

/* Makes m the leader, with b ready as its standby. */
static void lead_with_standby(void)
{
    lead_with(&b);
    b.msg.report.state = GLBP_STANDBY;
    wait_with(HELLO, &b);
    wait_ms(20);
    reset_counters();
}

START_TEST(c8_the_leader_hands_over_on_drain_resign_or_preemption)
{
    static const enum glbp_reason why[] = {GLBP_WHY_DRAINING, GLBP_WHY_COMMAND, GLBP_WHY_PREEMPTS};
    lead_with_standby();
    if (_i < 2)
        ck_assert_int_eq(command(_i == 0 ? GLBP_CMD_DRAIN : GLBP_CMD_RESIGN, 0), 0);
    b.msg.report.flags |= _i == 2 ? GLBP_FLAG_PREEMPT : 0;
    (void)send_hello(&b);
    /* Preempting needs a higher priority, and b's is still equal. */
    ck_assert_int_eq(state(), _i == 2 ? GLBP_ACTIVE : GLBP_LISTEN);
    b.msg.report.priority = 101;
    (void)send_hello(&b);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_int_eq(fixture.last[GLBP_EV_STATE].reason, why[_i]);
    wait_ms(30);
    ck_assert_uint_eq(fixture.hellos, 3);
    ck_assert(!fixture.hello.follows.present);
    ck_assert_uint_eq(fixture.goodbyes, 0);
}
END_TEST

START_TEST(c8_a_handover_needs_a_ready_standby)
{
    lead_with(&b);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), GLBP_E_REFUSED); /* b is not in Standby yet */
    b.msg.report.state = GLBP_STANDBY;
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    (void)send_hello(&b);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), GLBP_E_REFUSED);
    ck_assert_int_eq(command(GLBP_CMD_DRAIN, 0), 0);
    wait_with(HELLO, &b);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(c8_the_old_leader_does_not_preempt_for_one_hold)
{
    fixture.config.preempt = true;
    restart();
    lead_with_standby();
    ck_assert(fixture.hello.report.flags & GLBP_FLAG_PREEMPT);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), 0);
    leads(&b, WALL + 99999, 1);
    wait_with(HOLD - 1, &b);
    ck_assert(!(fixture.hello.report.flags & GLBP_FLAG_PREEMPT));
    wait_with(2 * HELLO, &b);
    ck_assert(fixture.hello.report.flags & GLBP_FLAG_PREEMPT);
}
END_TEST

START_TEST(c8_preempt_waits_for_its_delay)
{
    fixture.config.preempt = true;
    fixture.config.preempt_delay_ms = 5000;
    restart();
    leads(&b, WALL, 1);
    wait_with(5000, &b);
    ck_assert(!(fixture.hello.report.flags & GLBP_FLAG_PREEMPT));
    wait_with(2 * HELLO, &b);
    ck_assert(fixture.hello.report.flags & GLBP_FLAG_PREEMPT);
}
END_TEST

TCase *roles_case(void)
{
    TCase *tcase = spec_case("roles");
    tcase_add_test(tcase, c6_the_standby_claims_at_once);
    tcase_add_loop_test(tcase, c6_others_listen_and_speak_first, 0, 2);
    tcase_add_loop_test(tcase, c6_the_highest_rank_among_neighbours_claims, 0, 9);
    tcase_add_loop_test(tcase, c7_the_standby_is_chosen_by_preempt_priority_incumbency_and_rank, 0,
                        2);
    tcase_add_test(tcase, c7_the_standby_must_be_a_neighbour_and_a_follower);
    tcase_add_loop_test(tcase, c8_the_leader_hands_over_on_drain_resign_or_preemption, 0, 3);
    tcase_add_test(tcase, c8_a_handover_needs_a_ready_standby);
    tcase_add_test(tcase, c8_the_old_leader_does_not_preempt_for_one_hold);
    tcase_add_test(tcase, c8_preempt_waits_for_its_delay);
    return tcase;
}
