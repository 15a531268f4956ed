/* Weights under load (rule G12), in panic mode (rule G16), during slow start (rule G17), and while
 * no gateway has any (rule G22). */
#include <string.h>

#include "fixture.h"
#include "proto/group/pool.h"

static void report(struct peer *peer, bool healthy)
{
    peer->msg.report.flags = healthy ? GLBP_FLAG_HEALTHY : 0;
    peer->msg.report.weight = healthy ? 100 : 0;
    peer->msg.report.panic_weight = healthy ? 0 : 100;
    ck_assert_int_eq(send_hello(peer), GLBP_ACCEPTED);
}

static void report_own(struct glbp_health health)
{
    ck_assert_int_eq(step(&(struct glbp_input){.kind = GLBP_IN_HEALTH, .as.health = health}), 0);
}

static bool panics(void)
{
    return (current_table()->head.flags & GLBP_HEAD_PANIC) != 0;
}

/* Two of four gateways are unhealthy, which is exactly the threshold. */
static void lead_at_threshold(void)
{
    fixture.config.panic_threshold = 50;
    restart();
    lead_with(&a, &b, &c);
    report(&a, false);
    report(&b, false);
}

/* A step of slow start takes a second. */
static void lead_with_slow_start(void)
{
    fixture.config.slow_start_ms = 9000;
    restart();
    lead_with(&a);
    wait_with(HOLD, &a);
}

START_TEST(g12_load_reduces_the_weight_but_keeps_the_gateway_in_rotation)
{
    report_own((struct glbp_health){.decrement = 50, .shed_percent = 20});
    ck_assert_int_eq(status().report.weight, 40);
    report_own((struct glbp_health){.shed_percent = 100});
    ck_assert_int_eq(status().report.weight, 1);
    set_health(100, 0);
    report_own((struct glbp_health){.shed_percent = 20});
    ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
}
END_TEST

static bool is_healthy(void)
{
    return (status().report.flags & GLBP_FLAG_HEALTHY) != 0;
}

START_TEST(g12_a_new_weighting_applies_with_the_next_report)
{
    set_health(60, 0);
    fixture.config.weight_max = fixture.config.weight_upper = 10;
    ck_assert_int_eq(reconfigure(), 0);
    ck_assert_uint_eq(status().report.weight, 40);
    ck_assert_uint_eq(status().report.weight_max, 100);
    set_health(6, 0);
    ck_assert_uint_eq(status().report.weight, 4);
    ck_assert_uint_eq(status().report.weight_max, 10);
    ck_assert(is_healthy());
}
END_TEST

START_TEST(g12_a_held_decrement_keeps_a_gateway_in_or_out)
{
    fixture.config.weight_lower = fixture.config.weight_upper = 30;
    restart();
    report_own((struct glbp_health){.decrement = 10, .held = 60});
    ck_assert_uint_eq(status().report.weight, 40);
    report_own((struct glbp_health){.held = 100});
    ck_assert_uint_eq(status().report.weight, 30);
    ck_assert(is_healthy());
    report_own((struct glbp_health){.decrement = 80, .held = 10});
    ck_assert(!is_healthy());
    report_own((struct glbp_health){.held = 10});
    ck_assert(!is_healthy());
    set_health(10, 0);
    ck_assert(is_healthy());
}
END_TEST

START_TEST(g16_panic_mode_is_off_by_default)
{
    lead_with(&a);
    report(&a, false);
    set_health(100, 0);
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert(!panics());
}
END_TEST

START_TEST(g16_below_the_threshold_unhealthy_gateways_stay_in_rotation)
{
    lead_at_threshold();
    ck_assert_uint_eq(weight_of("a"), 0);
    set_health(100, 0);
    ck_assert(panics());
    ck_assert_uint_eq(weight_of("a"), 100);
    ck_assert_uint_eq(weight_of("m"), 100);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_SUSPECT);
    report(&b, true);
    ck_assert(!panics());
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_PANIC], 2);
}
END_TEST

