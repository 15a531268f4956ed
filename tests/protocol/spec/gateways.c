/* One gateway: its agent, its URL and its weight (rules G3 to G5, G9, G10 and G12). */
#include <string.h>

#include "fixture.h"

START_TEST(g3_an_agents_report_overrides_probes)
{
    lead_with(&b);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
    b.msg.report.weight = 30;
    (void)send_relay(&c, &b, 0); /* ignored, because c is not a member yet */
    (void)send_hello(&c);
    ck_assert_uint_eq(weight_of("b"), 100);
    (void)send_relay(&c, &b, 0);
    ck_assert_uint_eq(weight_of("b"), 30);
}
END_TEST

START_TEST(g3_manual_drain_and_weight_persist_across_a_restart)
{
    ck_assert_int_eq(command(GLBP_CMD_DRAIN, 0), 0);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT, 40), 0);
    fixture.identity.commands = status().commands;
    restart();
    ck_assert(glbp_has_flag(&fixture.hello.report, GLBP_FLAG_DRAINING));
    ck_assert_uint_eq(fixture.hello.report.weight, 40);
    ck_assert_int_eq(command(GLBP_CMD_UNDRAIN, 0), 0);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT_AUTO, 0), 0);
    fixture.identity.commands = status().commands;
    restart();
    ck_assert(!glbp_has_flag(&fixture.hello.report, GLBP_FLAG_DRAINING));
    ck_assert_uint_eq(fixture.hello.report.weight, 100);
}
END_TEST

/* Stops b's reports: 0 loses its agent, 1 shuts it down, 2 restarts it without check results. */
static void fall_silent(int how)
{
    if (how == 0) {
        wait_with(HOLD, &c);
        ck_assert(!is_alive("b"));
    } else if (how == 1) {
        (void)send_goodbye(&b);
    } else {
        b.msg.incarnation++;
        b.msg.report.flags = GLBP_FLAG_UNCHECKED;
        b.msg.report.weight = 0;
        (void)send_hello(&b);
    }
    wait_ms(0); /* starts a probe */
    ck_assert_str_eq(fixture.probe.node, "b");
}

