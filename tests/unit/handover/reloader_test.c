/* When the service signals nginx, and what it reports. */
#include "tests/unit/handover/world.h"

static void flap(void)
{
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    set_state(0, GLBP_GATEWAY_ACTIVE);
    pass_ms(1000);
}

START_TEST(h4_a_replaced_worker_confirms_nothing)
{
    world.ignores_reloads = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    world.nginx.current[0] = ++world.last_pid;
    pass_ms(60000);
    ck_assert_uint_eq(world.signals, 1);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "failed");
    ck_assert(is_pending());
}
END_TEST

START_TEST(h4_a_reload_that_leaves_no_worker_confirms_nothing)
{
    world.ignores_reloads = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    world.nginx.current_n = 0;
    pass_ms(1000);
    ck_assert(is_pending());
}
END_TEST

START_TEST(h4_one_reload_runs_at_a_time)
{
    world.ignores_reloads = true;
    flap();
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 1);
    pass_ms(3000);
    ck_assert_uint_eq(world.signals, 2);
}
END_TEST

START_TEST(h4_a_failure_lasts_until_a_reload_succeeds)
{
    world.ignores_reloads = true;
    flap();
    pass_ms(60000);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "failed");
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 2);
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_NONE);
    replace_workers();
    pass_ms(STEP_MS);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "ready");
    ck_assert_int_eq(asked_grace(), GLBP_GRACE_LONG);
}
END_TEST

START_TEST(h6_old_workers_are_bounded_except_for_a_drain)
{
    world.keeps_workers = true;
    for (unsigned flaps = 1; flaps <= 12; flaps++) {
        flap();
        ck_assert_uint_eq(world.signals, flaps < 8 ? flaps : 8);
        ck_assert_str_eq(glbp_handover_link_state_name(&world.link), flaps < 6   ? "ready"
                                                                     : flaps < 8 ? "crowded"
                                                                                 : "full");
        ck_assert_int_eq(asked_grace(), flaps < 8 ? GLBP_GRACE_SHORT : GLBP_GRACE_NONE);
    }
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 9);
    ck_assert(!is_pending());
}
END_TEST

/* nginx starts the new workers 100 ms before it retires the others. */
START_TEST(h6_the_warning_lasts_through_a_reload)
{
    world.nginx.old_n = 12;
    world.ignores_reloads = true;
    set_state(0, GLBP_GATEWAY_DOWN);
    pass_ms(STEP_MS);
    ck_assert_uint_eq(world.signals, 1);
    while (world.nginx.current_n < 4)
        world.nginx.current[world.nginx.current_n++] = ++world.last_pid;
    pass_ms(STEP_MS);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "crowded");
}
END_TEST

START_TEST(h6_not_even_a_drain_exceeds_the_processes_of_nginx)
{
    world.nginx.current_n = 128;
    world.nginx.old_n = 800;
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(1000);
    ck_assert_uint_eq(world.signals, 0);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "full");
}
END_TEST

START_TEST(h7_an_nginx_that_is_quitting_counts_as_stopped)
{
    world.nginx.current_n = 0;
    world.nginx.old_n = 8;
    set_state(0, GLBP_GATEWAY_DRAINING);
    pass_ms(1000);
    ck_assert_str_eq(glbp_handover_link_state_name(&world.link), "no_nginx");
    ck_assert(!is_pending());
    ck_assert_uint_eq(world.signals, 0);
}
END_TEST

START_TEST(a_malformed_message_is_rejected)
{
    const char *const texts[] = {
        "{}", "[]", "{\"state\":6,\"detail\":\"\",\"confirmed\":0,\"old_workers\":0}",
        "{\"state\":0,\"detail\":\"\",\"confirmed\":-1,\"old_workers\":0,\"number\":-1}",
        "{\"state\":0,\"confirmed\":0,\"old_workers\":0,\"number\":\"1\"}"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
        struct glbp_handover_report report;
        struct glbp_handover_request request;
        json_t *json = json_loads(texts[i], 0, NULL);
        ck_assert_ptr_nonnull(json);
        ck_assert(!glbp_handover_report_decode(json, &report));
        ck_assert(!glbp_handover_request_decode(json, &request));
        json_decref(json);
    }
}
END_TEST

TCase *reloader_tests(void)
{
    TCase *tests = tcase_create("reloader");
    tcase_add_checked_fixture(tests, start_healthy, NULL);
    tcase_add_test(tests, h4_a_replaced_worker_confirms_nothing);
    tcase_add_test(tests, h4_a_reload_that_leaves_no_worker_confirms_nothing);
    tcase_add_test(tests, h4_one_reload_runs_at_a_time);
    tcase_add_test(tests, h4_a_failure_lasts_until_a_reload_succeeds);
    tcase_add_test(tests, h6_old_workers_are_bounded_except_for_a_drain);
    tcase_add_test(tests, h6_the_warning_lasts_through_a_reload);
    tcase_add_test(tests, h6_not_even_a_drain_exceeds_the_processes_of_nginx);
    tcase_add_test(tests, h7_an_nginx_that_is_quitting_counts_as_stopped);
    tcase_add_test(tests, a_malformed_message_is_rejected);
    return tests;
}
