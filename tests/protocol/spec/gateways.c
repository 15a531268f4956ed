/* One gateway: its agent, its URL and its weight (rules G3 to G5, G9, G10 and G12). */
#include <string.h>

#include "rig.h"

START_TEST(g3_the_word_of_an_agent_counts_more_than_its_url)
{
    lead_with(&b);
    answer("b", GLBP_PROBE_REFUSED, 0);
    answer("b", GLBP_PROBE_REFUSED, 0);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
    b.msg.report.weight = 30;
    (void)say_relay(&c, &b, 0); /* ignored, because c is not a member yet */
    (void)say(&c);
    ck_assert_uint_eq(weight_of("b"), 100);
    (void)say_relay(&c, &b, 0);
    ck_assert_uint_eq(weight_of("b"), 30);
}
END_TEST

START_TEST(g3_commands_are_kept_over_a_restart)
{
    ck_assert_int_eq(command(GLBP_CMD_DRAIN, 0), 0);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT, 40), 0);
    rig.identity.commands = status().commands;
    restart();
    ck_assert(glbp_has_flag(&rig.hello.report, GLBP_FLAG_DRAINING));
    ck_assert_uint_eq(rig.hello.report.weight, 40);
    ck_assert_int_eq(command(GLBP_CMD_UNDRAIN, 0), 0);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT_AUTO, 0), 0);
    rig.identity.commands = status().commands;
    restart();
    ck_assert(!glbp_has_flag(&rig.hello.report, GLBP_FLAG_DRAINING));
    ck_assert_uint_eq(rig.hello.report.weight, 100);
}
END_TEST

/* Stops b's reports: 0 loses its agent, 1 shuts it down, 2 restarts it without check results. */
static void fall_silent(int how)
{
    if (how == 0) {
        wait_with(HOLD, &c);
        ck_assert(!is_alive("b"));
    } else if (how == 1) {
        (void)say_goodbye(&b);
    } else {
        b.msg.incarnation++;
        b.msg.report.flags = GLBP_FLAG_UNCHECKED;
        b.msg.report.weight = 0;
        (void)say(&b);
    }
    wait_ms(0); /* starts a probe */
    ck_assert_str_eq(rig.probe.node, "b");
}