START_TEST(g4_a_silent_agents_last_reported_state_applies)
{
    b.msg.report.weight = 60;
    lead_with(&b, &c);
    fall_silent(_i);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("b"), 60);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g4_the_local_last_reported_state_survives_a_restart)
{
    lead_with(&b);
    struct glbp_gateway kept[2] = {current_table()->gateways[0], current_table()->gateways[1]};
    struct glbp_table table = *current_table();
    table.gateways = kept;
    fixture.identity.table = &table;
    restart_bare();
    set_health(0, 1); /* one check has no result yet */
    set_link(GLBP_LINK_UP);
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(state_of("m"), GLBP_GATEWAY_DOWN);
    probe_result("m", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("m"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("m"), 100);
}
END_TEST

START_TEST(g4_a_gateway_that_was_down_stays_down)
{
    b.msg.report.flags = 0;
    lead_with(&b, &c);
    fall_silent(_i);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
}
END_TEST

static const struct {
    enum glbp_probe_result result;
    uint32_t status;
    int times; /* probes with this result that take the gateway down */
} answers[] = {
    {GLBP_PROBE_REFUSED, 0, 1},    {GLBP_PROBE_FAILED, 0, 2},     {GLBP_PROBE_ANSWERED, 502, 1},
    {GLBP_PROBE_ANSWERED, 503, 1}, {GLBP_PROBE_ANSWERED, 504, 1}, {GLBP_PROBE_ANSWERED, 404, 2},
};

START_TEST(g4_an_agentless_gateway_is_in_rotation_while_probes_pass)
{
    lead_with(&b, &c);
    fall_silent(1);
    for (int times = 1; times <= answers[_i].times; times++) {
        ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
        probe_result("b", GLBP_PROBE_NONE, 0); /* must not count as a failure */
        probe_result("b", answers[_i].result, answers[_i].status);
    }
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
}
END_TEST

/* A booting host may respond before it is ready. */
START_TEST(g4_only_a_new_agents_checks_restore_its_failed_gateway)
{
    lead_with(&b);
    fall_silent(2);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    b.msg.report.flags = GLBP_FLAG_HEALTHY;
    (void)send_hello(&b);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
}
END_TEST

START_TEST(g5_leader_and_standby_probe_once_a_minute_or_once_per_hello)
{
    if (_i == 0)
        lead_with(&b);
    else
        stand_by(&b);
    wait_with(60000 - HELLO, &b);
    ck_assert_uint_le(fixture.probes, 1);
    reset_counters();
    wait_with(60000, &b);
    ck_assert_uint_eq(fixture.probes, 1);
    ck_assert_str_eq(fixture.probe.node, "b");
    ck_assert_str_eq(fixture.probe.url, b.msg.report.url);
    reset_counters();
    if (_i == 0)
        (void)send_goodbye(&b);
    else
        (void)send_hello(&b);
    /* The standby probes from half a hold of silence on, and would take over after a whole one. */
    wait_ms(_i == 0 ? 8 * HELLO : HOLD - HELLO / 2);
    ck_assert_int_eq(state(), _i == 0 ? GLBP_ACTIVE : GLBP_STANDBY);
    ck_assert_uint_eq(fixture.probes, _i == 0 ? 9 : 2);
}
END_TEST

START_TEST(g5_a_node_in_listen_does_not_probe)
{
    leads(&a, WALL, 1);
    wait_with(3 * 60000, &a, &b);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_uint_eq(fixture.probes, 0);
}
END_TEST

START_TEST(g5_failed_probes_count_early_if_the_url_responded_recently)
{
    if (_i == 2) { /* no response yet, on a host that booted a second ago */
        fixture.now.mono_ms = 1000;
        restart();
    }
    lead_with(&c);
    join(&b);
    if (_i == 0 || _i == 3)
        probe_result("b", GLBP_PROBE_ANSWERED, 200);
    if (_i == 3) /* the response is too old */
        wait_with(2 * 60000, &b, &c);
    wait_with(HOLD / 2, &c); /* b misses two queries */
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    ck_assert_int_eq(state_of("b"), _i == 0 ? GLBP_GATEWAY_DOWN : GLBP_GATEWAY_ACTIVE);
    ck_assert(is_alive("b"));
    wait_with(HOLD / 2, &c);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g5_the_standby_probes_a_dead_leaders_gateway_before_taking_over)
{
    stand_by(&a);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    (void)send_hello(&a);
    for (int ms = 0; ms < HOLD; ms++) {
        size_t before = fixture.probes;
        wait_ms(1);
        if (fixture.probes > before)
            probe_result("a", GLBP_PROBE_FAILED, 0);
    }
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g5_an_unresponsive_url_causes_a_warning)
{
    lead_with(&b);
    probe_result("b", GLBP_PROBE_FAILED, 0);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_URL], 0);
    probe_result("b", GLBP_PROBE_FAILED, 0);
    probe_result("b", GLBP_PROBE_FAILED, 0);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_URL], 1);
    ck_assert_str_eq(fixture.last[GLBP_EV_URL].node, "b");
    ck_assert_uint_eq(fixture.last[GLBP_EV_URL].to, 0);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_uint_eq(fixture.last[GLBP_EV_URL].to, 1);
}
END_TEST

START_TEST(g5_a_url_that_fails_or_cannot_be_probed_is_probed_every_10_s)
{
    lead_with(&b);
    for (int i = 0; i < 2; i++) /* a single failure is checked again after a hello */
        probe_result("b", _i == 0 ? GLBP_PROBE_REFUSED : GLBP_PROBE_NONE, 0);
    reset_counters();
    wait_with(30000, &b);
    ck_assert_uint_eq(fixture.probes, 3);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    reset_counters();
    wait_with(60000, &b);
    ck_assert_uint_eq(fixture.probes, 1);
}
END_TEST

START_TEST(g5_the_warning_is_raised_again_after_the_agent_returns)
{
    struct glbp_member_view view;
    lead_with(&b, &c);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    ck_assert(view_of("b", &view) && view.url_warned);
    wait_with(2 * HOLD, &c);
    ck_assert(!is_alive("b"));
    ck_assert_int_eq(send_hello(&c), GLBP_ACCEPTED);
    reset_counters();
    ck_assert_int_eq(send_hello(&b), GLBP_ACCEPTED);
    wait_with(HOLD, &b, &c);
    ck_assert_uint_eq(fixture.probes, 1);
    ck_assert(view_of("b", &view) && !view.url_warned);
    probe_result("b", GLBP_PROBE_REFUSED, 0);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_URL], 1);
}
END_TEST