START_TEST(g16_crashed_lost_and_draining_gateways_stay_out)
{
    lead_at_threshold();
    report(&c, false);
    if (_i == 0) {
        probe_result("a", GLBP_PROBE_REFUSED, 0);
    } else if (_i == 1) {
        send_goodbye(&a);
        probe_result("a", GLBP_PROBE_FAILED, 0);
    } else {
        a.msg.report.flags = GLBP_FLAG_DRAINING;
        send_hello(&a);
    }
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(g16_unhealthy_gateways_are_probed_at_once_and_every_hold)
{
    lead_at_threshold();
    wait_ms(0);
    ck_assert_uint_eq(fixture.probes, 2);
    wait_with(HOLD, &a, &b, &c);
    ck_assert_uint_eq(fixture.probes, 4);
}
END_TEST

START_TEST(g16_a_drain_causes_no_panic)
{
    lead_at_threshold();
    c.msg.report.flags |= GLBP_FLAG_DRAINING;
    send_hello(&c);
    ck_assert(!panics());
}
END_TEST

static uint32_t fallback_of(const char *node)
{
    return glbp_pool_fallback_weight(glbp_pool_find(current_table(), node));
}

/* No threshold is set, and only the leader's gateway is healthy. */
static void lead_before_outage(void)
{
    lead_with(&a, &b);
    report(&a, false);
    report(&b, false);
}

START_TEST(g22_running_gateways_are_the_fallback_while_none_has_weight)
{
    lead_before_outage();
    ck_assert_uint_eq(fallback_of("a"), 0);
    set_health(100, 0);
    ck_assert_uint_eq(fallback_of("a"), 100);
    ck_assert_uint_eq(fallback_of("m"), 100);
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert(!panics());
    report(&b, true);
    ck_assert_uint_eq(fallback_of("a"), 0);
}
END_TEST

START_TEST(g22_crashed_and_draining_gateways_are_no_fallback)
{
    lead_before_outage();
    set_health(100, 0);
    if (_i == 0) {
        probe_result("a", GLBP_PROBE_REFUSED, 0);
    } else {
        a.msg.report.flags = GLBP_FLAG_DRAINING;
        send_hello(&a);
    }
    ck_assert_uint_eq(fallback_of("a"), 0);
    ck_assert_uint_eq(fallback_of("b"), 100);
}
END_TEST

START_TEST(g22_a_healthy_gateway_that_drains_needs_no_fallback)
{
    lead_before_outage();
    report(&b, true);
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    send_hello(&b);
    set_health(100, 0);
    ck_assert_uint_eq(weight_of("b"), 100);
    ck_assert_uint_eq(fallback_of("a"), 0);
}
END_TEST

START_TEST(g22_gateways_are_probed_every_hold_only_during_the_outage)
{
    lead_before_outage();
    wait_with(2 * HOLD, &a, &b);
    size_t before = fixture.probes;
    wait_with(2 * HOLD, &a, &b);
    ck_assert_uint_eq(fixture.probes, before);
    set_health(100, 0);
    wait_with(HOLD / 2, &a, &b);
    ck_assert_uint_eq(fixture.probes, before + 3);
    wait_with(HOLD, &a, &b);
    ck_assert_uint_eq(fixture.probes, before + 6);
    set_health(0, 0);
    wait_with(2 * HOLD, &a, &b);
    ck_assert_uint_eq(fixture.probes, before + 6);
}
END_TEST

START_TEST(g16_only_a_failed_gateway_reports_how_it_fails)
{
    const uint32_t both = GLBP_FLAG_RESPONDING | GLBP_FLAG_SHORT_GRACE;
    report_own((struct glbp_health){.decrement = 50, .grace = GLBP_GRACE_RESPONDING});
    ck_assert_uint_eq(status().report.flags & both, 0);
    report_own((struct glbp_health){.decrement = 100, .grace = GLBP_GRACE_RESPONDING});
    ck_assert_uint_eq(status().report.flags & both, GLBP_FLAG_RESPONDING);
    report_own((struct glbp_health){.decrement = 100, .grace = GLBP_GRACE_SHORT});
    ck_assert_uint_eq(status().report.flags & both, GLBP_FLAG_SHORT_GRACE);
    report_own((struct glbp_health){.decrement = 100, .grace = GLBP_GRACE_NONE});
    ck_assert_uint_eq(status().report.flags & both, 0);
}
END_TEST

START_TEST(g16_a_hung_gateway_also_reports_an_unclear_failure)
{
    const uint32_t both = GLBP_FLAG_SHORT_GRACE | GLBP_FLAG_LONG_GRACE;
    struct glbp_health health = {.decrement = 50, .grace = GLBP_GRACE_LONG};
    report_own(health);
    ck_assert_uint_eq(status().report.flags & both, 0);
    health.decrement = 100;
    report_own(health);
    ck_assert_uint_eq(status().report.flags & both, 1024 + 2048);
    health.grace = GLBP_GRACE_SHORT;
    report_own(health);
    ck_assert_uint_eq(status().report.flags & both, 1024);
}
END_TEST

static void handover_asks(enum glbp_grace grace)
{
    struct glbp_input input = {.kind = GLBP_IN_HANDOVER, .as.handover_grace = grace};
    ck_assert_int_eq(step(&input), 0);
}

/* Forwarders remember the long period, so it must wait for the reload (rule H5). */
START_TEST(g16_the_greater_grace_of_the_checks_and_the_handover_applies)
{
    const uint32_t all = 512 + 1024 + 2048;
    static const struct {
        enum glbp_grace checks;
        uint32_t alone, before_reload;
    } cases[] = {
        {GLBP_GRACE_NONE, 0, 1024},
        {GLBP_GRACE_RESPONDING, 512, 1024},
        {GLBP_GRACE_CLOSING, 1024, 1024},
        {GLBP_GRACE_SHORT, 1024, 1024},
        {GLBP_GRACE_LONG, 1024 + 2048, 1024 + 2048},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        handover_asks(GLBP_GRACE_SHORT);
        set_health(0, 0);
        ck_assert_uint_eq(status().report.flags & all, 0);
        report_own((struct glbp_health){.decrement = 100, .grace = cases[i].checks});
        ck_assert_uint_eq(status().report.flags & all, cases[i].before_reload);
        handover_asks(GLBP_GRACE_LONG);
        ck_assert_uint_eq(status().report.flags & all, 1024 + 2048);
        handover_asks(GLBP_GRACE_NONE);
        ck_assert_uint_eq(status().report.flags & all, cases[i].alone);
    }
}
END_TEST

START_TEST(g16_the_operator_decides_what_a_gateway_offers)
{
    report_own((struct glbp_health){.decrement = 100, .maintenance = true});
    ck_assert_int_eq(status().report.panic_weight, 0);
    set_health(100, 0);
    ck_assert_int_eq(status().report.panic_weight, 100);
    command(GLBP_CMD_WEIGHT, 30);
    ck_assert_int_eq(status().report.panic_weight, 30);
    command(GLBP_CMD_WEIGHT, 0);
    ck_assert_int_eq(status().report.panic_weight, 0);
}
END_TEST

START_TEST(g17_a_recovered_gateway_gets_its_weight_in_steps)
{
    lead_with_slow_start();
    ck_assert_uint_eq(weight_of("a"), 100);
    report(&a, false);
    wait_with(5000, &a);
    report(&a, true);
    for (uint32_t weight = 10; weight <= 100; weight += 10) {
        ck_assert_int_eq(weight_of("a"), weight);
        wait_with(1000, &a);
    }
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g17_new_and_undrained_gateways_start_slowly_but_above_zero)
{
    lead_with_slow_start();
    b.msg.report.weight = 3;
    join(&b);
    ck_assert_uint_eq(weight_of("b"), 1);
    a.msg.report.flags |= GLBP_FLAG_DRAINING;
    wait_with(5000, &a);
    report(&a, true);
    ck_assert_uint_eq(weight_of("a"), 10);
}
END_TEST

START_TEST(g17_only_a_failed_gateway_makes_an_agent_restart_start_slowly)
{
    lead_with_slow_start();
    send_goodbye(&a);
    wait_ms(0);
    probe_result("a", _i ? GLBP_PROBE_REFUSED : GLBP_PROBE_ANSWERED, _i ? 0 : 200);
    a.msg.incarnation++;
    a.msg.report.flags = GLBP_FLAG_UNCHECKED;
    join(&a);
    report(&a, true);
    ck_assert_int_eq(weight_of("a"), _i ? 10 : 100);
}
END_TEST

START_TEST(g17_a_lone_agent_that_restarts_keeps_the_weight)
{
    fixture.config.slow_start_ms = 9000;
    restart_bare();
    set_link(GLBP_LINK_UP);
    wait_ms(3 * HOLD);
    set_health(0, 0);
    ck_assert_uint_eq(weight_of("m"), 100);
}
END_TEST

START_TEST(g17_a_renamed_agent_keeps_the_weight)
{
    lead_with_slow_start();
    send_goodbye(&a);
    b = peer_of("b", 1);
    join(&b);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(g17_the_next_leader_resumes)
{
    fixture.config.slow_start_ms = 9000;
    restart();
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    table.gateways[0].ramp_step = 4;
    table.gateways[0].weight = 40;
    table.gateways[0].full_weight = 100;
    send_table(&a, &table);
    send_goodbye(&a);
    wait_ms(1500);
    ck_assert_uint_eq(weight_of("n0"), 50);
}
END_TEST

START_TEST(g3_a_manual_weight_of_0_needs_no_check_results)
{
    lead_with(&a);
    set_health(0, 1);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT, 0), 0);
    wait_with(HELLO, &a);
    ck_assert_uint_eq(weight_of("m"), 0);
    ck_assert(!glbp_has_flag(&fixture.hello.report, GLBP_FLAG_HEALTHY | GLBP_FLAG_UNCHECKED));

    ck_assert_int_eq(command(GLBP_CMD_WEIGHT_AUTO, 0), 0);
    wait_with(HELLO, &a);
    ck_assert_uint_eq(weight_of("m"), 0);
    set_health(0, 0);
    wait_with(HELLO, &a);
    ck_assert_uint_eq(weight_of("m"), 100);
}
END_TEST

