/* Tests reloads while checks run. A check keeps its state by group and name. */
#include <string.h>

#include "tests/unit/check/rig.h"

static struct server server;

static void open_both(void)
{
    rig_open();
    server_open(&server, &rig.loop);
    server.head = SERVER_OK_HEAD;
}

static void close_both(void)
{
    server_close(&server);
    rig_close();
}

static void reload(void)
{
    rig_reload();
}

/* Replaces all checks of group 0 with one. Takes effect at the next reload. */
static struct glbp_check_config *replace_checks(const char *name, enum glbp_check_kind kind,
                                                const char *target)
{
    rig.groups[0].checks_n = 0;
    return rig_add(0, name, kind, target);
}

START_TEST(unchanged_reload_reports_nothing)
{
    unsigned health_reports;
    rig_add_http(0, "health", server.port)->interval_ms = 5000;
    rig_add(0, "drain", GLBP_CHECK_FILE, "/nowhere/at/all")->drain = true;
    rig_start();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_UP) &&
                        rig_has_verdict("drain", GLBP_VERDICT_UP));
    rig_run(50);
    health_reports = rig.health_reports[0];
    for (int i = 0; i < 20; i++)
        reload();
    rig_run(200);
    ck_assert_uint_eq(rig.health_reports[0], health_reports);
    ck_assert_uint_eq(rig_check("health")->changes_reported, 1);
    ck_assert_uint_eq(rig_runs("health"), 2); /* the schedule is unchanged too */
}
END_TEST

START_TEST(a_check_keeps_its_verdict_by_name_and_takes_new_values)
{
    rig_add_http(0, "health", server.port);
    rig_add(0, "other", GLBP_CHECK_FILE, "/nowhere/at/all");
    server.head = SERVER_503;
    rig_start();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_DOWN) &&
                        rig_has_verdict("other", GLBP_VERDICT_UP));
    rig_until(9000, rig.health[0].decrement == 10);

    /* Swap the checks, and change a decrement. */
    struct glbp_check_config first = rig.check_configs[0][0];
    rig.check_configs[0][0] = rig.check_configs[0][1];
    rig.check_configs[0][1] = first;
    rig.check_configs[0][1].decrement = 25;
    reload();
    rig_until(9000, rig.health[0].decrement == 25);
    ck_assert_uint_eq(rig.health[0].unknown, 0);
    ck_assert_uint_eq(rig_check("health")->changes, 0);

    server.head = SERVER_OK_HEAD;
    rig_until(9000, rig.health[0].decrement == 0);
    ck_assert_uint_eq(rig_check("health")->changes, 1);
}
END_TEST

START_TEST(reload_adds_and_removes_checks)
{
    unsigned runs;
    rig_add_http(0, "old", server.port)->interval_ms = 50;
    rig_add(0, "stays", GLBP_CHECK_FILE, "/nowhere/at/all");
    rig_start();
    rig_until(9000,
              rig_has_verdict("old", GLBP_VERDICT_UP) && rig_has_verdict("stays", GLBP_VERDICT_UP));
    replace_checks("new", GLBP_CHECK_HTTP, rig_url(server.port, ""));
    rig_add(0, "stays", GLBP_CHECK_FILE, "/nowhere/at/all");
    reload();
    rig_until(9000, rig_runs("new") > 0);
    runs = rig_runs("old");
    rig_until(9000, rig_has_verdict("new", GLBP_VERDICT_UP));
    rig_run(200);
    ck_assert_uint_eq(rig_runs("old"), runs);
    rig.groups[0].checks_n = 0;
    reload();
    rig_until(9000, rig.health[0].latency_us == 0);
    ck_assert_uint_eq(rig.health[0].unknown, 0);
}
END_TEST

START_TEST(added_check_counts_from_first_verdict)
{
    rig_add_http(0, "health", server.port);
    rig_start();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_UP));
    rig_until(9000, rig.health[0].unknown == 0);
    rig_add(0, "fails", GLBP_CHECK_FILE, "/")->fall = 3;
    reload();
    rig_until(9000, rig_has_verdict("fails", GLBP_VERDICT_DOWN) || rig.health[0].unknown > 0);
    ck_assert_uint_eq(rig.health[0].unknown, 0);
    rig_until(9000, rig.health[0].decrement == 10);
    ck_assert_uint_ge(rig_runs("fails"), 3);
}
END_TEST