START_TEST(g9_a_goodbye_reports_whether_the_gateway_leaves)
{
    fixture.config.leaves = _i == 1;
    restart();
    ck_assert_int_eq(command(GLBP_CMD_SHUTDOWN, 0), 0);
    wait_ms(0);
    ck_assert_uint_eq(fixture.goodbyes, 1);
    struct glbp_message msg;
    const struct glbp_send *send = &fixture.out.sends[0];
    ck_assert_int_eq(glbp_message_read(send->payload, send->len, &msg), GLBP_ACCEPTED);
    ck_assert_int_eq(glbp_has_flag(&msg.report, GLBP_FLAG_LEAVES), _i == 1);
}
END_TEST

/* m follows a through b; a does not hear m. */
START_TEST(g10_a_node_that_the_leader_does_not_hear_relays_its_hellos)
{
    leads(&a, WALL, 1);
    a.hears_m = false;
    hears(&a, &b, 0);
    for (int i = 0; i < 6; i++) {
        follows(&b, &a); /* a's latest announcement */
        wait_with(HELLO, &a, &b);
    }
    reset_counters();
    wait_hello();
    ck_assert_uint_eq(fixture.relays, 1);
    ck_assert(glbp_addr_eq(&fixture.relayed_to, &b.msg.report.addr));
    ck_assert_uint_eq(fixture.hops, 0);
    ck_assert_str_eq(fixture.relayed.node, "m");
    ck_assert_uint_eq(fixture.relayed.report.weight, 100);
}
END_TEST

START_TEST(g10_a_relayed_hello_is_forwarded_towards_the_leader)
{
    leads(&a, WALL, 1);
    (void)send_hello(&a);
    (void)send_hello(&b);
    reset_counters();
    (void)send_relay(&b, &c, 3);
    ck_assert_uint_eq(fixture.relays, 1);
    ck_assert(glbp_addr_eq(&fixture.relayed_to, &a.msg.report.addr));
    ck_assert_uint_eq(fixture.hops, 4);
    ck_assert_str_eq(fixture.relayed.node, "c");
    (void)send_relay(&b, &c, 15);
    ck_assert_uint_eq(fixture.relays, 1);
}
END_TEST

START_TEST(g10_a_signers_unsigned_relay_counts_only_while_a_node_has_no_key)
{
    fixture.config.key = c.msg.report.key = 1;
    b.msg.report.key = _i == 0;
    (void)strcpy(b.msg.report.version, "1");
    (void)strcpy(c.msg.report.version, "1");
    restart();
    lead_with(&b);
    fixture.is_signed = true;
    join(&c);
    fixture.is_signed = false;
    c.msg.report.weight = 30;
    (void)send_relay(&b, &c, 0);
    ck_assert_uint_eq(weight_of("c"), _i == 0 ? 100 : 30); /* rule T4 */
}
END_TEST

START_TEST(g10_the_leader_applies_a_relayed_hello)
{
    lead_with(&b);
    (void)send_relay(&b, &c, 2);
    (void)send_relay(&b, &c, 2);
    ck_assert(is_alive("c"));
    ck_assert_int_eq(state_of("c"), GLBP_GATEWAY_ACTIVE);
    ck_assert_uint_eq(weight_of("c"), 100);
}
END_TEST

START_TEST(g12_failed_checks_reduce_the_weight_with_hysteresis)
{
    fixture.config.weight_lower = 30;
    fixture.config.weight_upper = 80;
    restart();
    static const struct {
        uint32_t decrement;
        bool serves;
    } steps[] = {{70, true}, {71, false}, {21, false}, {20, true}, {100, false}, {0, true}};
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        set_health(steps[i].decrement, 0);
        ck_assert_uint_eq(status().report.weight, 100 - steps[i].decrement);
        ck_assert_int_eq((status().report.flags & GLBP_FLAG_HEALTHY) != 0, steps[i].serves);
    }
}
END_TEST

START_TEST(g12_latency_scales_the_weight_but_never_to_zero)
{
    static const uint32_t latency_us[] = {100, 1000, 1001, 2000, 3000, 4000000};
    static const uint32_t weight[] = {100, 100, 90, 50, 30, 10};
    fixture.config.latency_target_us = 1000;
    restart();
    for (size_t i = 0; i < sizeof(weight) / sizeof(weight[0]); i++) {
        struct glbp_input in = {.kind = GLBP_IN_HEALTH, .now = fixture.now};
        in.as.health.latency_us = latency_us[i];
        ck_assert_int_eq(glbp_group_step(fixture.group, &in, &fixture.out), 0);
        ck_assert_uint_eq(status().report.weight, weight[i]);
        ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
    }
}
END_TEST

