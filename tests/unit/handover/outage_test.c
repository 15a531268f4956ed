/* Rule H9: how long the agent waits before it requests a reload. */
#include <string.h>

#include "tests/unit/handover/world.h"

#define SHARED_WAIT_MS 5000

/* The gateway is already out. Its first step out of rotation begins the wait. */
static void expect_reload_after(uint64_t ms)
{
    unsigned before = world.signals;
    pass_ms(ms);
    ck_assert_uint_eq(world.signals, before);
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, before + 1);
}

static void recover_for(uint64_t ms)
{
    set_state(0, GLBP_GATEWAY_ACTIVE);
    set_state(1, GLBP_GATEWAY_ACTIVE);
    pass_ms(ms);
}

static void fail_briefly(void)
{
    fail_checks(GLBP_GRACE_RESPONDING);
    pass_ms(1300);
}

static void fail_together(void)
{
    fail_checks(GLBP_GRACE_RESPONDING);
    pass_ms(700);
    set_state(1, GLBP_GATEWAY_DOWN);
    pass_ms(2000);
    set_state(1, GLBP_GATEWAY_ACTIVE);
}

START_TEST(h9_only_a_gateway_that_may_recover_gets_a_wait)
{
    static const uint64_t waits_ms[] = {
        [GLBP_GRACE_NONE] = 0,        [GLBP_GRACE_RESPONDING] = WAIT_MS, [GLBP_GRACE_CLOSING] = 0,
        [GLBP_GRACE_SHORT] = WAIT_MS, [GLBP_GRACE_LONG] = WAIT_MS,
    };
    fail_checks((enum glbp_grace)_i);
    expect_reload_after(waits_ms[_i]);
}
END_TEST

START_TEST(h9_the_forwarders_are_asked_to_spare_the_connections_meanwhile)
{
    fail_briefly();
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_SHORT);
}
END_TEST

START_TEST(h9_a_crash_a_drain_or_maintenance_ends_the_wait)
{
    fail_together();
    pass_ms(1000);
    if (_i == 0)
        fail_checks(GLBP_GRACE_NONE);
    else if (_i == 1)
        world.report.flags |= GLBP_FLAG_DRAINING;
    else
        world.report.panic_weight = 0;
    expect_reload_after(0);
}
END_TEST

START_TEST(h9_after_a_shared_outage_the_wait_is_longer_and_begins_with_the_first_recovery)
{
    fail_together();
    expect_reload_after(SHARED_WAIT_MS);
    recover_for(1000);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(WAIT_MS);
}
END_TEST

START_TEST(h9_a_gateway_that_fails_alone_twice_within_a_minute_gets_no_wait)
{
    bool is_within = _i == 0;
    fail_briefly();
    recover_for(is_within ? 59900 : 60000);
    ck_assert_uint_eq(world.signals, 0);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(is_within ? 0 : WAIT_MS);
}
END_TEST

START_TEST(h9_a_shared_outage_makes_earlier_failures_count_as_shared)
{
    fail_briefly();
    recover_for(1000);
    fail_together();
    recover_for(1000);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(WAIT_MS);
}
END_TEST

/* A deploy may undrain the gateway before it passes its check. */
START_TEST(h9_a_deploy_is_no_first_failure)
{
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(1000);
    fail_briefly();
    recover_for(1000);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(WAIT_MS);
}
END_TEST

START_TEST(h9_a_start_is_no_first_failure)
{
    memset(&world.handover, 0, sizeof(world.handover));
    fail_briefly();
    recover_for(1000);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(WAIT_MS);
}
END_TEST

START_TEST(h9_panic_mode_is_neither_a_recovery_nor_a_failure_of_one_gateway)
{
    fail_briefly();
    world.table.head.flags = GLBP_HEAD_PANIC;
    world.gateways[0].state = GLBP_GATEWAY_SUSPECT;
    pass_ms(3000);
    world.table.head.flags = 0;
    fail_briefly();
    recover_for(1000);
    ck_assert_uint_eq(world.signals, 0);
    fail_checks(GLBP_GRACE_RESPONDING);
    expect_reload_after(WAIT_MS);
}
END_TEST

TCase *outage_tests(void)
{
    TCase *tests = tcase_create("outage");
    tcase_add_checked_fixture(tests, start_healthy, NULL);
    tcase_add_loop_test(tests, h9_only_a_gateway_that_may_recover_gets_a_wait, GLBP_GRACE_NONE,
                        GLBP_GRACE_LONG + 1);
    tcase_add_test(tests, h9_the_forwarders_are_asked_to_spare_the_connections_meanwhile);
    tcase_add_loop_test(tests, h9_a_crash_a_drain_or_maintenance_ends_the_wait, 0, 3);
    tcase_add_test(tests,
                   h9_after_a_shared_outage_the_wait_is_longer_and_begins_with_the_first_recovery);
    tcase_add_loop_test(tests, h9_a_gateway_that_fails_alone_twice_within_a_minute_gets_no_wait, 0,
                        2);
    tcase_add_test(tests, h9_a_shared_outage_makes_earlier_failures_count_as_shared);
    tcase_add_test(tests, h9_a_deploy_is_no_first_failure);
    tcase_add_test(tests, h9_a_start_is_no_first_failure);
    tcase_add_test(tests, h9_panic_mode_is_neither_a_recovery_nor_a_failure_of_one_gateway);
    return tests;
}
