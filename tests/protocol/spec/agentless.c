/* Gateways without an agent: how peers probe them (rules G14 and G23) and remove them (rule G15).
 */
#include <string.h>

#include "fixture.h"

static const struct glbp_peer_check CHECK = {"/health", 2000, 3};

static void stop_agent_with_check(void)
{
    a.msg.report.check = CHECK;
    lead_with(&a);
    send_goodbye(&a);
    wait_ms(0);
}

static int evict(const char *node)
{
    return step(&(struct glbp_input){.kind = GLBP_IN_COMMAND,
                                     .as.command = {.command = GLBP_CMD_EVICT, .node = node}});
}

/* m follows a, whose table lists n0 without an agent. */
static struct glbp_table follow_with_agentless_gateway(void)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    strcpy(table.gateways[0].url, "http://n0.example/bff/");
    table.gateways[0].agent = GLBP_AGENT_LOST;
    table.gateways[0].check = CHECK;
    send_table(&a, &table);
    return table;
}

START_TEST(g14_the_check_is_advertised)
{
    fixture.config.check = CHECK;
    ck_assert_int_eq(reconfigure(), 0);
    wait_hello();
    ck_assert(glbp_peer_check_eq(&fixture.hello.report.check, &CHECK));
}
END_TEST

START_TEST(g14_peers_use_the_health_path_and_timeout)
{
    stop_agent_with_check();
    ck_assert_str_eq(fixture.probe.url, "http://10.0.0.1:3000/health");
    ck_assert(fixture.probe.use_get);
    ck_assert_int_eq(fixture.probe.timeout_ms, 2000);
}
END_TEST

START_TEST(g14_a_node_that_never_heard_the_agent_learns_the_check_from_the_table)
{
    follow_with_agentless_gateway();
    wait_with(HELLO, &a);
    ck_assert_str_eq(fixture.probe.url, "http://n0.example/bff/health");
    ck_assert_int_eq(fixture.probe.timeout_ms, 2000);
}
END_TEST

START_TEST(g14_a_changed_check_is_published_and_probed)
{
    lead_with(&a);
    a.msg.report.check = CHECK;
    wait_with(1, &a);
    ck_assert(glbp_peer_check_eq(&gateway("a")->check, &CHECK));
    ck_assert_str_eq(fixture.probe.url, "http://10.0.0.1:3000/health");
}
END_TEST

START_TEST(g14_the_gateway_goes_down_after_fall_failures)
{
    static const uint32_t statuses[] = {0, 404, 500, 503};
    stop_agent_with_check();
    for (uint32_t i = 0; i < CHECK.fall; i++) {
        ck_assert_uint_eq(weight_of("a"), 100);
        probe_result("a", _i == 0 ? GLBP_PROBE_LATE : GLBP_PROBE_ANSWERED, statuses[_i]);
    }
    ck_assert_uint_eq(weight_of("a"), 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 204);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g14_a_server_error_never_becomes_the_usual_status)
{
    a.msg.report.check = CHECK;
    lead_with(&a);
    probe_result("a", GLBP_PROBE_ANSWERED, 500);
    send_goodbye(&a);
    wait_ms(0);
    for (uint32_t i = 0; i < CHECK.fall; i++)
        probe_result("a", GLBP_PROBE_ANSWERED, 500);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g14_a_hidden_or_rate_limited_path_is_no_failure)
{
    a.msg.report.check = CHECK;
    lead_with(&a);
    probe_result("a", GLBP_PROBE_ANSWERED, 403);
    probe_result("a", GLBP_PROBE_ANSWERED, 429);
    send_goodbye(&a);
    wait_ms(0);
    for (uint32_t i = 0; i < CHECK.fall; i++)
        probe_result("a", GLBP_PROBE_ANSWERED, _i ? 403 : 429);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g14_an_unreachable_host_goes_down_regardless_of_fall)
{
    stop_agent_with_check();
    probe_result("a", GLBP_PROBE_FAILED, 0);
    probe_result("a", GLBP_PROBE_FAILED, 0);
    ck_assert_uint_eq(weight_of("a"), 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    probe_result("a", GLBP_PROBE_ANSWERED, 502);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g14_after_sudden_silence_the_check_timeout_needs_a_first_response)
{
    a.msg.report.check = CHECK;
    a.msg.report.latency_us = 300000;
    lead_with(&a);
    wait_ms(HOLD);
    ck_assert_int_eq(fixture.probe.timeout_ms, 0);
    ck_assert_int_eq(fixture.probe.grace_ms, 1200);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(HELLO);
    ck_assert_int_eq(fixture.probe.timeout_ms, 2000);
}
END_TEST

START_TEST(g14_an_invalid_check_is_rejected)
{
    static const struct glbp_peer_check invalid[] = {
        {".other.test/", 1, 1}, {"/", 60001, 1}, {"/", 1, 101}, {"/too-long", 1, 1}};
    size_t len = strlen(a.msg.report.url);
    if (_i == 3)
        memset(a.msg.report.url + len, '/', GLBP_URL_MAX - len);
    a.msg.report.check = invalid[_i];
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_RANGE);
}
END_TEST