START_TEST(renewal_before_first_verdict_is_acknowledged)
{
    server.head = NULL;
    rig_add_http(0, "health", server.port);
    rig_start();
    rig_until(9000, rig.health[0].unknown == 1);
    unsigned health_reports = rig.health_reports[0];
    ck_assert_int_eq(glbp_checks_renew(rig.checks, 10), 0);
    rig_until(9000, rig.health_reports[0] > health_reports);
    ck_assert_uint_eq(rig.health[0].unknown, 1);
}
END_TEST

START_TEST(adding_first_check_keeps_gateway_in_rotation)
{
    rig_start();
    rig_until(9000, rig.health_reports[0] == 1);
    rig_add_http(0, "health", server.port);
    reload();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_UP) || rig.health[0].unknown > 0);
    ck_assert_uint_eq(rig.health[0].unknown, 0);
}
END_TEST

START_TEST(a_reload_before_the_first_verdicts_still_waits_for_them)
{
    server.head = NULL;
    rig_add_http(0, "health", server.port);
    rig_start();
    rig_until(9000, rig.health[0].unknown == 1);
    rig_add(0, "more", GLBP_CHECK_FILE, "/nowhere/at/all");
    reload();
    rig_until(9000, rig.health[0].unknown == 2);
    rig_until(9000, rig_has_verdict("more", GLBP_VERDICT_UP));
    rig_until(9000, rig.health[0].unknown == 1); /* "health" still gets no response */
    server.head = SERVER_OK_HEAD;
    rig_until(9000, rig.health[0].unknown == 0);
}
END_TEST

/* Renaming a failing check neither restores the weight nor clears a drain. */
START_TEST(renamed_failing_check_keeps_penalty)
{
    server.head = SERVER_503;
    rig_add_http(0, "health", server.port);
    rig_add(0, "drain", GLBP_CHECK_FILE, "/")->drain = true;
    rig_start();
    rig_until(9000, rig.health[0].decrement == 10 && rig.health[0].drain);
    server.head = SERVER_OK_HEAD;
    replace_checks("renamed", GLBP_CHECK_HTTP, rig_url(server.port, "/health"))->rise = 4;
    rig_add(0, "stop", GLBP_CHECK_FILE, "/")->drain = true;
    reload();
    reload();
    rig_until(9000, rig_runs("renamed") == 3 || rig.health[0].decrement == 0);
    ck_assert_uint_eq(rig.health[0].unknown, 0);
    ck_assert_uint_eq(rig.health[0].decrement, 10);
    rig_until(9000, rig.health[0].decrement == 0);
    ck_assert(rig_has_verdict("renamed", GLBP_VERDICT_UP));
    ck_assert(rig.health[0].drain);
}
END_TEST

START_TEST(changed_url_keeps_verdict_but_resets_streak)
{
    rig_add_http(0, "health", server.port);
    rig_start();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_UP));
    rig.check_configs[0][0].fast_interval_ms = 60000; /* allows exactly one failure */
    reload();
    server.head = SERVER_503;
    rig_until(9000, strncmp(rig_check("health")->text, "503", 3) == 0);

    struct server second;
    server_open(&second, &rig.loop);
    second.head = SERVER_503;
    struct glbp_check_config *check =
        replace_checks("health", GLBP_CHECK_HTTP, rig_url(second.port, "/health"));
    check->fall = 3;
    reload();
    rig_until(9000, rig_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_uint_ge(second.heads, 3); /* the old URL's failure did not count */
    server_close(&second);
}
END_TEST

START_TEST(changed_target_cancels_current_run)
{
    server.head = NULL;
    rig_add_http(0, "x", server.port)->timeout_ms = 60000;
    rig_start();
    rig_until(9000, server.requests == 1);
    replace_checks("x", GLBP_CHECK_FILE, "/nowhere/at/all");
    reload();
    rig_until(9000, rig_has_verdict("x", GLBP_VERDICT_UP));
    ck_assert_str_eq(rig_check("x")->text, "absent");
    rig_until(9000, server.open == 0);
}
END_TEST

START_TEST(changed_decrement_keeps_current_run)
{
    server.delay_ms = 300;
    rig_add_http(0, "health", server.port)->interval_ms = 60000;
    rig.check_configs[0][0].fast_interval_ms = 60000;
    rig_start();
    rig_until(9000, server.requests == 1);
    rig.check_configs[0][0].decrement = 25;
    reload();
    rig_until(9000, rig_runs("health") == 1);
    ck_assert_uint_eq(server.requests, 1);
}
END_TEST

