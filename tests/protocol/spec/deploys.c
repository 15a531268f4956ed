/* The order of drains (rule G8), hidden health paths (rule G14) and shared probe results (G18). */
#include <string.h>

#include "fixture.h"

#define STOPPED (GLBP_REACH_RESPONDED | GLBP_REACH_FAILING)

static void drain(struct peer *peer, uint64_t ticket)
{
    peer->msg.report.flags |= GLBP_FLAG_DRAINING;
    peer->msg.report.drain_ticket = ticket;
    send_hello(peer);
}

/* Only a and b can take traffic. */
static void lead_without_gateway(void)
{
    lead_with(&a, &b);
    set_health(100, 0);
}

static void succeed_a(const struct glbp_table *table)
{
    send_table(&a, table);
    send_goodbye(&a);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
}

START_TEST(g8_only_the_last_to_drain_keeps_traffic)
{
    /* b is heard first. 0 is an agent that sends no ticket. */
    static const struct {
        uint64_t a, b;
        bool a_keeps;
    } tickets[] = {{2, 1, true}, {1, 2, false},       {1, 1, false},
                   {0, 0, true}, {0, 2 * WALL, true}, {0, GLBP_UINT53_MAX, false}};
    lead_without_gateway();
    drain(&b, tickets[_i].b);
    drain(&a, tickets[_i].a);
    wait_with(HOLD, &a, &b);
    ck_assert_uint_eq(weight_of("a"), tickets[_i].a_keeps ? 100 : 0);
    ck_assert_uint_eq(weight_of("b"), tickets[_i].a_keeps ? 0 : 100);
}
END_TEST

/* Its first hello shows a stored drain. A drain file shows only once the checks have run. */
START_TEST(g8_a_drain_that_joins_the_pool_ranks_first)
{
    lead_with(&a);
    set_health(100, 0);
    drain(&a, 2);
    if (_i == 1) {
        b.msg.report.flags = GLBP_FLAG_UNCHECKED;
        wait_with(HOLD, &a, &b);
        b.msg.report.flags = GLBP_FLAG_HEALTHY;
    }
    drain(&b, 0);
    wait_with(HOLD, &a, &b);
    ck_assert_uint_eq(weight_of("a"), 100);
    ck_assert_uint_eq(weight_of("b"), 0);
}
END_TEST

START_TEST(g8_a_gateway_that_cannot_take_traffic_is_skipped)
{
    lead_without_gateway();
    drain(&a, 1);
    if (_i == 0)
        probe_result("b", GLBP_PROBE_REFUSED, 0);
    else
        b.msg.report.weight = 0;
    drain(&b, 2);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g8_a_drain_keeps_its_ticket_until_it_is_cleared)
{
    command(GLBP_CMD_DRAIN, 0);
    wait_hello();
    uint64_t ticket = fixture.hello.report.drain_ticket;
    ck_assert_uint_gt(ticket, WALL);
    command(GLBP_CMD_DRAIN, 0);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.drain_ticket, ticket);
    command(GLBP_CMD_UNDRAIN, 0);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.drain_ticket, 0);
}
END_TEST

START_TEST(g8_the_next_leader_keeps_the_order_and_the_withheld_weights)
{
    stand_by(&a);
    set_health(100, 0);
    struct glbp_table table = table_of("a", WALL + 1, 2, 2);
    for (size_t i = 0; i < 2; i++) {
        table.gateways[i].state = GLBP_GATEWAY_DRAINING;
        table.gateways[i].reported_flags |= GLBP_FLAG_DRAINING;
        table.gateways[i].drain_ticket = 2 - i;
    }
    table.gateways[1].weight = 0;
    table.gateways[1].withheld_weight = 70;
    succeed_a(&table);
    ck_assert_uint_eq(weight_of("n1"), 0);
    probe_result("n0", GLBP_PROBE_REFUSED, 0);
    ck_assert_uint_eq(weight_of("n1"), 70);
}
END_TEST

static void fail_health_path(enum glbp_probe_result result, uint32_t code)
{
    lead_with(&a);
    a.msg.report.check = (struct glbp_peer_check){"/health", 2000, 1};
    wait_with(1, &a);
    probe_result("a", result, code);
    wait_ms(0);
}

