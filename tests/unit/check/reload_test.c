/* Tests reloads while checks run. A check keeps its state by group, and by name or request. */
#include <string.h>

#include "tests/unit/check/fixture.h"

static struct server server;

static void open_both(void)
{
    fixture_open();
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
}

static void close_both(void)
{
    server_close(&server);
    fixture_close();
}

static void reload(void)
{
    fixture_reload();
}

/* Replaces all checks of group 0 with one. Takes effect at the next reload. */
static struct glbp_check_config *replace_checks(const char *name, enum glbp_check_kind kind,
                                                const char *target)
{
    fixture.groups[0].checks_n = 0;
    return fixture_add(0, name, kind, target);
}

START_TEST(unchanged_reload_only_repeats_the_health)
{
    unsigned health_reports;
    fixture_add_http(0, "health", server.port)->interval_ms = 5000;
    fixture_add(0, "drain", GLBP_CHECK_FILE, "/nowhere/at/all")->drain = true;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP) &&
                            fixture_has_verdict("drain", GLBP_VERDICT_UP));
    fixture_until(9000, fixture.health_reports[0] > 0 && fixture.health[0].unknown == 0);
    fixture_run(50);
    health_reports = fixture.health_reports[0];
    for (int i = 0; i < 20; i++)
        reload();
    fixture_until(9000, fixture.health_reports[0] > health_reports);
    fixture_run(200);
    ck_assert_uint_eq(fixture.health_reports[0], health_reports + 1); /* for the last reload */
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
    ck_assert_uint_eq(fixture_check("health")->changes_reported, 1);
    ck_assert_uint_eq(fixture_runs("health"), 2); /* the schedule is unchanged too */
}
END_TEST

START_TEST(a_check_keeps_its_verdict_by_name_and_takes_new_values)
{
    fixture_add_http(0, "health", server.port);
    fixture_add(0, "other", GLBP_CHECK_FILE, "/nowhere/at/all");
    server.head = SERVER_503;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN) &&
                            fixture_has_verdict("other", GLBP_VERDICT_UP));
    fixture_until(9000, fixture.health[0].decrement == 10);

    /* Swap the checks, and change a decrement. */
    struct glbp_check_config first = fixture.check_configs[0][0];
    fixture.check_configs[0][0] = fixture.check_configs[0][1];
    fixture.check_configs[0][1] = first;
    fixture.check_configs[0][1].decrement = 25;
    reload();
    fixture_until(9000, fixture.health[0].decrement == 25);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
    ck_assert_uint_eq(fixture_check("health")->changes, 0);

    server.head = SERVER_OK_HEAD;
    fixture_until(9000, fixture.health[0].decrement == 0);
    ck_assert_uint_eq(fixture_check("health")->changes, 1);
}
END_TEST

START_TEST(reload_adds_and_removes_checks)
{
    unsigned runs;
    fixture_add_http(0, "old", server.port)->interval_ms = 50;
    fixture_add(0, "stays", GLBP_CHECK_FILE, "/nowhere/at/all");
    fixture_start();
    fixture_until(9000, fixture_has_verdict("old", GLBP_VERDICT_UP) &&
                            fixture_has_verdict("stays", GLBP_VERDICT_UP));
    replace_checks("new", GLBP_CHECK_HTTP, fixture_url(server.port, ""));
    fixture_add(0, "stays", GLBP_CHECK_FILE, "/nowhere/at/all");
    reload();
    fixture_until(9000, fixture_runs("new") > 0);
    runs = fixture_runs("old");
    fixture_until(9000, fixture_has_verdict("new", GLBP_VERDICT_UP));
    fixture_run(200);
    ck_assert_uint_eq(fixture_runs("old"), runs);
    fixture.groups[0].checks_n = 0;
    reload();
    fixture_until(9000, fixture.health[0].latency_us == 0);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
}
END_TEST