START_TEST(g12_a_cleared_manual_weight_does_not_affect_hysteresis)
{
    fixture.config.weight_lower = 50;
    restart();
    set_health(20, 0);
    ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT, 0), 0);
    ck_assert(!(status().report.flags & GLBP_FLAG_HEALTHY));
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT_AUTO, 0), 0);
    ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
}
END_TEST

START_TEST(g9_an_earlier_leave_does_not_apply_after_a_member_returns)
{
    lead_with(&b, &c);
    probe_result("b", GLBP_PROBE_ANSWERED, 200);
    b.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)send_goodbye(&b);
    ck_assert_uint_eq(slot_of("b"), 0);
    wait_with(HELLO, &c);
    b.msg.incarnation++;
    b.msg.report.flags = GLBP_FLAG_HEALTHY;
    wait_with(60000, &b, &c);
    ck_assert_uint_ne(slot_of("b"), 0);
    wait_with(HOLD, &c); /* kill -9 of its agent */
    ck_assert(!is_alive("b"));
    ck_assert_uint_ne(slot_of("b"), 0);
}
END_TEST

START_TEST(g9_the_record_of_a_member_that_left_is_dropped)
{
    lead_with(&a);
    a.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)send_goodbye(&a);
    ck_assert_uint_eq(slot_of("a"), 0);
    wait_ms(10 * 60000);
    struct glbp_member_view view;
    ck_assert(!view_of("a", &view));
}
END_TEST

TCase *gateways_case(void)
{
    TCase *tcase = spec_case("gateways");
    tcase_add_test(tcase, g3_an_agents_report_overrides_probes);
    tcase_add_test(tcase, g3_manual_drain_and_weight_persist_across_a_restart);
    tcase_add_loop_test(tcase, g4_a_silent_agents_last_reported_state_applies, 0, 3);
    tcase_add_test(tcase, g4_the_local_last_reported_state_survives_a_restart);
    tcase_add_loop_test(tcase, g4_a_gateway_that_was_down_stays_down, 0, 3);
    tcase_add_loop_test(tcase, g4_an_agentless_gateway_is_in_rotation_while_probes_pass, 0, 6);
    tcase_add_test(tcase, g4_only_a_new_agents_checks_restore_its_failed_gateway);
    tcase_add_loop_test(tcase, g5_leader_and_standby_probe_once_a_minute_or_once_per_hello, 0, 2);
    tcase_add_test(tcase, g5_a_node_in_listen_does_not_probe);
    tcase_add_loop_test(tcase, g5_failed_probes_count_early_if_the_url_responded_recently, 0, 4);
    tcase_add_test(tcase, g5_the_standby_probes_a_dead_leaders_gateway_before_taking_over);
    tcase_add_test(tcase, g5_an_unresponsive_url_causes_a_warning);
    tcase_add_loop_test(tcase, g5_a_url_that_fails_or_cannot_be_probed_is_probed_every_10_s, 0, 2);
    tcase_add_test(tcase, g5_the_warning_is_raised_again_after_the_agent_returns);
    tcase_add_loop_test(tcase, g9_a_goodbye_reports_whether_the_gateway_leaves, 0, 2);
    tcase_add_test(tcase, g10_a_node_that_the_leader_does_not_hear_relays_its_hellos);
    tcase_add_test(tcase, g10_a_relayed_hello_is_forwarded_towards_the_leader);
    tcase_add_test(tcase, g10_the_leader_applies_a_relayed_hello);
    tcase_add_loop_test(tcase, g10_a_signers_unsigned_relay_counts_only_while_a_node_has_no_key, 0,
                        2);
    tcase_add_test(tcase, g12_failed_checks_reduce_the_weight_with_hysteresis);
    tcase_add_test(tcase, g12_latency_scales_the_weight_but_never_to_zero);
    tcase_add_test(tcase, g12_a_cleared_manual_weight_does_not_affect_hysteresis);
    tcase_add_test(tcase, g9_an_earlier_leave_does_not_apply_after_a_member_returns);
    tcase_add_test(tcase, g9_the_record_of_a_member_that_left_is_dropped);
    return tcase;
}