START_TEST(g14_a_path_that_fails_on_a_healthy_gateway_is_left_out)
{
    static const struct {
        enum glbp_probe_result result;
        uint32_t code;
    } failures[] = {{GLBP_PROBE_ANSWERED, 500},
                    {GLBP_PROBE_ANSWERED, 503},
                    {GLBP_PROBE_FAILED, 0},
                    {GLBP_PROBE_LATE, 0}};
    fail_health_path(failures[_i].result, failures[_i].code);
    ck_assert_str_eq(fixture.probe.url, a.msg.report.url);
    probe_result("a", GLBP_PROBE_ANSWERED, 500);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_URL], 0);
    send_goodbye(&a);
    wait_ms(0);
    ck_assert_str_eq(fixture.probe.url, a.msg.report.url);
    probe_result("a", GLBP_PROBE_ANSWERED, 500);
    ck_assert_uint_eq(weight_of("a"), 100);
    probe_result("a", GLBP_PROBE_REFUSED, 0);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g14_a_hidden_path_is_retried_every_minute)
{
    fail_health_path(GLBP_PROBE_ANSWERED, 500);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    wait_with(61000, &a);
    ck_assert(fixture.probe.use_get);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    ck_assert_uint_eq(gateway("a")->reach, GLBP_REACH_RESPONDED);
}
END_TEST

START_TEST(g14_a_path_that_has_worked_or_returns_502_is_not_left_out)
{
    fail_health_path(GLBP_PROBE_ANSWERED, _i ? 502 : 200);
    if (_i == 0)
        probe_result("a", GLBP_PROBE_ANSWERED, 500);
    ck_assert_uint_eq(gateway("a")->reach, STOPPED);
}
END_TEST

START_TEST(g18_the_next_leader_knows_a_hidden_path)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    table.gateways[0].check = (struct glbp_peer_check){"/health", 2000, 2};
    table.gateways[0].reach = GLBP_REACH_RESPONDED | GLBP_REACH_PATH_HIDDEN;
    succeed_a(&table);
    ck_assert_str_eq(fixture.probe.url, table.gateways[0].url);
}
END_TEST

START_TEST(g18_a_stopped_url_is_published_and_keeps_its_weight)
{
    lead_with(&a);
    probe_result("a", GLBP_PROBE_REFUSED, 0);
    probe_result("a", GLBP_PROBE_REFUSED, 0);
    ck_assert_uint_eq(gateway("a")->reach, STOPPED);
    ck_assert_uint_eq(weight_of("a"), 100);
    wait_with(10000, &a);
    ck_assert_uint_eq(fixture.probes, 1);
    probe_result("a", GLBP_PROBE_ANSWERED, 200);
    ck_assert_uint_eq(gateway("a")->reach, GLBP_REACH_RESPONDED);
}
END_TEST

START_TEST(g18_the_standby_reports_its_own_result_with_the_history_of_the_table)
{
    stand_by(&a);
    probe_result("a", GLBP_PROBE_REFUSED, 0);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    table.gateways[0] = *gateway("a");
    table.gateways[0].reach = GLBP_REACH_RESPONDED;
    send_table(&a, &table);
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.leader_reach, STOPPED);
}
END_TEST

START_TEST(g18_a_url_that_only_others_have_reached_has_not_stopped_if_connecting_fails)
{
    static const struct {
        enum glbp_probe_result here_before, result;
        uint32_t in_table, reported;
    } cases[] = {
        {GLBP_PROBE_FAILED, GLBP_PROBE_FAILED, GLBP_REACH_RESPONDED, GLBP_REACH_FAILING},
        {GLBP_PROBE_FAILED, GLBP_PROBE_REFUSED, GLBP_REACH_RESPONDED, STOPPED},
        {GLBP_PROBE_FAILED, GLBP_PROBE_LATE, GLBP_REACH_RESPONDED, STOPPED},
        {GLBP_PROBE_ANSWERED, GLBP_PROBE_FAILED, GLBP_REACH_RESPONDED, STOPPED},
        {GLBP_PROBE_ANSWERED, GLBP_PROBE_FAILED, GLBP_REACH_FAILING, STOPPED},
    };
    stand_by(&a);
    send_hello(&b);
    wait_with(HOLD, &a, &b);
    probe_result("b", cases[_i].here_before, 200);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    strcpy(table.gateways[0].node, "b");
    strcpy(table.gateways[0].url, b.msg.report.url);
    table.gateways[0].reach = (uint8_t)cases[_i].in_table;
    succeed_a(&table);
    wait_with(1, &b);
    probe_result("b", cases[_i].result, 0);
    probe_result("b", cases[_i].result, 0);
    ck_assert_uint_eq(gateway("b")->reach, cases[_i].reported);
}
END_TEST

