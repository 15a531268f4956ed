/* When the gateways are said to be overloaded, and what else is said meanwhile. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/diagnose/fixture.h"

#define HOSTS_MAX 6
#define QUEUE_MS  400
#define MESSAGE                                                                                    \
    "group web: the gateways may be overloaded, because their checks slowed down and then "        \
    "failed: drain nothing; add capacity, or limit the requests that reach them (see "             \
    "runbook.md#all-gateways-are-overloaded); if they are idle or hang, check what they all "      \
    "depend on, and restart them\n"

static const struct site {
    size_t hosts;
    uint32_t usual_ms; /* the latency of the health route without a queue */
} sites[] = {{2, 2}, {3, 2}, {6, 2}, {2, 300}, {3, 300}, {6, 300}};
#define SITES ((int)(sizeof(sites) / sizeof(*sites)))

static struct site site;
static struct glbp_gateway gateways[HOSTS_MAX]; /* the first is this host's */

static void run_s(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        pass_ms(1000);
        diagnose();
    }
}

/* This host hears bff-2 and bff-3, and knows the latency of the others only from the table. */
static void set_queues(uint32_t queue_ms)
{
    uint32_t latency_us = (site.usual_ms + queue_ms) * 1000;
    world.group.status.report.latency_us = latency_us;
    world.members[0].report.latency_us = world.members[1].report.latency_us = latency_us;
    for (size_t i = 3; i < site.hosts; i++)
        gateways[i].latency_us = latency_us;
    run_s(1);
}

static void start(struct site wanted)
{
    site = wanted;
    for (size_t i = 0; i < HOSTS_MAX; i++) {
        gateways[i] = world.gateways[0];
        snprintf(gateways[i].node, sizeof(gateways[i].node), "bff-%zu", i + 1);
    }
    world.table.gateways = gateways;
    world.table.n = site.hosts;
    world.check.passed = true;
    happen((struct glbp_event){.kind = GLBP_EV_POOL});
    set_queues(0);
}

static void set_state(size_t index, enum glbp_gateway_state to)
{
    struct glbp_gateway *gateway = &gateways[index];
    struct glbp_event event = {.kind = GLBP_EV_GATEWAY, .from = gateway->state, .to = (uint8_t)to};
    memcpy(event.node, gateway->node, sizeof(event.node));
    gateway->state = (uint8_t)to;
    happen(event);
    run_s(1);
}

static void take_down(size_t index, enum glbp_check_fault fault)
{
    if (index == 0) {
        world.check.up = world.check.passed = false;
        world.check.fault = world.check.failure_fault = fault;
        world.check.recent_outages++;
    }
    set_state(index, GLBP_GATEWAY_DOWN);
}

static void restore(size_t index)
{
    if (index == 0)
        world.check.up = world.check.passed = true;
    gateways[index].reported_flags = 0;
    set_state(index, GLBP_GATEWAY_ACTIVE);
}

static void drain(size_t index)
{
    gateways[index].reported_flags = GLBP_FLAG_DRAINING;
    set_state(index, GLBP_GATEWAY_DRAINING);
}

/* Queues build up, and then the first `n` gateways fail one after another. */
static void fail_in_turn(size_t n, enum glbp_check_fault fault)
{
    set_queues(QUEUE_MS);
    for (size_t i = 0; i < n; i++) {
        take_down(i, fault);
        restore(i);
    }
}

static size_t times_logged(const char *line)
{
    ck_assert_uint_lt(strlen(world.log), sizeof(world.log) - 1);
    size_t n = 0;
    for (const char *at = strstr(world.log, line); at != NULL; at = strstr(at + 1, line))
        n++;
    return n;
}

/* ---- overloads ---- */

START_TEST(waves_of_timeouts_are_reported_once_and_clear_once)
{
    start(sites[_i]);
    for (int wave = 0; wave < 3; wave++) {
        fail_in_turn(site.hosts, GLBP_FAULT_TIMEOUT);
        set_queues(0);
        run_s(60);
        ck_assert_str_eq(diagnose(), MESSAGE);
    }
    ck_assert_uint_eq(times_logged("began gateway_flapping"), site.hosts);
    ck_assert_uint_eq(times_logged("began check_flapping"), 1);
    ck_assert_uint_eq(times_logged("cleared gateway_flapping"), 0);

    run_s(30);
    ck_assert_uint_eq(times_logged("cleared overload"), 1);
    ASSERT_HAS(diagnose(), "bff-2 is flapping");
    run_s(120);
    ck_assert_uint_eq(times_logged("began overload"), 1);
    ck_assert_uint_eq(times_logged("changed overload"), 0);
}
END_TEST