START_TEST(added_check_counts_from_first_verdict)
{
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture_until(9000, fixture.health[0].unknown == 0);
    fixture_add(0, "fails", GLBP_CHECK_FILE, "/")->fall = 3;
    reload();
    fixture_until(9000,
                  fixture_has_verdict("fails", GLBP_VERDICT_DOWN) || fixture.health[0].unknown > 0);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
    fixture_until(9000, fixture.health[0].decrement == 10);
    ck_assert_uint_ge(fixture_runs("fails"), 3);
}
END_TEST

START_TEST(renewal_before_first_verdict_is_acknowledged)
{
    server.head = NULL;
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture.health[0].unknown == 1);
    unsigned health_reports = fixture.health_reports[0];
    ck_assert_int_eq(glbp_checks_rerun(fixture.checks, 10), 0);
    fixture_until(9000, fixture.health_reports[0] > health_reports);
    ck_assert_uint_eq(fixture.health[0].unknown, 1);
}
END_TEST

START_TEST(adding_first_check_keeps_gateway_in_rotation)
{
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] == 1);
    fixture_add_http(0, "health", server.port);
    reload();
    fixture_until(9000,
                  fixture_has_verdict("health", GLBP_VERDICT_UP) || fixture.health[0].unknown > 0);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
}
END_TEST

/* The servers run on the test's loop, so no verdict can end a state before the test has seen it. */
START_TEST(a_reload_before_the_first_verdicts_still_waits_for_them)
{
    static struct server silent;
    server_open(&silent, &fixture.loop);
    fixture_add_http(0, "health", silent.port)->fall = 100; /* so timeouts give no verdict */
    fixture_start();
    fixture_until(9000, fixture.health[0].unknown == 1);
    fixture_add_http(0, "more", server.port);
    reload();
    fixture_until(9000, fixture.health[0].unknown == 2);
    fixture_until(9000, fixture_has_verdict("more", GLBP_VERDICT_UP));
    fixture_until(9000, fixture.health[0].unknown == 1); /* "health" still gets no response */
    silent.head = SERVER_OK_HEAD;
    fixture_until(9000, fixture.health[0].unknown == 0);
    server_close(&silent);
}
END_TEST

/* Renaming a failing check neither restores the weight nor clears a drain. */
START_TEST(renamed_failing_check_keeps_penalty)
{
    fixture.groups[0].core.weight_max = 100;
    server.head = SERVER_503;
    fixture_add_http(0, "health", server.port);
    fixture_add(0, "drain", GLBP_CHECK_FILE, "/")->drain = true;
    fixture_start();
    fixture_until(9000, fixture.health[0].decrement == 10 && fixture.health[0].drain);
    server.head = SERVER_OK_HEAD;
    replace_checks("renamed", GLBP_CHECK_HTTP, fixture_url(server.port, "/health"))->rise = 4;
    fixture_add(0, "stop", GLBP_CHECK_FILE, "/")->drain = true;
    reload();
    reload();
    fixture_until(9000, fixture.health[0].held == 10);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
    ck_assert(fixture.health[0].drain);
    fixture_until(9000, fixture.health[0].held == 0);
    ck_assert_uint_eq(fixture.health[0].decrement, 0);
    ck_assert(fixture_has_verdict("renamed", GLBP_VERDICT_UP));
    ck_assert(fixture.health[0].drain);
}
END_TEST

static const struct {
    uint32_t max, held;
} rescaled[] = {{100, 10}, {1000, 100}, {5, 1}};

START_TEST(held_penalty_follows_the_maximum)
{
    fixture.groups[0].core.weight_max = 100;
    fixture_add(0, "fails", GLBP_CHECK_FILE, "/");
    fixture_start();
    fixture_until(9000, fixture.health[0].decrement == 10);
    fixture.groups[0].core.weight_max = rescaled[_i].max;
    replace_checks("hangs", GLBP_CHECK_FILE, FIXTURE_HANGING_PATH);
    reload();
    fixture_until(9000, fixture.health[0].decrement == 0 && fixture_hanging_stats() == 1);
    ck_assert_uint_eq(fixture.health[0].held, rescaled[_i].held);
}
END_TEST