START_TEST(g18_the_leader_takes_its_own_result_from_the_standby)
{
    lead_with(&a, &b);
    ck_assert_str_eq(current_table()->head.standby, "a");
    a.msg.report.leader_reach = STOPPED;
    b.msg.report.leader_reach = GLBP_REACH_RESPONDED;
    wait_with(1, &a, &b);
    ck_assert_uint_eq(gateway("m")->reach, STOPPED);
}
END_TEST

START_TEST(g18_a_request_has_gateways_with_traffic_probed_every_second)
{
    lead_with(&a, &b);
    drain(&b, 1);
    wait_with(HOLD, &a, &b);
    b.msg.report.flags |= GLBP_FLAG_PROBE;
    wait_with(2900, &a, &b);
    ck_assert_uint_eq(fixture.probes, 3);
    ck_assert_str_eq(fixture.probe.node, "a");
}
END_TEST

START_TEST(g18_a_request_expires)
{
    lead_with(&a);
    ck_assert_int_eq(command(GLBP_CMD_PROBE, 0), 0);
    wait_with(2 * HOLD, &a);
    ck_assert(glbp_has_flag(&fixture.hello.report, GLBP_FLAG_PROBE));
    wait_with(10 * HOLD, &a);
    ck_assert(!glbp_has_flag(&fixture.hello.report, GLBP_FLAG_PROBE));
    ck_assert_uint_eq(fixture.probes, 3);
}
END_TEST

START_TEST(g5_a_gateway_is_probed_when_it_becomes_healthy)
{
    lead_with(&a);
    a.msg.report.flags = 0;
    send_hello(&a);
    a.msg.report.flags = GLBP_FLAG_HEALTHY;
    wait_with(1, &a);
    ck_assert_uint_eq(fixture.probes, 1);
}
END_TEST

TCase *deploys_case(void)
{
    TCase *tcase = spec_case("deploys");
    tcase_add_loop_test(tcase, g8_only_the_last_to_drain_keeps_traffic, 0, 6);
    tcase_add_loop_test(tcase, g8_a_gateway_that_cannot_take_traffic_is_skipped, 0, 2);
    tcase_add_loop_test(tcase, g8_a_drain_that_joins_the_pool_ranks_first, 0, 2);
    tcase_add_test(tcase, g8_a_drain_keeps_its_ticket_until_it_is_cleared);
    tcase_add_test(tcase, g8_the_next_leader_keeps_the_order_and_the_withheld_weights);
    tcase_add_loop_test(tcase, g14_a_path_that_fails_on_a_healthy_gateway_is_left_out, 0, 4);
    tcase_add_test(tcase, g14_a_hidden_path_is_retried_every_minute);
    tcase_add_loop_test(tcase, g14_a_path_that_has_worked_or_returns_502_is_not_left_out, 0, 2);
    tcase_add_test(tcase, g18_the_next_leader_knows_a_hidden_path);
    tcase_add_test(tcase, g18_a_stopped_url_is_published_and_keeps_its_weight);
    tcase_add_test(tcase, g18_the_standby_reports_its_own_result_with_the_history_of_the_table);
    tcase_add_loop_test(
        tcase, g18_a_url_that_only_others_have_reached_has_not_stopped_if_connecting_fails, 0, 5);
    tcase_add_test(tcase, g18_the_leader_takes_its_own_result_from_the_standby);
    tcase_add_test(tcase, g18_a_request_has_gateways_with_traffic_probed_every_second);
    tcase_add_test(tcase, g18_a_request_expires);
    tcase_add_test(tcase, g5_a_gateway_is_probed_when_it_becomes_healthy);
    return tcase;
}
