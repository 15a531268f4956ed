/* When the agent requests a reload, and the grace period that it asks for. */
#include "tests/unit/handover/world.h"

START_TEST(h1_a_gateway_that_leaves_gets_one_reload_at_once)
{
    pass_ms(60000);
    ck_assert_uint_eq(world.signals, 0);
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, 1);
    pass_ms(60000);
    ck_assert_uint_eq(world.signals, 1);
    set_state(0, GLBP_GATEWAY_ACTIVE);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, 2);
}
END_TEST

START_TEST(h1_weight_0_is_a_reason)
{
    set_state(0, GLBP_GATEWAY_DOWN);
    world.report.flags = GLBP_FLAG_HEALTHY;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h1_a_gateway_that_is_slow_to_boot_gets_none)
{
    boot();
    set_state(1, GLBP_GATEWAY_ACTIVE);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_NONE);
}
END_TEST

START_TEST(h1_the_table_alone_is_no_reason)
{
    world.gateways[0].state = GLBP_GATEWAY_DOWN;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    world.report.flags = GLBP_FLAG_UNCHECKED;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h1_a_stale_table_is_no_reason)
{
    world.is_stale = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    world.is_stale = false;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h1_the_reload_waits_until_the_forwarder_takes_no_connection)
{
    world.holders.n = 1;
    world.holders.items[0] = (struct glbp_holder){.node = "bff-1", .local = true};
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    world.holders.items[0] = (struct glbp_holder){.node = "bff-2"};
    world.holders.steers = true;
    world.holders.hosts_n = 2;
    world.holders.hosts[0] = (struct glbp_forwarding_host){.local = true, .buckets = 512};
    world.holders.hosts[1].buckets = 512;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    world.holders.hosts[0].buckets = 0;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h1_without_steering_the_reload_waits_for_another_holder)
{
    world.holders.n = 1;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(3000);
    ck_assert_uint_eq(world.signals, 0);
    world.holders.items[0] = (struct glbp_holder){.node = "bff-2"};
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

/* The gateway is drained just after its return, while the forwarder's report of the address that it
 * has taken back is still on its way. */
START_TEST(h1_a_report_that_predates_the_table_does_not_count)
{
    world.forwarder_lags = true;
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(STEP_MS);
    world.reports++;
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, 0);
    world.holders.n = 1;
    world.holders.items[0] = (struct glbp_holder){.node = "bff-1", .local = true};
    world.forwarder_lags = false;
    pass_ms(STEP_MS);
    world.holders.items[0] = (struct glbp_holder){.node = "bff-2"};
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h2_a_reload_is_void_while_no_gateway_is_in_rotation)
{
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    set_state(1, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_SHORT);
    set_state(1, GLBP_GATEWAY_ACTIVE);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 2);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_LONG);
}
END_TEST

START_TEST(h3_nginx_reloads_again_when_the_caches_have_expired)
{
    world.cached = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(30000);
    ck_assert_uint_eq(world.signals, 1);
    ck_assert(is_pending());
    world.cached = false;
    pass_ms(30000);
    ck_assert_uint_eq(world.signals, 2);
    ck_assert(!is_pending());
}
END_TEST

START_TEST(h5_the_long_grace_period_needs_a_confirmed_reload)
{
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_SHORT);
    world.ignores_reloads = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(GLBP_RELOAD_LIMIT_MS);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_SHORT);
    pass_ms(STEP_MS);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_NONE);
    replace_workers();
    pass_ms(STEP_MS);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_LONG);
}
END_TEST

START_TEST(h5_a_dead_service_stops_counting_at_once)
{
    world.service = SERVICE_DEAD;
    pass_ms(STEP_MS);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_NONE);
    ck_assert(!glbp_handover_link_is_steady(&world.link, world.now_ms));
    pass_ms(GLBP_HANDOVER_WARNING_MS);
    ck_assert(glbp_handover_link_is_steady(&world.link, world.now_ms));
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "lost");
}
END_TEST

START_TEST(h5_a_hung_service_stops_counting_after_3_s)
{
    world.service = SERVICE_HANGS;
    pass_ms(3000);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_SHORT);
    pass_ms(STEP_MS);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_NONE);
}
END_TEST

START_TEST(h5_a_confirmed_reload_outlives_the_service)
{
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    world.service = SERVICE_DEAD;
    pass_ms(1000);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_LONG);
    world.reloader = (struct glbp_reloader){.signalled = 0};
    world.service = SERVICE_RUNS;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_LONG);
}
END_TEST

START_TEST(h7_a_drain_reloads_although_the_agent_has_seen_no_pages)
{
    boot();
    set_state(1, GLBP_GATEWAY_ACTIVE);
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    ck_assert(!is_pending());
    glbp_handover_note_drain(&world.handover);
    ck_assert(is_pending());
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    ck_assert(!is_pending());
    glbp_handover_note_drain(&world.handover);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
}
END_TEST

START_TEST(h7_a_drain_waits_neither_for_a_stopped_nginx_nor_for_a_stopped_service)
{
    world.nginx.state = GLBP_NGINX_ABSENT;
    world.nginx.current_n = 0;
    pass_ms(STEP_MS);
    ck_assert(!is_pending());
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(STEP_MS);
    world.nginx.state = GLBP_NGINX_READY;
    world.nginx.current_n = 2;
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);

    set_state(0, GLBP_GATEWAY_ACTIVE);
    pass_ms(STEP_MS);
    ck_assert(is_pending());
    world.reloader.report.exiting = true;
    pass_ms(STEP_MS);
    ck_assert(!is_pending());
}
END_TEST

TCase *stage_tests(void)
{
    TCase *tests = tcase_create("stage");
    tcase_add_checked_fixture(tests, start_healthy, NULL);
    tcase_add_test(tests, h1_a_gateway_that_leaves_gets_one_reload_at_once);
    tcase_add_test(tests, h1_weight_0_is_a_reason);
    tcase_add_test(tests, h1_a_gateway_that_is_slow_to_boot_gets_none);
    tcase_add_test(tests, h1_the_table_alone_is_no_reason);
    tcase_add_test(tests, h1_a_stale_table_is_no_reason);
    tcase_add_test(tests, h1_the_reload_waits_until_the_forwarder_takes_no_connection);
    tcase_add_test(tests, h1_without_steering_the_reload_waits_for_another_holder);
    tcase_add_test(tests, h1_a_report_that_predates_the_table_does_not_count);
    tcase_add_test(tests, h2_a_reload_is_void_while_no_gateway_is_in_rotation);
    tcase_add_test(tests, h3_nginx_reloads_again_when_the_caches_have_expired);
    tcase_add_test(tests, h5_the_long_grace_period_needs_a_confirmed_reload);
    tcase_add_test(tests, h5_a_dead_service_stops_counting_at_once);
    tcase_add_test(tests, h5_a_hung_service_stops_counting_after_3_s);
    tcase_add_test(tests, h5_a_confirmed_reload_outlives_the_service);
    tcase_add_test(tests, h7_a_drain_reloads_although_the_agent_has_seen_no_pages);
    tcase_add_test(tests, h7_a_drain_waits_neither_for_a_stopped_nginx_nor_for_a_stopped_service);
    return tests;
}