START_TEST(g4_the_last_word_of_a_silent_agent_stays_in_force)
{
    b.msg.report.weight = 60;
    lead_with(&b, &c);
    fall_silent(_i);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("b"), 60);
    answer("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g4_the_own_last_word_stays_in_force_over_a_restart)
{
    lead_with(&b);
    struct glbp_gateway kept[2] = {held()->gateways[0], held()->gateways[1]};
    struct glbp_table table = *held();
    table.gateways = kept;
    rig.identity.table = &table;
    restart_bare();
    set_health(0, 1); /* one check has no result yet */
    set_link(GLBP_LINK_UP);
    wait_ms(3 * HELLO);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(state_of("m"), GLBP_GATEWAY_DOWN);
    answer("m", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("m"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("m"), 100);
}
END_TEST

START_TEST(g4_a_gateway_that_was_down_stays_down)
{
    b.msg.report.flags = 0;
    lead_with(&b, &c);
    fall_silent(_i);
    answer("b", GLBP_PROBE_ANSWERED, 200);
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

START_TEST(g4_a_silent_agents_gateway_serves_while_its_url_answers_as_before)
{
    lead_with(&b, &c);
    fall_silent(1);
    for (int times = 1; times <= answers[_i].times; times++) {
        ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
        answer("b", GLBP_PROBE_NONE, 0); /* must not count as a failure */
        answer("b", answers[_i].result, answers[_i].status);
    }
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    answer("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_SUSPECT);
}
END_TEST

/* A booting host may respond before it is ready. */
START_TEST(g4_after_a_failure_a_new_agent_has_to_speak_for_its_gateway)
{
    lead_with(&b);
    fall_silent(2);
    answer("b", GLBP_PROBE_REFUSED, 0);
    answer("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    b.msg.report.flags = GLBP_FLAG_HEALTHY;
    (void)say(&b);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
}
END_TEST

START_TEST(g5_avg_and_standby_ask_once_a_minute_or_once_per_hello)
{
    if (_i == 0)
        lead_with(&b);
    else
        stand_by(&b);
    wait_with(60000 - HELLO, &b);
    ck_assert_uint_le(rig.probes, 1);
    forget();
    wait_with(60000, &b);
    ck_assert_uint_eq(rig.probes, 1);
    ck_assert_str_eq(rig.probe.node, "b");
    ck_assert_str_eq(rig.probe.url, b.msg.report.url);
    forget();
    if (_i == 0)
        (void)say_goodbye(&b);
    else
        wait_ms(HOLD - 1);
    forget();
    wait_ms(_i == 0 ? 8 * HELLO : 0);
    ck_assert_uint_eq(rig.probes, _i == 0 ? 9 : 0);
}
END_TEST

START_TEST(g5_others_ask_nobody)
{
    leads(&a, WALL, 1);
    wait_with(3 * 60000, &a, &b);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_uint_eq(rig.probes, 0);
}
END_TEST

START_TEST(g5_a_url_that_answered_lately_counts_before_its_agent_is_lost)
{
    if (_i == 2) { /* no response yet, on a host that booted a second ago */
        rig.now.mono_ms = 1000;
        restart();
    }
    lead_with(&c);
    join(&b);
    if (_i == 0 || _i == 3)
        answer("b", GLBP_PROBE_ANSWERED, 200);
    if (_i == 3) /* the response is too old */
        wait_with(2 * 60000, &b, &c);
    wait_with(HOLD / 2, &c); /* b misses two queries */
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
    answer("b", GLBP_PROBE_REFUSED, 0);
    ck_assert_int_eq(state_of("b"), _i == 0 ? GLBP_GATEWAY_DOWN : GLBP_GATEWAY_ACTIVE);
    ck_assert(is_alive("b"));
    wait_with(HOLD / 2, &c);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g5_the_standby_knows_of_the_gateway_of_a_dead_avg)
{
    stand_by(&a);
    answer("a", GLBP_PROBE_ANSWERED, 200);
    (void)say(&a);
    for (int ms = 0; ms < HOLD; ms++) {
        size_t before = rig.probes;
        wait_ms(1);
        if (rig.probes > before)
            answer("a", GLBP_PROBE_FAILED, 0);
    }
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g5_a_url_that_does_not_answer_is_told)
{
    lead_with(&b);
    answer("b", GLBP_PROBE_FAILED, 0);
    ck_assert_uint_eq(rig.seen[GLBP_EV_URL], 0);
    answer("b", GLBP_PROBE_FAILED, 0);
    answer("b", GLBP_PROBE_FAILED, 0);
    ck_assert_uint_eq(rig.seen[GLBP_EV_URL], 1);
    ck_assert_str_eq(rig.last[GLBP_EV_URL].node, "b");
    ck_assert_uint_eq(rig.last[GLBP_EV_URL].to, 0);
    answer("b", GLBP_PROBE_ANSWERED, 200);
    ck_assert_uint_eq(rig.last[GLBP_EV_URL].to, 1);
}
END_TEST

START_TEST(g9_a_goodbye_says_whether_the_gateway_leaves)
{
    rig.config.leaves = _i == 1;
    restart();
    ck_assert_int_eq(command(GLBP_CMD_SHUTDOWN, 0), 0);
    wait_ms(0);
    ck_assert_uint_eq(rig.goodbyes, 1);
    struct glbp_message msg;
    const struct glbp_send *send = &rig.out.sends[0];
    ck_assert_int_eq(glbp_message_read(send->payload, send->len, &msg), GLBP_ACCEPTED);
    ck_assert_int_eq(glbp_has_flag(&msg.report, GLBP_FLAG_LEAVES), _i == 1);
}
END_TEST

/* m follows a through b; a does not hear m. */
START_TEST(g10_a_node_that_its_avg_does_not_hear_speaks_through_others)
{
    leads(&a, WALL, 1);
    a.hears_m = false;
    hears(&a, &b, 0);
    follows(&b, &a);
    wait_with(6 * HELLO, &a, &b);
    forget();
    wait_hello();
    ck_assert_uint_eq(rig.relays, 1);
    ck_assert(glbp_addr_eq(&rig.relayed_to, &b.msg.report.addr));
    ck_assert_uint_eq(rig.hops, 0);
    ck_assert_str_eq(rig.relayed.node, "m");
    ck_assert_uint_eq(rig.relayed.report.weight, 100);
}
END_TEST

START_TEST(g10_a_relayed_hello_is_passed_on_towards_the_avg)
{
    leads(&a, WALL, 1);
    (void)say(&a);
    (void)say(&b);
    forget();
    (void)say_relay(&b, &c, 3);
    ck_assert_uint_eq(rig.relays, 1);
    ck_assert(glbp_addr_eq(&rig.relayed_to, &a.msg.report.addr));
    ck_assert_uint_eq(rig.hops, 4);
    ck_assert_str_eq(rig.relayed.node, "c");
    (void)say_relay(&b, &c, 15);
    ck_assert_uint_eq(rig.relays, 1);
}
END_TEST

START_TEST(g10_an_unsigned_relay_speaks_for_a_signer_only_while_one_has_no_key)
{
    rig.config.key = c.msg.report.key = 1;
    b.msg.report.key = _i == 0;
    (void)strcpy(b.msg.report.version, "1");
    (void)strcpy(c.msg.report.version, "1");
    restart();
    lead_with(&b);
    rig.is_signed = true;
    join(&c);
    rig.is_signed = false;
    c.msg.report.weight = 30;
    (void)say_relay(&b, &c, 0);
    ck_assert_uint_eq(weight_of("c"), _i == 0 ? 100 : 30); /* rule T4 */
}
END_TEST

START_TEST(g10_a_relayed_hello_counts_for_the_avg)
{
    lead_with(&b);
    (void)say_relay(&b, &c, 2);
    (void)say_relay(&b, &c, 2);
    ck_assert(is_alive("c"));
    ck_assert_int_eq(state_of("c"), GLBP_GATEWAY_ACTIVE);
    ck_assert_uint_eq(weight_of("c"), 100);
}
END_TEST

START_TEST(g12_checks_take_their_decrements_with_hysteresis)
{
    rig.config.weight_lower = 30;
    rig.config.weight_upper = 80;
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

START_TEST(g12_latency_scales_the_weight_but_never_to_nothing)
{
    static const uint32_t latency_us[] = {100, 1000, 1001, 2000, 3000, 4000000};
    static const uint32_t weight[] = {100, 100, 90, 50, 30, 10};
    rig.config.latency_target_us = 1000;
    restart();
    for (size_t i = 0; i < sizeof(weight) / sizeof(weight[0]); i++) {
        struct glbp_input in = {.kind = GLBP_IN_HEALTH, .now = rig.now};
        in.as.health.latency_us = latency_us[i];
        ck_assert_int_eq(glbp_group_step(rig.group, &in, &rig.out), 0);
        ck_assert_uint_eq(status().report.weight, weight[i]);
        ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
    }
}
END_TEST

START_TEST(g12_a_command_that_is_taken_back_leaves_no_trace)
{
    rig.config.weight_lower = 50;
    restart();
    set_health(20, 0);
    ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT, 0), 0);
    ck_assert(!(status().report.flags & GLBP_FLAG_HEALTHY));
    ck_assert_int_eq(command(GLBP_CMD_WEIGHT_AUTO, 0), 0);
    ck_assert(status().report.flags & GLBP_FLAG_HEALTHY);
}
END_TEST

START_TEST(g9_one_that_came_back_has_not_left)
{
    lead_with(&b, &c);
    answer("b", GLBP_PROBE_ANSWERED, 200);
    b.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)say_goodbye(&b);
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

START_TEST(g9_one_that_left_for_good_is_no_member_any_more)
{
    lead_with(&a);
    a.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)say_goodbye(&a);
    ck_assert_uint_eq(slot_of("a"), 0);
    wait_ms(10 * 60000);
    struct glbp_member_view view;
    ck_assert(!view_of("a", &view));
}
END_TEST

TCase *gateways_case(void)
{
    TCase *tcase = spec_case("gateways");
    tcase_add_test(tcase, g3_the_word_of_an_agent_counts_more_than_its_url);
    tcase_add_test(tcase, g3_commands_are_kept_over_a_restart);
    tcase_add_loop_test(tcase, g4_the_last_word_of_a_silent_agent_stays_in_force, 0, 3);
    tcase_add_test(tcase, g4_the_own_last_word_stays_in_force_over_a_restart);
    tcase_add_loop_test(tcase, g4_a_gateway_that_was_down_stays_down, 0, 3);
    tcase_add_loop_test(tcase, g4_a_silent_agents_gateway_serves_while_its_url_answers_as_before, 0,
                        6);
    tcase_add_test(tcase, g4_after_a_failure_a_new_agent_has_to_speak_for_its_gateway);
    tcase_add_loop_test(tcase, g5_avg_and_standby_ask_once_a_minute_or_once_per_hello, 0, 2);
    tcase_add_test(tcase, g5_others_ask_nobody);
    tcase_add_loop_test(tcase, g5_a_url_that_answered_lately_counts_before_its_agent_is_lost, 0, 4);
    tcase_add_test(tcase, g5_the_standby_knows_of_the_gateway_of_a_dead_avg);
    tcase_add_test(tcase, g5_a_url_that_does_not_answer_is_told);
    tcase_add_loop_test(tcase, g9_a_goodbye_says_whether_the_gateway_leaves, 0, 2);
    tcase_add_test(tcase, g10_a_node_that_its_avg_does_not_hear_speaks_through_others);
    tcase_add_test(tcase, g10_a_relayed_hello_is_passed_on_towards_the_avg);
    tcase_add_test(tcase, g10_a_relayed_hello_counts_for_the_avg);
    tcase_add_loop_test(tcase, g10_an_unsigned_relay_speaks_for_a_signer_only_while_one_has_no_key,
                        0, 2);
    tcase_add_test(tcase, g12_checks_take_their_decrements_with_hysteresis);
    tcase_add_test(tcase, g12_latency_scales_the_weight_but_never_to_nothing);
    tcase_add_test(tcase, g12_a_command_that_is_taken_back_leaves_no_trace);
    tcase_add_test(tcase, g9_one_that_came_back_has_not_left);
    tcase_add_test(tcase, g9_one_that_left_for_good_is_no_member_any_more);
    return tcase;
}