/* The report of the first reload is still queued at the second. */
START_TEST(health_from_before_a_reload_is_not_delivered)
{
    struct glbp_check_config *check = fixture_add(0, "fails", GLBP_CHECK_FILE, "/");
    fixture_start();
    fixture_until(9000, fixture.health[0].decrement == 10);
    unsigned health_reports = fixture.health_reports[0];
    check->decrement = 60;
    reload();
    uv_sleep(100);
    check->decrement = 6;
    reload();
    fixture_until(9000, fixture.health[0].decrement == 6);
    ck_assert_uint_eq(fixture.health_reports[0], health_reports + 1);
}
END_TEST

static struct glbp_check_config *add_rare(const char *name, const char *path, bool sets_fast)
{
    struct glbp_check_config *check = fixture_add(0, name, GLBP_CHECK_FILE, path);
    check->interval_ms = 300000;
    check->fast_interval_ms = 75000;
    check->fast_interval_default = !sets_fast;
    return check;
}

START_TEST(only_successes_hurry_toward_a_first_verdict)
{
    struct glbp_check_config *corrected = add_rare("corrected", "/", false);
    corrected->fall = 1;
    add_rare("fails", "/", false);
    add_rare("sets fast", "/nowhere/at/all", true);
    add_rare("passes", "/nowhere/at/all", false);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("corrected", GLBP_VERDICT_DOWN));
    corrected->target = (char[]){"/nowhere/at/all"};
    reload();
    fixture_until(15000, fixture_has_verdict("passes", GLBP_VERDICT_UP) &&
                             fixture_has_verdict("corrected", GLBP_VERDICT_UP));
    fixture_run(200);
    ck_assert_uint_eq(fixture_check("corrected")->changes, 1);
    ck_assert_uint_eq(fixture_runs("fails"), 1);
    ck_assert_uint_eq(fixture_runs("sets fast"), 1);
}
END_TEST

START_TEST(changed_url_keeps_verdict_but_resets_streak)
{
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture.check_configs[0][0].fast_interval_ms = 60000; /* allows exactly one failure */
    reload();
    server.head = SERVER_503;
    fixture_until(9000, strncmp(fixture_check("health")->text, "503", 3) == 0);

    static struct server second;
    server_open(&second, &fixture.loop);
    second.head = SERVER_503;
    struct glbp_check_config *check =
        replace_checks("health", GLBP_CHECK_HTTP, fixture_url(second.port, "/health"));
    check->fall = 3;
    reload();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_uint_ge(second.heads, 3); /* the old URL's failure did not count */
    server_close(&second);
}
END_TEST

START_TEST(changed_target_cancels_current_run)
{
    server.head = NULL;
    fixture_add_http(0, "x", server.port)->timeout_ms = 60000;
    fixture_start();
    fixture_until(9000, server.requests == 1);
    replace_checks("x", GLBP_CHECK_FILE, "/nowhere/at/all");
    reload();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
    ck_assert_str_eq(fixture_check("x")->text, "absent");
    fixture_until(9000, server.open == 0);
}
END_TEST

START_TEST(changed_decrement_keeps_current_run)
{
    server.delay_ms = 300;
    fixture_add_http(0, "health", server.port)->interval_ms = 60000;
    fixture.check_configs[0][0].fast_interval_ms = 60000;
    fixture.check_configs[0][0].timeout_ms = 30000;
    fixture_start();
    fixture_until(9000, server.requests == 1);
    fixture.check_configs[0][0].decrement = 25;
    reload();
    fixture_until(9000, fixture_runs("health") == 1);
    ck_assert_uint_eq(server.requests, 1);
}
END_TEST