START_TEST(g15_the_leader_evicts_even_the_last_gateway_until_its_agent_returns)
{
    stop_agent_with_check();
    set_health(100, 0);
    ck_assert_int_eq(evict("a"), 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    ck_assert_ptr_null(gateway("a"));
    a.msg.incarnation++;
    join(&a);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g15_the_leader_carries_out_the_request_of_a_member)
{
    lead_with(&a, &b, &c);
    send_goodbye(&c);
    b.msg.report.evict = glbp_name_tag("a");
    send_hello(&b);
    ck_assert_uint_eq(weight_of("a"), 100); /* its agent is alive */
    send_goodbye(&a);
    send_hello(&b);
    ck_assert_ptr_null(gateway("a"));
    ck_assert_uint_eq(weight_of("c"), 100);
}
END_TEST

START_TEST(g15_a_request_is_repeated_until_it_is_done_or_expires)
{
    struct glbp_table table = follow_with_agentless_gateway();
    ck_assert_int_eq(evict("n0"), 0);
    wait_with(HOLD, &a);
    ck_assert_uint_eq(fixture.hello.report.evict, glbp_name_tag("n0"));
    table = table_of("a", WALL + 1, table.stamp.version + 1, 1);
    if (_i == 0)
        send_table(&a, &table);
    wait_with(_i == 0 ? HOLD : 3 * HOLD, &a);
    ck_assert_uint_eq(fixture.hello.report.evict, 0);
}
END_TEST

START_TEST(g15_unknown_gateways_and_those_with_an_agent_are_refused)
{
    lead_with(&a);
    ck_assert_int_eq(evict("a"), GLBP_E_REFUSED);
    ck_assert_int_eq(evict("nobody"), GLBP_E_REFUSED);
}
END_TEST

static void fail_probes(enum glbp_probe_result result, uint32_t status)
{
    for (uint32_t i = 0; i < CHECK.fall; i++)
        probe_result("a", result, status);
    wait_ms(0);
}

START_TEST(g20_the_table_has_the_grace_period_that_the_probes_ask_for)
{
    static const struct {
        enum glbp_probe_result result;
        uint32_t status, flag;
    } cases[] = {
        {GLBP_PROBE_REFUSED, 0, 0},    {GLBP_PROBE_ANSWERED, 502, 0},
        {GLBP_PROBE_ANSWERED, 503, 1}, {GLBP_PROBE_ANSWERED, 504, 32},
        {GLBP_PROBE_LATE, 0, 32},      {GLBP_PROBE_FAILED, 0, 32},
    };
    stop_agent_with_check();
    fail_probes(cases[_i].result, cases[_i].status);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_DOWN);
    ck_assert_uint_eq(gateway("a")->reported_flags, GLBP_FLAG_HEALTHY + cases[_i].flag);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(0);
    ck_assert_uint_eq(gateway("a")->reported_flags, GLBP_FLAG_HEALTHY);
}
END_TEST

START_TEST(g20_the_period_only_grows_until_a_refusal_ends_it)
{
    stop_agent_with_check();
    fail_probes(GLBP_PROBE_ANSWERED, 503);
    fail_probes(GLBP_PROBE_LATE, 0);
    fail_probes(GLBP_PROBE_ANSWERED, 503);
    ck_assert_int_eq(glbp_grace_from_entry(gateway("a")->reported_flags), GLBP_GRACE_LONG);
    fail_probes(GLBP_PROBE_REFUSED, 0);
    ck_assert_int_eq(glbp_grace_from_entry(gateway("a")->reported_flags), GLBP_GRACE_NONE);
    fail_probes(GLBP_PROBE_LATE, 0);
    ck_assert_int_eq(glbp_grace_from_entry(gateway("a")->reported_flags), GLBP_GRACE_NONE);
}
END_TEST