START_TEST(an_overload_lasts_while_all_gateways_stay_down)
{
    start(sites[_i]);
    set_queues(QUEUE_MS);
    for (size_t i = 0; i < site.hosts; i++)
        take_down(i, GLBP_FAULT_TIMEOUT);
    run_s(300);
    ck_assert_str_eq(diagnose(), MESSAGE);

    for (size_t i = 1; i < site.hosts; i++)
        restore(i);
    run_s(90);
    ck_assert_uint_eq(times_logged("cleared overload"), 1);
    ASSERT_HAS(diagnose(), "restart it if it hangs");
}
END_TEST

START_TEST(a_drain_can_overload_the_others)
{
    start(sites[_i]);
    drain(site.hosts - 1);
    fail_in_turn(site.hosts - 1, GLBP_FAULT_TIMEOUT);
    ck_assert_str_eq(diagnose(), MESSAGE);
}
END_TEST

START_TEST(an_overload_also_explains_the_timeouts_of_this_host_after_its_drain)
{
    start((struct site){.hosts = 3, .usual_ms = 2});
    fail_in_turn(3, GLBP_FAULT_TIMEOUT);
    world.group.status.report.flags |= GLBP_FLAG_DRAINING;
    drain(0);
    take_down(0, GLBP_FAULT_TIMEOUT);
    ASSERT_HAS(diagnose(), MESSAGE);
    ck_assert_ptr_null(strstr(diagnose(), "restart it if it hangs"));

    world.check.fault = world.check.failure_fault = GLBP_FAULT_REFUSED;
    ASSERT_HAS(diagnose(), "start the gateway");
}
END_TEST

/* A gateway that is drained just as it goes down withholds its latency until the undrain. */
START_TEST(an_outage_that_begins_without_a_latency_can_prove_to_be_slow)
{
    start((struct site){.hosts = 3, .usual_ms = 2});
    fail_in_turn(3, GLBP_FAULT_TIMEOUT);
    world.members[0].report.latency_us = 0;
    take_down(1, GLBP_FAULT_TIMEOUT);
    run_s(10);
    ASSERT_HAS(diagnose(), "the gateway of bff-2 is down");

    set_queues(QUEUE_MS);
    ck_assert_str_eq(diagnose(), MESSAGE);
}
END_TEST

START_TEST(a_lost_host_is_reported_beside_the_overload_that_it_causes)
{
    start(sites[_i]);
    set_queues(QUEUE_MS);
    gateways[site.hosts - 1].agent = GLBP_AGENT_LOST;
    set_state(site.hosts - 1, GLBP_GATEWAY_DOWN);
    fail_in_turn(site.hosts - 1, GLBP_FAULT_TIMEOUT);
    ASSERT_HAS(diagnose(), MESSAGE);
    ASSERT_HAS(diagnose(), gateways[site.hosts - 1].node);
}
END_TEST

START_TEST(an_overload_hides_no_earlier_crash_and_none_on_this_host)
{
    start((struct site){.hosts = 3, .usual_ms = 2});
    take_down(2, GLBP_FAULT_REFUSED);
    fail_in_turn(2, GLBP_FAULT_TIMEOUT);
    take_down(0, GLBP_FAULT_REFUSED);
    ASSERT_HAS(diagnose(), MESSAGE);
    ASSERT_HAS(diagnose(), "the gateway of bff-3 is down");
    ASSERT_HAS(diagnose(), "start the gateway");
}
END_TEST

START_TEST(one_of_six_may_be_spared_but_not_two)
{
    start((struct site){.hosts = 6, .usual_ms = 2});
    fail_in_turn(4, GLBP_FAULT_TIMEOUT);
    ck_assert_uint_eq(times_logged("overload"), 0);
    fail_in_turn(5, GLBP_FAULT_TIMEOUT);
    ck_assert_str_eq(diagnose(), MESSAGE);
}
END_TEST

START_TEST(a_timeout_in_a_proxy_counts)
{
    start((struct site){.hosts = 3, .usual_ms = 2});
    world.check.status = 504;
    fail_in_turn(3, GLBP_FAULT_OTHER);
    ck_assert_str_eq(diagnose(), MESSAGE);
}
END_TEST

