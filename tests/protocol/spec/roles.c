/* Election, the choice of standby, and handover (rules C6 to C8). */
#include <string.h>

#include "rig.h"

START_TEST(c6_the_standby_claims_at_once)
{
    stand_by(&a);
    (void)say_goodbye(&a);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(rig.last[GLBP_EV_STATE].reason, GLBP_WHY_AVG_RESIGNED);
}
END_TEST

START_TEST(c6_others_listen_and_speak_first)
{
    rig.config.hello_ms = _i == 0 ? HELLO : 2000;
    rig.config.hold_ms = 4 * rig.config.hello_ms;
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
    return held()->head.standby;
}

START_TEST(c7_preempting_then_priority_then_named_then_rank)
{
    rig.config.priority = 50;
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
    (void)say_goodbye(&c);
    ck_assert_str_eq(standby(), a.msg.node);
    b.msg.report.priority = 101;
    wait_with(HELLO, &a, &b);
    ck_assert_str_eq(standby(), "b");
    a.msg.report.flags |= GLBP_FLAG_PREEMPT;
    wait_with(HELLO, &a, &b);
    ck_assert_str_eq(standby(), a.msg.node);
}
END_TEST

START_TEST(c7_only_a_neighbour_that_follows_stands_by)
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
    forget();
}

START_TEST(c8_an_avg_hands_over_when_it_drains_on_command_or_preempted)
{
    static const enum glbp_reason why[] = {GLBP_WHY_DRAINING, GLBP_WHY_COMMAND, GLBP_WHY_PREEMPTS};
    lead_with_standby();
    if (_i < 2)
        ck_assert_int_eq(command(_i == 0 ? GLBP_CMD_DRAIN : GLBP_CMD_RESIGN, 0), 0);
    b.msg.report.flags |= _i == 2 ? GLBP_FLAG_PREEMPT : 0;
    (void)say(&b);
    /* Preempting needs a higher priority, and b's is still equal. */
    ck_assert_int_eq(state(), _i == 2 ? GLBP_ACTIVE : GLBP_LISTEN);
    b.msg.report.priority = 101;
    (void)say(&b);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_int_eq(rig.last[GLBP_EV_STATE].reason, why[_i]);
    wait_ms(30);
    ck_assert_uint_eq(rig.hellos, 3);
    ck_assert(!rig.hello.follows.present);
    ck_assert_uint_eq(rig.goodbyes, 0);
}
END_TEST

START_TEST(c8_a_standby_that_is_not_ready_gets_no_role)
{
    lead_with(&b);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), GLBP_E_REFUSED); /* b is not in Standby yet */
    b.msg.report.state = GLBP_STANDBY;
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    (void)say(&b);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), GLBP_E_REFUSED);
    ck_assert_int_eq(command(GLBP_CMD_DRAIN, 0), 0);
    wait_with(HELLO, &b);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}
END_TEST

START_TEST(c8_for_a_hold_the_role_is_not_asked_for_again)
{
    rig.config.preempt = true;
    restart();
    lead_with_standby();
    ck_assert(rig.hello.report.flags & GLBP_FLAG_PREEMPT);
    ck_assert_int_eq(command(GLBP_CMD_RESIGN, 0), 0);
    leads(&b, WALL + 99999, 1);
    wait_with(HOLD - 1, &b);
    ck_assert(!(rig.hello.report.flags & GLBP_FLAG_PREEMPT));
    wait_with(2 * HELLO, &b);
    ck_assert(rig.hello.report.flags & GLBP_FLAG_PREEMPT);
}
END_TEST

START_TEST(c8_preempt_waits_for_its_delay)
{
    rig.config.preempt = true;
    rig.config.preempt_delay_ms = 5000;
    restart();
    leads(&b, WALL, 1);
    wait_with(5000, &b);
    ck_assert(!(rig.hello.report.flags & GLBP_FLAG_PREEMPT));
    wait_with(2 * HELLO, &b);
    ck_assert(rig.hello.report.flags & GLBP_FLAG_PREEMPT);
}
END_TEST

TCase *roles_case(void)
{
    TCase *tcase = spec_case("roles");
    tcase_add_test(tcase, c6_the_standby_claims_at_once);
    tcase_add_loop_test(tcase, c6_others_listen_and_speak_first, 0, 2);
    tcase_add_loop_test(tcase, c6_the_highest_rank_among_neighbours_claims, 0, 9);
    tcase_add_loop_test(tcase, c7_preempting_then_priority_then_named_then_rank, 0, 2);
    tcase_add_test(tcase, c7_only_a_neighbour_that_follows_stands_by);
    tcase_add_loop_test(tcase, c8_an_avg_hands_over_when_it_drains_on_command_or_preempted, 0, 3);
    tcase_add_test(tcase, c8_a_standby_that_is_not_ready_gets_no_role);
    tcase_add_test(tcase, c8_for_a_hold_the_role_is_not_asked_for_again);
    tcase_add_test(tcase, c8_preempt_waits_for_its_delay);
    return tcase;
}