TCase *weights_case(void)
{
    TCase *tcase = spec_case("weights");
    tcase_add_test(tcase, g3_a_manual_weight_of_0_needs_no_check_results);
    tcase_add_test(tcase, g12_load_reduces_the_weight_but_keeps_the_gateway_in_rotation);
    tcase_add_test(tcase, g12_a_new_weighting_applies_with_the_next_report);
    tcase_add_test(tcase, g12_a_held_decrement_keeps_a_gateway_in_or_out);
    tcase_add_test(tcase, g16_panic_mode_is_off_by_default);
    tcase_add_test(tcase, g16_below_the_threshold_unhealthy_gateways_stay_in_rotation);
    tcase_add_loop_test(tcase, g16_crashed_lost_and_draining_gateways_stay_out, 0, 3);
    tcase_add_test(tcase, g16_unhealthy_gateways_are_probed_at_once_and_every_hold);
    tcase_add_test(tcase, g16_a_drain_causes_no_panic);
    tcase_add_test(tcase, g22_running_gateways_are_the_fallback_while_none_has_weight);
    tcase_add_loop_test(tcase, g22_crashed_and_draining_gateways_are_no_fallback, 0, 2);
    tcase_add_test(tcase, g22_a_healthy_gateway_that_drains_needs_no_fallback);
    tcase_add_test(tcase, g22_gateways_are_probed_every_hold_only_during_the_outage);
    tcase_add_test(tcase, g16_only_a_failed_gateway_reports_how_it_fails);
    tcase_add_test(tcase, g16_a_hung_gateway_also_reports_an_unclear_failure);
    tcase_add_test(tcase, g16_the_greater_grace_of_the_checks_and_the_handover_applies);
    tcase_add_test(tcase, g16_the_operator_decides_what_a_gateway_offers);
    tcase_add_test(tcase, g17_a_recovered_gateway_gets_its_weight_in_steps);
    tcase_add_test(tcase, g17_new_and_undrained_gateways_start_slowly_but_above_zero);
    tcase_add_loop_test(tcase, g17_only_a_failed_gateway_makes_an_agent_restart_start_slowly, 0, 2);
    tcase_add_test(tcase, g17_a_lone_agent_that_restarts_keeps_the_weight);
    tcase_add_test(tcase, g17_a_renamed_agent_keeps_the_weight);
    tcase_add_test(tcase, g17_the_next_leader_resumes);
    return tcase;
}