/* The reload comes before (case 0) or after (case 1) the hanging stat() times out. */
START_TEST(hung_file_check_can_become_http_check)
{
    fixture_add(0, "x", GLBP_CHECK_FILE, FIXTURE_HANGING_PATH)->timeout_ms = _i == 0 ? 60000 : 100;
    fixture_start();
    fixture_until(9000, fixture_hanging_stats() == 1);
    if (_i == 1)
        fixture_until(9000,
                      strstr(fixture_check("x")->text, "file system does not respond") != NULL);
    server.head = NULL;
    replace_checks("x", GLBP_CHECK_HTTP, fixture_url(server.port, ""))->timeout_ms = 100;
    reload();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("x")->text, "no response within 100 ms");
    fixture_until(9000, server.connections >= 8 && server.open <= 1);
    fixture.check_configs[0][0].timeout_ms = 30000; /* the remaining runs must all succeed */
    reload();
    server.head = SERVER_OK_HEAD;
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
    fixture_unhang();
    fixture_until(9000, fixture_hanging_stats() == 0);
    fixture_run(100);
    ck_assert_int_eq(strncmp(fixture_check("x")->text, "200 in ", 7), 0);
}
END_TEST

START_TEST(hung_file_check_uses_one_thread_across_reloads)
{
    fixture_add(0, "x", GLBP_CHECK_FILE, FIXTURE_HANGING_PATH)->timeout_ms = 50;
    fixture_start();
    for (uint32_t i = 0; i < 20; i++) {
        fixture.check_configs[0][0].decrement = i;
        reload();
        fixture_run(20);
    }
    fixture_until(9000, fixture_runs("x") >= 3);
    ck_assert_uint_eq(fixture_hanging_stats(), 1);
    fixture_unhang();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(frequent_reloads_do_not_hide_timeout)
{
    fixture_add_http(0, "health", server.port)->timeout_ms = 200;
    server.head = NULL;
    fixture_start();
    for (int i = 0; i < 500; i++) {
        reload();
        fixture_run(2);
    }
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_DOWN));
}
END_TEST

START_TEST(stop_cancels_pending_probes)
{
    fixture_add_http(0, "health", server.port);
    fixture_add(0, "name", GLBP_CHECK_TCP, "tcp://hang.test:1");
    server.head = NULL;
    fixture_start();
    fixture_probe("bff-2", fixture_url(server.port, ""), 20000);
    fixture_probe("bff-3", "http://hang.test", 20000);
    fixture_until(9000, server.open >= 2 && fixture_lookups().running == 1);
    reload();
    glbp_checks_stop(fixture.checks);
    fixture.checks = NULL;
    ck_assert_uint_eq(fixture_lookups().running, 1); /* the stop did not wait for the lookup */
    fixture_until(9000, server.open == 0);
    fixture_unhang();
    fixture_until(9000, fixture_lookups().running == 0);
    ck_assert_uint_eq(fixture.probes_n, 0);
}
END_TEST

Suite *check_reload_suite(void)
{
    Suite *suite = suite_create("check reload");
    TCase *tcase = tcase_create("reload");
    tcase_add_checked_fixture(tcase, open_both, close_both);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, unchanged_reload_only_repeats_the_health);
    tcase_add_test(tcase, a_check_keeps_its_verdict_by_name_and_takes_new_values);
    tcase_add_test(tcase, reload_adds_and_removes_checks);
    tcase_add_test(tcase, added_check_counts_from_first_verdict);
    tcase_add_test(tcase, renewal_before_first_verdict_is_acknowledged);
    tcase_add_test(tcase, adding_first_check_keeps_gateway_in_rotation);
    tcase_add_test(tcase, a_reload_before_the_first_verdicts_still_waits_for_them);
    tcase_add_test(tcase, renamed_failing_check_keeps_penalty);
    tcase_add_loop_test(tcase, held_penalty_follows_the_maximum, 0, 3);
    tcase_add_test(tcase, health_from_before_a_reload_is_not_delivered);
    tcase_add_test(tcase, only_successes_hurry_toward_a_first_verdict);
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
