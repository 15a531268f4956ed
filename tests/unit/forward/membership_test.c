/* Rules V7, V9, V10, V12, V13, V16 and V17. */
#include "tests/unit/forward/ring.h"

START_TEST(v12_silence_moves_traffic_but_keeps_the_ring)
{
    run_ticks(GLBP_SILENT_TICKS - 1, THIRD);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
    run_ticks(1, THIRD);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    ck_assert_uint_eq(run_ticks(1000, THIRD), 0);
    run_ticks(GLBP_STABLE_TICKS - 1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
}
END_TEST

START_TEST(v12_a_host_that_finds_most_others_silent_owns_nothing)
{
    run_ticks(GLBP_SILENT_TICKS, NOBODY);
    EXPECT(GLBP_HOLD_NONE, 1, 3);
}
END_TEST

START_TEST(v12_of_two_hosts_the_survivor_takes_over)
{
    roster.n = 2;
    publish(&roster);
    run_ticks(GLBP_STABLE_TICKS, FIRST);
    ck_assert_int_eq(plan.owned[0], GLBP_HOLD_NONE);
    run_ticks(GLBP_SILENT_TICKS, NOBODY);
    ck_assert_int_eq(plan.owned[0], GLBP_HOLD_DOWN);
}
END_TEST

START_TEST(v12_hosts_that_were_shut_down_do_not_count_as_a_silent_majority)
{
    roster.hosts[0].agent_left = true;
    roster.hosts[2].agent_left = true;
    publish(&roster);
    run_ticks(GLBP_SILENT_TICKS, NOBODY);
    EXPECT(GLBP_HOLD_DOWN, 1, 3);
}
END_TEST

START_TEST(v12_a_host_that_filters_pings_gets_few_until_it_replies)
{
    struct glbp_ping_history pings = {.state = GLBP_PING_UNKNOWN};
    unsigned sent = 0;
    for (int i = 0; i < 1010; i++) {
        sent += glbp_ping_history_is_due(&pings);
        glbp_ping_history_tick(&pings);
    }
    ck_assert_uint_eq(sent, GLBP_FILTERED_TICKS + 10);
    glbp_ping_history_hear(&pings, true);
    glbp_ping_history_tick(&pings);
    ck_assert(glbp_ping_history_is_due(&pings));
}
END_TEST

START_TEST(v12_only_a_later_hello_overrules_the_pings)
{
    run_ticks(200, THIRD);
    roster.hosts[0].age_ms = 200 * GLBP_TICK_MS;
    publish(&roster);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    roster.hosts[0].age_ms = 100;
    publish(&roster);
    EXPECT(GLBP_HOLD_NONE, 2, 3);
    roster.hosts[0].direct = true;
    publish(&roster);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
}
END_TEST

START_TEST(v12_rate_limited_pings_cause_no_flapping)
{
    roster.hosts[0].direct = true;
    for (int i = 0; i < 50; i++) {
        run_ticks(2, BOTH);
        run_ticks(8, THIRD);
        publish(&roster);
        if (i > 10)
            EXPECT(GLBP_HOLD_NONE, 3, 3);
    }
}
END_TEST

START_TEST(v12_a_new_host_does_not_inherit_the_silence_of_its_slot)
{
    run_ticks(GLBP_SILENT_TICKS, THIRD);
    roster.hosts[0].addr = parse_address("10.0.0.9");
    publish(&roster);
    run_ticks(100, THIRD);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
}
END_TEST

START_TEST(v9_a_verdict_waits_for_the_end_of_a_tolerated_pause)
{
    run_ticks(34, THIRD);
    lose(0);
    run_ticks(7, THIRD);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    bool returns = _i == 1;
    run_ticks(1, returns ? BOTH : THIRD);
    run_ticks(60, BOTH);
    ck_assert_uint_eq(plan.ring.size, returns ? 3 : 2);
    run_ticks(10, BOTH);
    ck_assert_uint_eq(plan.ring.size, 2);
}
END_TEST

START_TEST(v13_the_successor_tickles_three_times_after_the_verdict)
{
    run_ticks(42, THIRD);
    lose(0);
    ck_assert_uint_eq(run_ticks(29, THIRD), 0);
    ck_assert_uint_eq(run_ticks(1, THIRD), 1);
    ck_assert_uint_eq(run_ticks(1000, THIRD), 2);
}
END_TEST

START_TEST(v13_no_tickles_for_a_host_that_answers_or_has_another_successor)
{
    lose(2);
    ck_assert_uint_eq(run_ticks(200, FIRST), 0);
    lose(0);
    ck_assert_uint_eq(run_ticks(200, FIRST), 0);
}
END_TEST

START_TEST(v10_without_an_agent_the_pings_maintain_the_rules)
{
    publish(NULL);
    run_ticks(1000, BOTH);
    ck_assert(plan.current);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
    run_ticks(4000 / GLBP_TICK_MS, THIRD);
    EXPECT(GLBP_HOLD_NONE, 2, 3);
    run_ticks(1, THIRD);
    run_ticks(100, BOTH);
    EXPECT(GLBP_HOLD_NONE, 2, 2);
}
END_TEST

START_TEST(v10_without_agent_and_pings_the_rules_expire)
{
    run_ticks(200, THIRD);
    roster.hosts[0].direct = true;
    publish(&roster);
    publish(NULL);
    ck_assert(!plan.current);
}
END_TEST

START_TEST(v11_a_target_needs_an_agent_or_a_forwarder)
{
    set_state(&roster.hosts[0], GLBP_GATEWAY_SUSPECT);
    publish(&roster);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
    forwarders_run = false;
    run_ticks(GLBP_STABLE_TICKS, BOTH);
    EXPECT(GLBP_HOLD_NONE, 2, 3);
}
END_TEST

START_TEST(v9_a_withdrawn_host_stays_in_the_ring_while_its_agent_restarts)
{
    set_state(&roster.hosts[0], GLBP_GATEWAY_DOWN);
    roster.hosts[0].closing = true;
    publish(&roster);
    lose(0);
    run_ticks(9000 / GLBP_TICK_MS, BOTH);
    EXPECT(GLBP_HOLD_DRAIN, 2, 3);
    run_ticks(2000 / GLBP_TICK_MS, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

/* Loop tests run with each value that asks for the short period. */
#define SHORT_BEGIN GLBP_GRACE_RESPONDING
#define SHORT_END   GLBP_GRACE_LONG

START_TEST(v9_each_failure_has_a_grace_period_of_7_s)
{
    for (int failures = 0; failures < 2; failures++) {
        recover(0);
        run_ticks(1, BOTH);
        fail_checks(0, (enum glbp_grace)_i);
        run_ticks(6950 / GLBP_TICK_MS, BOTH);
        EXPECT(GLBP_HOLD_DOWN, 2, 3);
    }
    run_ticks(100 / GLBP_TICK_MS, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v13_clients_are_tickled_after_the_grace_period)
{
    fail_checks(0, (enum glbp_grace)_i);
    ck_assert_uint_eq(run_ticks(GRACE_TICKS, BOTH), 0);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 3);
}
END_TEST

static void set_recovery(uint32_t recovery_ms)
{
    roster.recovery_ms = recovery_ms;
    publish(&roster);
}

START_TEST(v9_a_patient_check_lengthens_each_grace_period)
{
    set_recovery(PATIENT_RECOVERY_MS);
    for (int failures = 0; failures < 2; failures++) {
        fail_checks(0, (enum glbp_grace)_i);
        expect_grace_left(PATIENT_GRACE_TICKS);
        recover(0);
        run_ticks(1, BOTH);
    }
    fail_checks(0, GLBP_GRACE_NONE);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v9_a_reload_lengthens_a_grace_period_unless_it_is_over)
{
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(100, BOTH);
    set_recovery(PATIENT_RECOVERY_MS);
    run_ticks(PATIENT_GRACE_TICKS - 101, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
    set_recovery(2 * PATIENT_RECOVERY_MS);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v9_a_reload_to_a_quicker_check_ends_a_grace_period_that_is_overdue)
{
    set_recovery(PATIENT_RECOVERY_MS);
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(GRACE_TICKS + 100, BOTH);
    set_recovery(0);
    expect_grace_left(1);
}
END_TEST

START_TEST(v9_the_grace_period_keeps_its_length_without_the_local_agent)
{
    set_recovery(PATIENT_RECOVERY_MS);
    fail_checks(0, GLBP_GRACE_RESPONDING);
    publish(NULL);
    expect_grace_left(PATIENT_GRACE_TICKS);
}
END_TEST

/* The agent reports a 502 that follows a 503 as unclear. */
START_TEST(v9_a_502_after_a_503_gets_the_rest_of_the_grace_period)
{
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(100, BOTH);
    fail_checks(0, GLBP_GRACE_SHORT);
    run_ticks(GRACE_TICKS - 101, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v9_a_gateway_that_is_gone_leaves_at_once_and_closes_its_own_connections)
{
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(1, BOTH);
    fail_checks(0, GLBP_GRACE_NONE);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 0);
}
END_TEST

START_TEST(v9_the_grace_period_of_a_withdrawn_gateway_starts_when_it_is_put_back)
{
    fail_checks(0, (enum glbp_grace)_i);
    roster.hosts[0].closing = true;
    publish(&roster);
    ck_assert_uint_eq(run_ticks(10 * GRACE_TICKS, BOTH), 0);
    EXPECT(GLBP_HOLD_DRAIN, 2, 3);
    fail_checks(0, (enum glbp_grace)_i);
    run_ticks(GRACE_TICKS - 1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
}
END_TEST

START_TEST(v9_a_gateway_that_was_gone_gets_no_grace_period)
{
    fail_checks(0, GLBP_GRACE_NONE);
    run_ticks(1, BOTH);
    fail_checks(0, GLBP_GRACE_SHORT);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v9_nobody_is_pushed_off_while_no_gateway_has_weight)
{
    fail_checks(0, (enum glbp_grace)_i);
    fail_checks(1, (enum glbp_grace)_i);
    fail_checks(2, GLBP_GRACE_NONE);
    run_ticks(10 * GRACE_TICKS, BOTH);
    EXPECT(GLBP_HOLD_NONE, 0, 3);
    recover(1);
    run_ticks(GRACE_TICKS - 1, BOTH);
    ck_assert(glbp_plan_in_ring(&plan, &roster.hosts[0]));
    ck_assert(!glbp_plan_in_ring(&plan, &roster.hosts[2]));
}
END_TEST

START_TEST(v9_the_period_after_a_shared_outage_is_longer_by_the_handovers_extra_wait)
{
    for (size_t i = 0; i < roster.n; i++)
        fail_checks(i, GLBP_GRACE_SHORT);
    run_ticks(100, BOTH);
    recover(1);
    recover(2);
    expect_grace_left(10500 / GLBP_TICK_MS);
    recover(0);
    run_ticks(1, BOTH);
    fail_checks(0, GLBP_GRACE_SHORT);
    expect_grace_left(GRACE_TICKS);
}
END_TEST

START_TEST(v9_a_failing_gateway_outlasts_an_agent_restart_but_not_a_power_cut)
{
    fail_checks(0, GLBP_GRACE_RESPONDING);
    roster.hosts[0].grace = GLBP_GRACE_NONE;
    lose(0);
    run_ticks(5000 / GLBP_TICK_MS, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(42, THIRD);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v7_after_a_partition_a_host_waits_for_the_rest_of_the_ring)
{
    lose(0);
    lose(2);
    ck_assert(plan.maybe_cut_off);
    set_state(&roster.hosts[2], GLBP_GATEWAY_ACTIVE);
    publish(&roster);
    run_ticks(1900 / GLBP_TICK_MS, THIRD);
    EXPECT(GLBP_HOLD_NONE, 2, 2);
    run_ticks(200 / GLBP_TICK_MS, THIRD);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v9_the_grace_period_does_not_run_while_the_other_hosts_are_silent)
{
    fail_checks(1, GLBP_GRACE_RESPONDING);
    run_ticks(2 * GRACE_TICKS, NOBODY);
    ck_assert(glbp_plan_in_ring(&plan, &roster.hosts[1]));
}
END_TEST

START_TEST(v9_without_a_table_a_host_leaves_after_3_s_plus_hold_ms)
{
    publish(NULL);
    run_ticks(4000 / GLBP_TICK_MS, THIRD);
    ck_assert_uint_eq(plan.ring.size, 3);
    run_ticks(1, THIRD);
    ck_assert_uint_eq(plan.ring.size, 2);
}
END_TEST

START_TEST(v7_a_host_without_an_agent_owns_nothing)
{
    fail_checks(0, GLBP_GRACE_NONE);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
    publish(NULL);
    EXPECT(GLBP_HOLD_NONE, 2, 2);
}
END_TEST

static void hang(size_t index)
{
    fail_checks(index, GLBP_GRACE_LONG);
}

static void set_hang_grace(uint32_t hang_grace_ms)
{
    roster.hang_grace_ms = hang_grace_ms;
    publish(&roster);
}

START_TEST(v16_a_hung_gateway_loses_new_connections_at_once_and_open_ones_after_hang_grace_ms)
{
    hang(0);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    expect_grace_left(HANG_GRACE_TICKS);
}
END_TEST

START_TEST(v16_a_hang_never_shortens_the_grace_period)
{
    set_hang_grace(_i == 0 ? 0 : 5000);
    set_recovery(_i == 0 ? 0 : PATIENT_RECOVERY_MS);
    hang(0);
    expect_grace_left(_i == 0 ? GRACE_TICKS : PATIENT_GRACE_TICKS);
}
END_TEST

/* A gateway that wakes up responds before it is up, and a restarted agent has no results yet. */
START_TEST(v16_the_verdict_outlasts_other_failures)
{
    hang(0);
    run_ticks(2 * GRACE_TICKS, BOTH);
    fail_checks(0, (enum glbp_grace)_i);
    expect_grace_left(HANG_GRACE_TICKS - 2 * GRACE_TICKS);
}
END_TEST

START_TEST(v16_the_verdict_ends_when_the_gateway_is_up)
{
    hang(0);
    run_ticks(100, BOTH);
    recover(0);
    run_ticks(1, BOTH);
    fail_checks(0, GLBP_GRACE_RESPONDING);
    expect_grace_left(GRACE_TICKS);
}
END_TEST

START_TEST(v16_a_check_that_flaps_without_passing_does_not_renew_the_period)
{
    for (int flaps = 0; flaps < 10; flaps++) {
        hang(0);
        run_ticks(100, BOTH);
        fail_checks(0, GLBP_GRACE_RESPONDING);
        run_ticks(100, BOTH);
    }
    expect_grace_left(HANG_GRACE_TICKS - 2000);
}
END_TEST

START_TEST(v16_a_hang_lengthens_the_period_of_a_503_unless_it_is_over)
{
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(GRACE_TICKS - 1, BOTH);
    hang(0);
    expect_grace_left(HANG_GRACE_TICKS - GRACE_TICKS + 1);
    recover(0);
    run_ticks(1, BOTH);
    fail_checks(0, GLBP_GRACE_RESPONDING);
    run_ticks(GRACE_TICKS, BOTH);
    hang(0);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v16_a_hung_gateway_that_crashes_leaves_at_once)
{
    hang(0);
    run_ticks(100, BOTH);
    fail_checks(0, GLBP_GRACE_NONE);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v16_a_hung_gateway_outlasts_an_agent_restart_but_not_a_power_cut)
{
    hang(0);
    run_ticks(2 * GRACE_TICKS, BOTH);
    hang(0); /* the agent's last report, from which its time to restart counts */
    roster.hosts[0].grace = GLBP_GRACE_NONE;
    lose(0);
    run_ticks(5000 / GLBP_TICK_MS, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(42, THIRD);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

/* A local agent that has just started gets the table before it hears the hung gateway's agent. */
START_TEST(v9_the_last_direct_report_counts_until_the_gateway_is_up)
{
    hang(0);
    run_ticks(1, BOTH);
    roster.hosts[0].direct = false;
    roster.hosts[0].grace = GLBP_GRACE_NONE;
    publish(&roster);
    run_ticks(2 * GRACE_TICKS, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    recover(0);
    set_state(&roster.hosts[0], GLBP_GATEWAY_DOWN);
    publish(&roster);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

/* An agent that is shutting down can still send a table in which it has left. */
START_TEST(v9_the_local_agent_has_time_to_restart_too)
{
    hang(1);
    run_ticks(100, BOTH);
    lose(1);
    publish(NULL);
    run_ticks(5000 / GLBP_TICK_MS, BOTH);
    ck_assert(glbp_plan_in_ring(&plan, &roster.hosts[1]));
    run_ticks(5000 / GLBP_TICK_MS, BOTH);
    ck_assert(!glbp_plan_in_ring(&plan, &roster.hosts[1]));
}
END_TEST

START_TEST(v16_a_drain_keeps_the_connections_of_a_hung_gateway)
{
    hang(0);
    run_ticks(100, BOTH);
    roster.hosts[0].closing = true;
    publish(&roster);
    ck_assert_uint_eq(run_ticks(2 * HANG_GRACE_TICKS, BOTH), 0);
    EXPECT(GLBP_HOLD_DRAIN, 2, 3);
}
END_TEST

START_TEST(v16_if_all_gateways_hang_the_period_starts_when_the_first_is_up)
{
    for (size_t i = 0; i < roster.n; i++)
        hang(i);
    ck_assert_uint_eq(run_ticks(2 * HANG_GRACE_TICKS, BOTH), 0);
    fail_checks(0, GLBP_GRACE_RESPONDING);
    recover(1);
    recover(2);
    expect_grace_left((5000 + HANG_GRACE_MS) / GLBP_TICK_MS);
}
END_TEST

START_TEST(v16_a_forwarder_that_restarts_begins_the_period_again)
{
    hang(0);
    run_ticks(1000, BOTH);
    memset(&membership, 0, sizeof(membership));
    memset(&plan, 0, sizeof(plan));
    publish(&roster);
    expect_grace_left(HANG_GRACE_TICKS);
}
END_TEST

START_TEST(v16_a_reload_changes_a_period_that_is_running)
{
    hang(0);
    run_ticks(100, BOTH);
    set_hang_grace(2 * HANG_GRACE_MS);
    run_ticks(HANG_GRACE_TICKS, BOTH);
    set_hang_grace(0);
    expect_grace_left(1);
}
END_TEST

/* Publishes the roster without one host, which may go on answering pings. */
static void unlist(size_t index)
{
    struct glbp_roster table = roster;
    table.n--;
    memmove(&table.hosts[index], &table.hosts[index + 1], (table.n - index) * sizeof(*table.hosts));
    publish(&table);
}

START_TEST(v17_the_successor_tickles_once_the_forwarder_of_an_unlisted_host_has_stopped)
{
    unlist(0);
    ck_assert_uint_eq(plan.ring.size, 2);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 0);
    forwarders_run = false;
    ck_assert_uint_eq(run_ticks(28, BOTH), 0);
    ck_assert_uint_eq(run_ticks(1, BOTH), 1);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 2);
}
END_TEST

START_TEST(v17_no_tickles_for_a_host_that_is_listed_again)
{
    unlist(0);
    publish(&roster);
    forwarders_run = false;
    ck_assert_uint_eq(run_ticks(1000, BOTH), 0);
}
END_TEST

START_TEST(v17_only_the_successor_in_the_ring_tickles)
{
    forwarders_run = false;
    unlist(2);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 0);
    lose(0);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 0);
    unlist(2);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 3);
}
END_TEST

START_TEST(v17_no_tickles_for_a_host_that_filters_pings)
{
    run_ticks(2 * GLBP_FILTERED_TICKS, THIRD);
    publish(&roster);
    unlist(0);
    ck_assert_uint_eq(run_ticks(1000, THIRD), 0);
}
END_TEST

static void add_removal_tests(TCase *tcase)
{
    tcase_add_test(tcase,
                   v17_the_successor_tickles_once_the_forwarder_of_an_unlisted_host_has_stopped);
    tcase_add_test(tcase, v17_no_tickles_for_a_host_that_is_listed_again);
    tcase_add_test(tcase, v17_only_the_successor_in_the_ring_tickles);
    tcase_add_test(tcase, v17_no_tickles_for_a_host_that_filters_pings);
}

static void add_hang_tests(TCase *tcase)
{
    tcase_add_test(
        tcase, v16_a_hung_gateway_loses_new_connections_at_once_and_open_ones_after_hang_grace_ms);
    tcase_add_loop_test(tcase, v16_a_hang_never_shortens_the_grace_period, 0, 2);
    tcase_add_loop_test(tcase, v16_the_verdict_outlasts_other_failures, SHORT_BEGIN, SHORT_END);
    tcase_add_test(tcase, v16_the_verdict_ends_when_the_gateway_is_up);
    tcase_add_test(tcase, v16_a_check_that_flaps_without_passing_does_not_renew_the_period);
    tcase_add_test(tcase, v16_a_hang_lengthens_the_period_of_a_503_unless_it_is_over);
    tcase_add_test(tcase, v16_a_hung_gateway_that_crashes_leaves_at_once);
    tcase_add_test(tcase, v16_a_hung_gateway_outlasts_an_agent_restart_but_not_a_power_cut);
    tcase_add_test(tcase, v9_the_last_direct_report_counts_until_the_gateway_is_up);
    tcase_add_test(tcase, v9_the_local_agent_has_time_to_restart_too);
    tcase_add_test(tcase, v16_a_drain_keeps_the_connections_of_a_hung_gateway);
    tcase_add_test(tcase, v16_if_all_gateways_hang_the_period_starts_when_the_first_is_up);
    tcase_add_test(tcase, v16_a_forwarder_that_restarts_begins_the_period_again);
    tcase_add_test(tcase, v16_a_reload_changes_a_period_that_is_running);
}

TCase *forward_membership_tests(void)
{
    TCase *tcase = tcase_create("membership");
    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_test(tcase, v12_silence_moves_traffic_but_keeps_the_ring);
    tcase_add_test(tcase, v12_a_host_that_finds_most_others_silent_owns_nothing);
    tcase_add_test(tcase, v12_only_a_later_hello_overrules_the_pings);
    tcase_add_test(tcase, v12_rate_limited_pings_cause_no_flapping);
    tcase_add_test(tcase, v12_a_new_host_does_not_inherit_the_silence_of_its_slot);
    tcase_add_test(tcase, v13_the_successor_tickles_three_times_after_the_verdict);
    tcase_add_test(tcase, v13_no_tickles_for_a_host_that_answers_or_has_another_successor);
    tcase_add_test(tcase, v10_without_an_agent_the_pings_maintain_the_rules);
    tcase_add_test(tcase, v10_without_agent_and_pings_the_rules_expire);
    tcase_add_test(tcase, v11_a_target_needs_an_agent_or_a_forwarder);
    tcase_add_test(tcase, v9_a_withdrawn_host_stays_in_the_ring_while_its_agent_restarts);
    tcase_add_test(tcase, v7_after_a_partition_a_host_waits_for_the_rest_of_the_ring);
    tcase_add_loop_test(tcase, v9_a_verdict_waits_for_the_end_of_a_tolerated_pause, 0, 2);
    tcase_add_test(tcase, v12_of_two_hosts_the_survivor_takes_over);
    tcase_add_test(tcase, v12_hosts_that_were_shut_down_do_not_count_as_a_silent_majority);
    tcase_add_test(tcase, v12_a_host_that_filters_pings_gets_few_until_it_replies);
    tcase_add_loop_test(tcase, v9_each_failure_has_a_grace_period_of_7_s, SHORT_BEGIN, SHORT_END);
    tcase_add_loop_test(tcase, v13_clients_are_tickled_after_the_grace_period, SHORT_BEGIN,
                        SHORT_END);
    tcase_add_loop_test(tcase,
                        v9_the_grace_period_of_a_withdrawn_gateway_starts_when_it_is_put_back,
                        SHORT_BEGIN, SHORT_END);
    tcase_add_loop_test(tcase, v9_a_patient_check_lengthens_each_grace_period, SHORT_BEGIN,
                        SHORT_END);
    tcase_add_test(tcase, v9_a_reload_lengthens_a_grace_period_unless_it_is_over);
    tcase_add_test(tcase, v9_a_reload_to_a_quicker_check_ends_a_grace_period_that_is_overdue);
    tcase_add_test(tcase, v9_the_grace_period_keeps_its_length_without_the_local_agent);
    tcase_add_test(tcase, v9_a_502_after_a_503_gets_the_rest_of_the_grace_period);
    tcase_add_test(tcase, v9_a_gateway_that_is_gone_leaves_at_once_and_closes_its_own_connections);
    tcase_add_test(tcase, v9_a_gateway_that_was_gone_gets_no_grace_period);
    tcase_add_loop_test(tcase, v9_nobody_is_pushed_off_while_no_gateway_has_weight, SHORT_BEGIN,
                        SHORT_END);
    tcase_add_test(tcase,
                   v9_the_period_after_a_shared_outage_is_longer_by_the_handovers_extra_wait);
    tcase_add_test(tcase, v9_a_failing_gateway_outlasts_an_agent_restart_but_not_a_power_cut);
    tcase_add_test(tcase, v9_the_grace_period_does_not_run_while_the_other_hosts_are_silent);
    tcase_add_test(tcase, v9_without_a_table_a_host_leaves_after_3_s_plus_hold_ms);
    tcase_add_test(tcase, v7_a_host_without_an_agent_owns_nothing);
    add_hang_tests(tcase);
    add_removal_tests(tcase);
    return tcase;
}