START_TEST(g20_the_next_leader_continues_the_period)
{
    struct glbp_table table = follow_with_agentless_gateway();
    table.stamp.version++;
    table.gateways[0].state = GLBP_GATEWAY_DOWN;
    table.gateways[0].reported_flags = GLBP_PROBED_LONG_GRACE | (_i == 0 ? GLBP_FLAG_HEALTHY : 0);
    send_table(&a, &table);
    send_goodbye(&a);
    wait_ms(2 * (uint64_t)HOLD);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_str_eq(current_table()->stamp.avg, "m");
    ck_assert_int_eq(glbp_grace_from_entry(gateway("n0")->reported_flags), GLBP_GRACE_LONG);
}
END_TEST

static void lose_host_of_a(void)
{
    a.msg.report.check = CHECK;
    lead_with(&a);
    wait_ms(2 * (uint64_t)HOLD);
    probe_finds_no_host("a");
    probe_finds_no_host("a");
    wait_ms(0);
}

START_TEST(g23_no_probe_restores_a_gateway_whose_host_was_gone)
{
    lose_host_of_a();
    ck_assert_uint_ne(gateway("a")->reported_flags & GLBP_PROBED_HOST_GONE, 0);
    if (_i == 1) /* the other machine boots before its app listens */
        probe_result("a", GLBP_PROBE_REFUSED, 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(HOLD);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g23_the_agent_restores_such_a_gateway_for_good)
{
    lose_host_of_a();
    wait_with(HOLD, &a);
    ck_assert_uint_eq(weight_of("a"), 100);

    send_goodbye(&a);
    wait_ms(0);
    probe_result("a", GLBP_PROBE_REFUSED, 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(0);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g23_a_bff_that_restarts_without_its_agent_returns)
{
    static const enum glbp_probe_result results[] = {GLBP_PROBE_REFUSED, GLBP_PROBE_FAILED,
                                                     GLBP_PROBE_LATE};
    stop_agent_with_check();
    probe_finds_no_host("a"); /* a single lost probe shows nothing */
    fail_probes(results[_i], 0);
    probe_finds_no_host("a");
    ck_assert_uint_eq(weight_of("a"), 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(0);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

/* The gateway has long run without its agent. Then probes find no host for `duration_ms`, and the
 * next one passes. */
static void interrupt_probes_of_a(uint64_t duration_ms)
{
    stop_agent_with_check();
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(10 * (uint64_t)HOLD);
    probe_finds_no_host("a");
    wait_ms(duration_ms);
    probe_finds_no_host("a");
    wait_ms(0);
    ck_assert_uint_eq(weight_of("a"), 0);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(0);
}

START_TEST(g23_a_gateway_without_an_agent_returns_after_a_short_network_fault)
{
    interrupt_probes_of_a(9000);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g23_a_host_that_goes_long_after_its_agent_stays_out)
{
    interrupt_probes_of_a(10000);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g23_panic_mode_does_not_use_a_host_that_was_gone)
{
    fixture.config.panic_threshold = 100;
    restart();
    a.msg.report.flags &= ~GLBP_FLAG_HEALTHY;
    a.msg.report.weight = 0;
    a.msg.report.panic_weight = 100;
    lose_host_of_a();
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_ms(HOLD);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g23_the_next_leader_knows_whether_the_host_was_gone)
{
    struct glbp_table table = follow_with_agentless_gateway();
    table.stamp.version++;
    table.gateways[0].state = GLBP_GATEWAY_DOWN;
    table.gateways[0].reported_flags = GLBP_FLAG_HEALTHY | (_i == 0 ? GLBP_PROBED_HOST_GONE : 0);
    send_table(&a, &table);
    send_goodbye(&a);
    wait_ms(2 * (uint64_t)HOLD);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    probe_result("n0", GLBP_PROBE_ANSWERED, 200);
    wait_ms(0);
    ck_assert_int_eq(state_of("n0"), _i == 0 ? GLBP_GATEWAY_DOWN : GLBP_GATEWAY_SUSPECT);
}
END_TEST

/* Lets a lead for `ms`, while m listens. Then a's agent stops, and m leads again. `other` is heard
 * throughout, unless it is NULL. */
static void listen_and_lead_again(uint64_t ms, struct peer *other)
{
    leads(&a, WALL - 1, 5);
    wait_with(ms, &a, other);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    (void)send_goodbye(&a);
    reset_counters();
    wait_with(HOLD, other);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}

static enum glbp_gateway_state state_after_probes(const char *node, uint32_t status)
{
    probe_result(node, GLBP_PROBE_ANSWERED, status);
    probe_result(node, GLBP_PROBE_ANSWERED, status);
    return state_of(node);
}

START_TEST(g4_a_status_may_have_changed_while_this_node_listened)
{
    lead_with(&a);
    listen_and_lead_again(_i == 0 ? 5000 : 600000, NULL);
    ck_assert_int_eq(state_after_probes("a", 302), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g4_a_former_listener_still_takes_out_a_gateway_that_returns_500)
{
    lead_with(&a);
    listen_and_lead_again(600000, NULL);
    ck_assert_int_eq(state_after_probes("a", _i == 0 ? 200 : 302), GLBP_GATEWAY_SUSPECT);
    ck_assert_int_eq(state_after_probes("a", 500), GLBP_GATEWAY_DOWN);
}
END_TEST

/* Some proxies return 404 once their last upstream is gone. */
START_TEST(g4_a_status_that_is_seen_again_counts_again)
{
    lead_with(&a);
    listen_and_lead_again(5000, NULL);
    ck_assert_int_eq(state_after_probes("a", 200), GLBP_GATEWAY_SUSPECT);
    ck_assert_int_eq(state_after_probes("a", 404), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g4_the_status_of_a_gateway_without_an_agent_outlasts_listening)
{
    lead_with(&a, &b);
    (void)send_goodbye(&b);
    listen_and_lead_again(5000, NULL);
    ck_assert_int_eq(state_after_probes("b", 404), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g4_a_former_listener_learns_the_status_again_at_once)
{
    lead_with(&a, &b);
    a.msg.report.flags |= GLBP_FLAG_LEAVES; /* so that only b is left to probe */
    listen_and_lead_again(5000, &b);
    ck_assert_str_eq(fixture.probe.node, "b");
    probe_result("b", GLBP_PROBE_ANSWERED, 302);
    (void)send_goodbye(&b);
    wait_ms(HELLO);
    ck_assert_int_eq(state_after_probes("b", 302), GLBP_GATEWAY_SUSPECT);
    ck_assert_int_eq(state_after_probes("b", 404), GLBP_GATEWAY_DOWN);
}
END_TEST

enum usual_status { USUAL_OUTDATED, USUAL_UNKNOWN };

/* m listens to a, which takes out the gateway of b `after_ms` after b's agent has stopped. Then a's
 * agent stops too, and m leads. If m has led before, it saw b return 200 at that time. */
static void inherit_a_failed_gateway(enum usual_status usual, uint64_t after_ms)
{
    if (usual == USUAL_OUTDATED)
        lead_with(&a, &b);
    leads(&a, WALL - 1, 5);
    b.follows_m = false;
    wait_with(5000, &a, &b);
    (void)send_goodbye(&b);
    wait_with(after_ms, &a);

    struct glbp_table table = table_of("a", WALL + 99999, 1, 1);
    strcpy(table.head.standby, "");
    strcpy(table.gateways[0].node, "b");
    strcpy(table.gateways[0].url, b.msg.report.url);
    table.gateways[0].agent = GLBP_AGENT_LEFT;
    table.gateways[0].state = GLBP_GATEWAY_DOWN;
    send_table(&a, &table);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);

    (void)send_goodbye(&a);
    wait_ms(2 * (uint64_t)HOLD);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_str_eq(current_table()->stamp.avg, "m");
}

START_TEST(g4_a_new_leader_does_not_bring_back_a_failed_gateway)
{
    inherit_a_failed_gateway(_i % 2, _i < 2 ? 5000 : HELLO);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    ck_assert_int_eq(state_after_probes("b", 404), GLBP_GATEWAY_DOWN);
    ck_assert_int_eq(state_after_probes("b", 500), GLBP_GATEWAY_DOWN);
}
END_TEST

START_TEST(g4_a_new_leader_restores_a_gateway_that_recovers)
{
    static const uint32_t statuses[] = {200, 302, 401};
    inherit_a_failed_gateway(_i % 2, 5000);
    ck_assert_int_eq(state_after_probes("b", statuses[_i / 2]), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g4_a_changed_status_restores_a_gateway_that_this_leader_took_out)
{
    lead_with(&a);
    listen_and_lead_again(5000, NULL);
    ck_assert_int_eq(state_after_probes("a", 302), GLBP_GATEWAY_SUSPECT);
    ck_assert_int_eq(state_after_probes("a", 502), GLBP_GATEWAY_DOWN);
    ck_assert_int_eq(state_after_probes("a", 302), GLBP_GATEWAY_SUSPECT);
}
END_TEST

/* 404 may be the usual status. Probes cannot show that, so only the agent can restore the gateway,
 * and the last leader's finding no longer counts then. */
START_TEST(g4_an_agent_restores_a_gateway_whose_404_is_in_doubt)
{
    inherit_a_failed_gateway(_i, 5000);
    b.msg.incarnation++;
    wait_with(HOLD, &b);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_ACTIVE);
    (void)send_goodbye(&b);
    wait_ms(HELLO);
    ck_assert_int_eq(state_after_probes("b", 404), GLBP_GATEWAY_SUSPECT);
}
END_TEST

TCase *agentless_case(void)
{
    TCase *tcase = spec_case("agentless");
    tcase_add_test(tcase, g14_the_check_is_advertised);
    tcase_add_test(tcase, g14_peers_use_the_health_path_and_timeout);
    tcase_add_test(tcase, g14_a_node_that_never_heard_the_agent_learns_the_check_from_the_table);
    tcase_add_test(tcase, g14_a_changed_check_is_published_and_probed);
    tcase_add_loop_test(tcase, g14_the_gateway_goes_down_after_fall_failures, 0, 4);
    tcase_add_test(tcase, g14_a_server_error_never_becomes_the_usual_status);
    tcase_add_loop_test(tcase, g14_a_hidden_or_rate_limited_path_is_no_failure, 0, 2);
    tcase_add_test(tcase, g14_an_unreachable_host_goes_down_regardless_of_fall);
    tcase_add_test(tcase, g14_after_sudden_silence_the_check_timeout_needs_a_first_response);
    tcase_add_loop_test(tcase, g14_an_invalid_check_is_rejected, 0, 4);
    tcase_add_test(tcase, g15_the_leader_evicts_even_the_last_gateway_until_its_agent_returns);
    tcase_add_test(tcase, g15_the_leader_carries_out_the_request_of_a_member);
    tcase_add_loop_test(tcase, g15_a_request_is_repeated_until_it_is_done_or_expires, 0, 2);
    tcase_add_test(tcase, g15_unknown_gateways_and_those_with_an_agent_are_refused);
    tcase_add_loop_test(tcase, g20_the_table_has_the_grace_period_that_the_probes_ask_for, 0, 6);
    tcase_add_test(tcase, g20_the_period_only_grows_until_a_refusal_ends_it);
    tcase_add_loop_test(tcase, g20_the_next_leader_continues_the_period, 0, 2);
    tcase_add_loop_test(tcase, g4_a_status_may_have_changed_while_this_node_listened, 0, 2);
    tcase_add_loop_test(tcase, g4_a_former_listener_still_takes_out_a_gateway_that_returns_500, 0,
                        2);
    tcase_add_test(tcase, g4_a_status_that_is_seen_again_counts_again);
    tcase_add_test(tcase, g4_the_status_of_a_gateway_without_an_agent_outlasts_listening);
    tcase_add_test(tcase, g4_a_former_listener_learns_the_status_again_at_once);
    tcase_add_loop_test(tcase, g4_a_new_leader_does_not_bring_back_a_failed_gateway, 0, 4);
    tcase_add_loop_test(tcase, g4_a_new_leader_restores_a_gateway_that_recovers, 0, 6);
    tcase_add_test(tcase, g4_a_changed_status_restores_a_gateway_that_this_leader_took_out);
    tcase_add_loop_test(tcase, g4_an_agent_restores_a_gateway_whose_404_is_in_doubt, 0, 2);
    tcase_add_loop_test(tcase, g23_no_probe_restores_a_gateway_whose_host_was_gone, 0, 2);
    tcase_add_test(tcase, g23_the_agent_restores_such_a_gateway_for_good);
    tcase_add_loop_test(tcase, g23_a_bff_that_restarts_without_its_agent_returns, 0, 3);
    tcase_add_test(tcase, g23_a_gateway_without_an_agent_returns_after_a_short_network_fault);
    tcase_add_test(tcase, g23_a_host_that_goes_long_after_its_agent_stays_out);
    tcase_add_test(tcase, g23_panic_mode_does_not_use_a_host_that_was_gone);
    tcase_add_loop_test(tcase, g23_the_next_leader_knows_whether_the_host_was_gone, 0, 2);
    return tcase;
}
