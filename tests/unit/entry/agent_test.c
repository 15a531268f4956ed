/* The agent's side: the view that it builds, and its record of the runners. */
#include <stdio.h>
#include <string.h>

#include "agent/modes/entry/registry.h"
#include "tests/unit/entry/entry_test.h"

static struct glbp_gateway gateways[4];
static bool gone[4];
static struct glbp_table table;
static struct glbp_entry_source source;
static struct glbp_entry_view view;

/* Four healthy hosts, a to d, as the agent of c sees them. */
static void begin(void)
{
    for (size_t i = 0; i < 4; i++) {
        gateways[i] = (struct glbp_gateway){.slot = (uint32_t)i + 1,
                                            .weight = 100,
                                            .agent = GLBP_AGENT_LIVE,
                                            .state = GLBP_GATEWAY_ACTIVE};
        gateways[i].node[0] = (char)('a' + i);
        snprintf(gateways[i].labels, sizeof(gateways[i].labels), "id=%c", (char)('a' + i));
        gone[i] = false;
    }
    table = (struct glbp_table){.head = {.hold_ms = 1000}, .n = 4, .gateways = gateways};
    source = (struct glbp_entry_source){.table = &table,
                                        .node = "c",
                                        .labels = "id=c",
                                        .hello_ms = 250,
                                        .uptime_ms = 5000,
                                        .pool_age_ms = 2000,
                                        .drain = 1,
                                        .gone = gone};
}

static const struct glbp_entry_view *build(void)
{
    glbp_entry_view_build(&source, GLBP_ENTRY_ONE, "id", &view);
    return &view;
}

START_TEST(e2_each_obstacle_is_found)
{
    begin();
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_NONE);
    for (size_t i = 0; i < 4; i++)
        gateways[i].state = GLBP_GATEWAY_DOWN;
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_EMPTY);
    gateways[2].labels[0] = '\0';
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_UNLISTED);
    source.pool_age_ms++;
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_STALE);
    source.uptime_ms--;
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_STARTING);
    source.labels = "idle=c";
    ck_assert_int_eq(build()->obstacle, GLBP_OBSTACLE_NO_LABEL);
}

START_TEST(e3_the_line_has_the_live_agents_and_those_in_rotation_come_first)
{
    begin();
    ck_assert_uint_eq(build()->hosts_ahead, 2);
    gateways[0].agent = GLBP_AGENT_LOST;
    ck_assert_uint_eq(build()->hosts_ahead, 1);
    ck_assert_str_eq(view.first, "b");
    gateways[1].state = GLBP_GATEWAY_DOWN;
    ck_assert_uint_eq(build()->hosts_ahead, 0);
    gateways[2].state = GLBP_GATEWAY_DOWN;
    ck_assert_uint_eq(build()->hosts_ahead, 2);
    ck_assert_str_eq(view.first, "d");
}

START_TEST(e4_the_standing_compares_live_and_lost_agents)
{
    begin();
    gateways[0].agent = GLBP_AGENT_LOST;
    ck_assert_int_eq(build()->standing, GLBP_STANDING_QUORUM);
    gateways[1].agent = GLBP_AGENT_LOST;
    ck_assert_int_eq(build()->standing, GLBP_STANDING_HALF);
    gateways[3].agent = GLBP_AGENT_LOST;
    ck_assert_int_eq(build()->standing, GLBP_STANDING_MINORITY);
    table.head.flags = GLBP_HEAD_LONE;
    ck_assert_int_eq(build()->standing, GLBP_STANDING_LONE);
}

START_TEST(e4_an_agent_whose_peers_shut_down_has_no_quorum)
{
    begin();
    gateways[0].agent = gateways[1].agent = gateways[3].agent = GLBP_AGENT_LEFT;
    ck_assert_int_eq(build()->standing, GLBP_STANDING_HALF);
}

START_TEST(e11_a_gateway_that_is_drained_gone_or_lost_will_not_recover)
{
    char text[GLBP_VALUES_TEXT_SIZE];
    begin();
    gateways[0].state = gateways[1].state = gateways[3].state = GLBP_GATEWAY_DOWN;
    ck_assert_str_eq(glbp_values_text(&build()->failing, text), "a b d");
    gateways[0].reported_flags = GLBP_FLAG_DRAINING;
    gone[1] = true;
    gateways[3].agent = GLBP_AGENT_LOST;
    ck_assert_str_eq(glbp_values_text(&build()->failing, text), "(empty)");
}

static struct glbp_runners runners;

/* Sends the report at time 0, and returns the agent's record of that runner. */
static const struct glbp_runner *send_report(const struct glbp_entry_report *report)
{
    ck_assert(glbp_runners_update(&runners, 1, report, build(), 0));
    return &runners.items[0];
}

START_TEST(e9_a_new_drain_needs_a_new_read)
{
    struct glbp_entry_report report = {.name = "ip", .vacated_for = 1};
    begin();
    gateways[2].state = GLBP_GATEWAY_DOWN;
    ck_assert(send_report(&report)->vacated);
    source.drain++;
    glbp_runners_note_drain(&runners, 1);
    ck_assert(!runners.items[0].vacated);
    ck_assert(!send_report(&report)->vacated);
}

START_TEST(e10_the_agent_warns_about_each_problem)
{
    struct glbp_entry_report report = {.name = "ip"};
    begin();
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 4000), GLBP_RUNNER_FINE);
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 4001), GLBP_RUNNER_LOST);
    memcpy(gateways[0].labels, gateways[1].labels, sizeof(gateways[0].labels));
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 0), GLBP_RUNNER_SHARED);
    report.overdue[0] = 'x';
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 0), GLBP_RUNNER_OVERDUE);
    report.failure[0] = 'x';
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 0), GLBP_RUNNER_FAILING);
    source.labels = "";
    ck_assert_int_eq(glbp_runner_problem(send_report(&report), 0), GLBP_RUNNER_NO_LABEL);
    report.exiting = true;
    send_report(&report);
    ck_assert_uint_eq(runners.n, 0);
}

TCase *entry_agent_tests(void)
{
    TCase *tests = tcase_create("agent");
    tcase_add_test(tests, e2_each_obstacle_is_found);
    tcase_add_test(tests, e3_the_line_has_the_live_agents_and_those_in_rotation_come_first);
    tcase_add_test(tests, e4_the_standing_compares_live_and_lost_agents);
    tcase_add_test(tests, e4_an_agent_whose_peers_shut_down_has_no_quorum);
    tcase_add_test(tests, e11_a_gateway_that_is_drained_gone_or_lost_will_not_recover);
    tcase_add_test(tests, e9_a_new_drain_needs_a_new_read);
    tcase_add_test(tests, e10_the_agent_warns_about_each_problem);
    return tests;
}