/* The reload comes before (case 0) or after (case 1) the hanging stat() times out. */
START_TEST(hung_file_check_can_become_http_check)
{
    rig_add(0, "x", GLBP_CHECK_FILE, RIG_HANGING_PATH)->timeout_ms = _i == 0 ? 60000 : 100;
    rig_start();
    rig_until(9000, rig_hanging_stats() == 1);
    if (_i == 1)
        rig_until(9000, strstr(rig_check("x")->text, "file system does not respond") != NULL);
    server.head = NULL;
    replace_checks("x", GLBP_CHECK_HTTP, rig_url(server.port, ""))->timeout_ms = 100;
    reload();
    rig_until(9000, rig_has_verdict("x", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(rig_check("x")->text, "no response within 100 ms");
    rig_until(9000, server.connections >= 8 && server.open <= 1);
    server.head = SERVER_OK_HEAD;
    rig_until(9000, rig_has_verdict("x", GLBP_VERDICT_UP));
    rig_unhang();
    rig_until(9000, rig_hanging_stats() == 0);
    rig_run(100);
    ck_assert_int_eq(strncmp(rig_check("x")->text, "200 in ", 7), 0);
}
END_TEST

START_TEST(hung_file_check_uses_one_thread_across_reloads)
{
    rig_add(0, "x", GLBP_CHECK_FILE, RIG_HANGING_PATH)->timeout_ms = 50;
    rig_start();
    for (uint32_t i = 0; i < 20; i++) {
        rig.check_configs[0][0].decrement = i;
        reload();
        rig_run(20);
    }
    rig_until(9000, rig_runs("x") >= 3);
    ck_assert_uint_eq(rig_hanging_stats(), 1);
    rig_unhang();
    rig_until(9000, rig_has_verdict("x", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(frequent_reloads_do_not_hide_timeout)
{
    rig_add_http(0, "health", server.port)->timeout_ms = 200;
    server.head = NULL;
    rig_start();
    for (int i = 0; i < 500; i++) {
        reload();
        rig_run(2);
    }
    ck_assert(rig_has_verdict("health", GLBP_VERDICT_DOWN));
}
END_TEST

START_TEST(stop_cancels_pending_probes)
{
    rig_add_http(0, "health", server.port);
    rig_add(0, "name", GLBP_CHECK_TCP, "tcp://hang.test:1");
    server.head = NULL;
    rig_start();
    rig_probe("bff-2", rig_url(server.port, ""), 20000);
    rig_probe("bff-3", "http://hang.test", 20000);
    rig_until(9000, server.open >= 2 && rig_lookups().running == 1);
    reload();
    glbp_checks_stop(rig.checks);
    rig.checks = NULL;
    ck_assert_uint_eq(rig_lookups().running, 1); /* the stop did not wait for the lookup */
    rig_until(9000, server.open == 0);
    rig_unhang();
    rig_until(9000, rig_lookups().running == 0);
    ck_assert_uint_eq(rig.probes_n, 0);
}
END_TEST

Suite *check_reload_suite(void)
{
    Suite *suite = suite_create("check reload");
    TCase *tcase = tcase_create("reload");
    tcase_add_checked_fixture(tcase, open_both, close_both);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, unchanged_reload_reports_nothing);
    tcase_add_test(tcase, a_check_keeps_its_verdict_by_name_and_takes_new_values);
    tcase_add_test(tcase, reload_adds_and_removes_checks);
    tcase_add_test(tcase, added_check_counts_from_first_verdict);
    tcase_add_test(tcase, renewal_before_first_verdict_is_acknowledged);
    tcase_add_test(tcase, adding_first_check_keeps_gateway_in_rotation);
    tcase_add_test(tcase, a_reload_before_the_first_verdicts_still_waits_for_them);
    tcase_add_test(tcase, renamed_failing_check_keeps_penalty);
    tcase_add_test(tcase, changed_url_keeps_verdict_but_resets_streak);
    tcase_add_test(tcase, changed_target_cancels_current_run);
    tcase_add_test(tcase, changed_decrement_keeps_current_run);
    tcase_add_loop_test(tcase, hung_file_check_can_become_http_check, 0, 2);
    tcase_add_test(tcase, hung_file_check_uses_one_thread_across_reloads);
    tcase_add_test(tcase, frequent_reloads_do_not_hide_timeout);
    tcase_add_test(tcase, stop_cancels_pending_probes);
    suite_add_tcase(suite, tcase);
    return suite;
}