START_TEST(no_remedy_takes_a_gateway_out_during_an_overload)
{
    static struct glbp_handover_link link = {.presence = GLBP_HANDOVER_CONNECTED};
    link.report.state = _i == 0 ? GLBP_NGINX_CROWDED : GLBP_NGINX_FULL;
    world.facts.handover = &link;
    start((struct site){.hosts = 6, .usual_ms = 2});
    gateways[5].agent = GLBP_AGENT_LEFT;
    set_state(5, GLBP_GATEWAY_SUSPECT);

    fail_in_turn(5, GLBP_FAULT_TIMEOUT);
    ck_assert_int_eq(strncmp(diagnose(), MESSAGE, strlen(MESSAGE)), 0);
    const char *others = diagnose() + strlen(MESSAGE);
    ASSERT_HAS(others, "old workers");
    ASSERT_HAS(others, "the agent of bff-6 has shut down");
    ck_assert_ptr_null(strstr(others, "drain"));
    ck_assert_ptr_null(strstr(others, "evict"));

    run_s(90);
    ASSERT_HAS(diagnose(), "drain this host");
    ASSERT_HAS(diagnose(), "glbpctl evict bff-6");
}
END_TEST

/* ---- no overload ---- */

START_TEST(a_busy_day_with_occasional_timeouts_is_quiet)
{
    start(sites[_i]);
    set_queues(QUEUE_MS);
    for (size_t i = 0; i < site.hosts; i++) {
        take_down(i, GLBP_FAULT_TIMEOUT);
        restore(i);
        run_s(40);
    }
    ck_assert_uint_eq(times_logged("overload"), 0);
}
END_TEST

START_TEST(a_deploy_on_a_busy_day_is_quiet)
{
    start(sites[_i]);
    set_queues(QUEUE_MS);
    for (size_t i = 0; i < site.hosts; i++) {
        drain(i);
        take_down(i, GLBP_FAULT_TIMEOUT);
        restore(i);
    }
    ck_assert_uint_eq(times_logged("overload"), 0);
}
END_TEST

START_TEST(restarts_without_a_drain_on_a_busy_day_are_quiet)
{
    start(sites[_i]);
    fail_in_turn(site.hosts, GLBP_FAULT_REFUSED);
    ck_assert_uint_eq(times_logged("overload"), 0);
}
END_TEST

START_TEST(two_hung_gateways_are_no_overload_even_when_they_resume)
{
    start(sites[_i]);
    take_down(0, GLBP_FAULT_TIMEOUT);
    take_down(1, GLBP_FAULT_TIMEOUT);
    run_s(60);
    ASSERT_HAS(diagnose(), "restart it if it hangs");
    set_queues(QUEUE_MS); /* the checks that were waiting pass late */
    restore(0);
    restore(1);
    ck_assert_uint_eq(times_logged("overload"), 0);
}
END_TEST

TCase *overload_tests(void)
{
    TCase *tcase = tcase_create("overload");
    tcase_add_loop_test(tcase, waves_of_timeouts_are_reported_once_and_clear_once, 0, SITES);
    tcase_add_loop_test(tcase, an_overload_lasts_while_all_gateways_stay_down, 0, SITES);
    tcase_add_loop_test(tcase, a_drain_can_overload_the_others, 0, SITES);
    tcase_add_loop_test(tcase, a_lost_host_is_reported_beside_the_overload_that_it_causes, 0,
                        SITES);
    tcase_add_test(tcase, an_overload_hides_no_earlier_crash_and_none_on_this_host);
    tcase_add_test(tcase, an_overload_also_explains_the_timeouts_of_this_host_after_its_drain);
    tcase_add_test(tcase, an_outage_that_begins_without_a_latency_can_prove_to_be_slow);
    tcase_add_test(tcase, one_of_six_may_be_spared_but_not_two);
    tcase_add_test(tcase, a_timeout_in_a_proxy_counts);
    tcase_add_loop_test(tcase, no_remedy_takes_a_gateway_out_during_an_overload, 0, 2);
    tcase_add_loop_test(tcase, a_busy_day_with_occasional_timeouts_is_quiet, 0, SITES);
    tcase_add_loop_test(tcase, a_deploy_on_a_busy_day_is_quiet, 0, SITES);
    tcase_add_loop_test(tcase, restarts_without_a_drain_on_a_busy_day_are_quiet, 0, SITES);
    tcase_add_loop_test(tcase, two_hung_gateways_are_no_overload_even_when_they_resume, 0, SITES);
    return tcase;
}
