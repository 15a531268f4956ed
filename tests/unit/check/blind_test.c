/* Tests groups with a blind check: one that has no verdict, because it cannot run. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/check/blind.h"
#include "tests/unit/check/fixture.h"

#define WEIGHT 100

enum blindness { CLOSED_DIRECTORY, HUNG_DISK, NO_DNS, NO_CA_FILE, BLINDNESSES };

static struct server server;
static char dir[] = "/tmp/glbp-blind-XXXXXX";
static char closed_path[64];
static const struct glbp_health *const health = &fixture.health[0];

/* A link to itself fails stat() as a closed directory does, and also for root. */
static void close_path(const char *path)
{
    char temporary[64];
    snprintf(temporary, sizeof(temporary), "%s/new", dir);
    ck_assert_int_eq(symlink(path, temporary), 0);
    ck_assert_int_eq(rename(temporary, path), 0);
}

static void open_all(void)
{
    fixture_open();
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    struct glbp_group_config *core = &fixture.groups[0].core;
    core->weight_max = WEIGHT;
    core->weight_lower = 1;
    core->hold_ms = 2000;
    snprintf(core->url, sizeof(core->url), "https://bff.test");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(closed_path, sizeof(closed_path), "%s/drain", dir);
    close_path(closed_path);
}

static void close_all(void)
{
    server_close(&server);
    fixture_close();
    unlink(closed_path);
    rmdir(dir);
}

static struct glbp_check_config *add_http(const char *name, const char *url)
{
    struct glbp_check_config *check = fixture_add(0, name, GLBP_CHECK_HTTP, url);
    check->decrement = WEIGHT;
    check->interval_ms = 50;
    return check;
}

static struct glbp_check_config *add_target(const char *name, const char *target)
{
    struct glbp_check_config *check = add_http(name, target);
    check->kind = target[0] == 't' ? GLBP_CHECK_TCP : GLBP_CHECK_HTTP;
    return check;
}

static struct glbp_check_config *add_gateway_check(void)
{
    return add_http("health", fixture_url(server.port, "/health"));
}

static struct glbp_check_config *add_file(const char *name, const char *path, bool drain)
{
    struct glbp_check_config *check = fixture_add(0, name, GLBP_CHECK_FILE, path);
    check->drain = drain;
    check->decrement = drain ? 0 : WEIGHT;
    return check;
}

static void add_blind(int blindness)
{
    static char url[64];
    snprintf(url, sizeof(url), "https://127.0.0.1:%u/", server.port);
    if (blindness == CLOSED_DIRECTORY)
        add_file("blind", closed_path, true);
    else if (blindness == HUNG_DISK)
        add_file("blind", FIXTURE_HANGING_PATH, false)->timeout_ms = 50;
    else if (blindness == NO_DNS) /* with the gateway's port, it becomes the main check */
        add_http("blind", "https://late.test/");
    else
        add_http("blind", url)->ca = closed_path;
}

/* Waits for one more run than the warning needs, so that the health after it has arrived. */
static void await_blindness(const char *name)
{
    fixture_until(9000, fixture_check(name)->inconclusive);
    unsigned runs = fixture_runs(name);
    fixture_until(9000, fixture_runs(name) > runs);
}

static void await_decrement(uint32_t decrement)
{
    fixture_until(9000, fixture.health_reports[0] > 0 && health->unknown == 0 &&
                            health->decrement == decrement && health->held == 0);
}

/* Reruns the checks, as at the end of a deploy, and waits for the first report after that. */
static void rerun(void)
{
    unsigned reports = fixture.health_reports[0];
    ck_assert_int_eq(glbp_checks_rerun(fixture.checks, 10), 0);
    fixture_until(9000, fixture.health_reports[0] > reports);
}

START_TEST(the_other_checks_count_after_a_start_and_a_deploy)
{
    add_gateway_check();
    add_blind(_i);
    fixture_start();
    await_decrement(0);

    server.head = SERVER_503;
    rerun();
    await_decrement(WEIGHT);
    server.head = SERVER_OK_HEAD;
    await_decrement(0);
    ck_assert(!health->drain);
    ck_assert(fixture_check("blind")->inconclusive);
}
END_TEST

START_TEST(a_group_whose_only_check_is_blind_stays_unchecked)
{
    add_blind(_i);
    fixture_start();
    await_blindness("blind");
    ck_assert_uint_eq(health->unknown, 1);
}
END_TEST

START_TEST(a_database_cannot_vouch_for_the_gateway_but_can_take_it_out)
{
    char url[64];
    snprintf(url, sizeof(url), "http://own.test:%u/", server.port);
    add_blind(NO_DNS);
    add_http("database", url);
    add_file("drain", "/nonexistent/drain", true);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("database", GLBP_VERDICT_UP) &&
                            fixture_has_verdict("drain", GLBP_VERDICT_UP));
    await_blindness("blind");
    ck_assert_uint_eq(health->unknown, 1);

    server.head = SERVER_503;
    await_decrement(WEIGHT);
    server.head = SERVER_OK_HEAD;
    await_decrement(0);

    /* Peers must probe the gateway again, or nobody would notice its failure. */
    fixture_until(9000, health->unknown == 1);
}
END_TEST

/* The main check has the name late.test, so it is blind. The other check connects to the test's
 * server on this host. */
static const struct {
    const char *main_scheme, *url_host;
    bool main_has_port, url_has_port; /* the port of the other check, instead of a different one */
    bool vouches;
} open_ports[] = {
    {"https", "late.test", .vouches = false}, /* a cache beside the gateway */
    {"https", "bff.test", .vouches = false},  /* the same, if the main check uses another name */
    {"tcp", "late.test", .vouches = false},
    /* The gateway's own port. */
    {"https", "late.test", .main_has_port = true, .url_has_port = true, .vouches = true},
    /* The main check would see no more. */
    {"tcp", "late.test", .main_has_port = true, .vouches = true},
    /* The main check may be a database's. */
    {"https", "bff.test", .url_has_port = true, .vouches = true},
};

START_TEST(an_open_port_vouches_only_if_it_belongs_to_the_gateway)
{
    char main_url[64], port_url[64];
    snprintf(main_url, sizeof(main_url), "%s://late.test:%u", open_ports[_i].main_scheme,
             open_ports[_i].main_has_port ? server.port : 443U);
    snprintf(port_url, sizeof(port_url), "tcp://127.0.0.1:%u", server.port);
    struct glbp_group_config *core = &fixture.groups[0].core;
    snprintf(core->url, sizeof(core->url), "https://%s:%u", open_ports[_i].url_host,
             open_ports[_i].url_has_port ? server.port : 443U);
    add_target("blind", main_url);
    add_target("port", port_url);

    fixture_start();
    fixture_until(9000, fixture_has_verdict("port", GLBP_VERDICT_UP));
    await_blindness("blind");
    ck_assert_uint_eq(health->unknown, open_ports[_i].vouches ? 0 : 1);
}
END_TEST

/* The main check is blind, and the other one passes. Nothing runs, so the ports can be fixed. */
static const struct {
    const char *url, *main_target, *other_target;
    bool vouches;
} replacements[] = {
    {"http://a.test:3000", "http://a.test:3000/health", "tcp://127.0.0.1:3000", true},
    /* A proxy accepts connections while the gateway is down. */
    {"http://a.test", "http://a.test/health", "tcp://127.0.0.1:80", false},
    {"https://a.test", "https://a.test/health", "tcp://127.0.0.1:443", false},
    /* The main check would see no more, or may be a database's. */
    {"https://a.test", "tcp://a.test:443", "tcp://127.0.0.1:443", true},
    {"https://a.test", "https://db.test/health", "tcp://127.0.0.1:443", true},
    /* Behind a proxy, the BFF's port cannot be told from a cache's. An HTTP check is the remedy. */
    {"https://a.test", "https://a.test/health", "tcp://127.0.0.1:6379", false},
    {"https://a.test", "https://a.test/health", "tcp://127.0.0.1:3000", false},
    {"https://a.test", "https://a.test/health", "http://127.0.0.1:3000/health", true},
    /* A known limit: a sidecar's HTTP check vouches too, since it looks just like that remedy.
     * Rejecting both would take all healthy gateways out whenever they start without DNS. */
    {"https://a.test", "https://a.test/health", "http://127.0.0.1:9200/", true},
};

START_TEST(only_a_likely_check_of_the_gateway_replaces_the_main_one)
{
    struct glbp_group_config *core = &fixture.groups[0].core;
    snprintf(core->url, sizeof(core->url), "%s", replacements[_i].url);
    struct glbp_check blind = {.run.config = add_target("blind", replacements[_i].main_target),
                               .inconclusive_runs = UINT64_MAX};
    struct glbp_check other = {.run.config = add_target("other", replacements[_i].other_target),
                               .rise_fall.verdict = GLBP_VERDICT_UP};
    struct glbp_check *const checks[] = {&blind, &other};

    struct glbp_blind survey = glbp_blind_survey(&fixture.groups[0], checks);
    ck_assert_uint_eq(survey.checks_n, 1);
    ck_assert_int_eq(survey.gateway, !replacements[_i].vouches);
}
END_TEST

START_TEST(the_other_checks_stop_counting_after_the_reloaded_hold)
{
    char url[64];
    snprintf(url, sizeof(url), "http://own.test:%u/", server.port);
    add_blind(NO_DNS);
    add_http("database", url);
    fixture.groups[0].core.hold_ms = 600000;
    server.head = SERVER_503;
    fixture_start();
    await_decrement(WEIGHT);
    server.head = SERVER_OK_HEAD;
    await_decrement(0);

    fixture.groups[0].core.hold_ms = 200;
    fixture_reload();
    fixture_until(9000, health->unknown == 1);
}
END_TEST

START_TEST(a_slow_check_is_still_awaited)
{
    add_gateway_check();
    add_blind(CLOSED_DIRECTORY);
    add_file("slow", FIXTURE_HANGING_PATH, true)->timeout_ms = 60000;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    await_blindness("blind");
    ck_assert_uint_gt(health->unknown, 0);
}
END_TEST

/* The cases: a drain file or a maintenance file, in a check with the same name or a new one. */
START_TEST(a_file_that_a_reload_moves_out_of_sight_keeps_its_effect)
{
    bool drain = _i % 2 == 0;
    const char *name = _i < 2 ? "file" : "moved";
    add_gateway_check();
    add_file("file", dir, drain);
    fixture_start();
    await_decrement(drain ? 0 : WEIGHT);

    fixture.groups[0].checks_n--;
    add_file(name, closed_path, drain);
    fixture_reload();
    await_blindness(name);
    ck_assert(health->maintenance);
    ck_assert(health->drain == drain);
    ck_assert_uint_eq(health->held, drain ? 0 : WEIGHT);

    ck_assert_int_eq(unlink(closed_path), 0);
    fixture_until(9000, !health->maintenance && !health->drain);
    await_decrement(0);
}
END_TEST

START_TEST(a_deploy_keeps_a_drain_whose_file_has_become_unreadable)
{
    char link[64];
    snprintf(link, sizeof(link), "%s/link", dir);
    ck_assert_int_eq(symlink(dir, link), 0);
    add_gateway_check();
    add_file("file", link, true);
    fixture_start();
    fixture_until(9000, health->drain);

    close_path(link);
    await_blindness("file");
    rerun();
    await_decrement(0);
    ck_assert(health->drain);
    ck_assert_int_eq(unlink(link), 0);
}
END_TEST

START_TEST(a_corrected_check_brings_the_gateway_back)
{
    struct glbp_check_config *check = add_http("health", fixture_url(server_free_port(), "/"));
    fixture_start();
    await_decrement(WEIGHT);
    add_blind(_i);
    fixture_reload();
    await_blindness("blind");

    check->target = (char *)(uintptr_t)fixture_url(server.port, "/");
    fixture_reload();
    await_decrement(0);
}
END_TEST

START_TEST(a_failed_gateway_stays_out_when_a_reload_blinds_its_check)
{
    add_http(_i == 0 ? "blind" : "former", fixture_url(server_free_port(), "/"));
    fixture_start();
    await_decrement(WEIGHT);

    fixture.groups[0].checks_n = 0;
    add_blind(NO_DNS);
    fixture_reload();
    await_blindness("blind");
    ck_assert_uint_eq(health->held, WEIGHT);
}
END_TEST

Suite *check_blind_suite(void)
{
    Suite *suite = suite_create("check blind");
    TCase *tcase = tcase_create("blind");
    tcase_add_checked_fixture(tcase, open_all, close_all);
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, the_other_checks_count_after_a_start_and_a_deploy, 0, BLINDNESSES);
    tcase_add_loop_test(tcase, a_group_whose_only_check_is_blind_stays_unchecked, 0, BLINDNESSES);
    tcase_add_test(tcase, a_database_cannot_vouch_for_the_gateway_but_can_take_it_out);
    tcase_add_loop_test(tcase, an_open_port_vouches_only_if_it_belongs_to_the_gateway, 0,
                        sizeof(open_ports) / sizeof(*open_ports));
    tcase_add_loop_test(tcase, only_a_likely_check_of_the_gateway_replaces_the_main_one, 0,
                        sizeof(replacements) / sizeof(*replacements));
    tcase_add_test(tcase, the_other_checks_stop_counting_after_the_reloaded_hold);
    tcase_add_test(tcase, a_slow_check_is_still_awaited);
    tcase_add_loop_test(tcase, a_file_that_a_reload_moves_out_of_sight_keeps_its_effect, 0, 4);
    tcase_add_test(tcase, a_deploy_keeps_a_drain_whose_file_has_become_unreadable);
    tcase_add_loop_test(tcase, a_corrected_check_brings_the_gateway_back, 0, BLINDNESSES);
    tcase_add_loop_test(tcase, a_failed_gateway_stays_out_when_a_reload_blinds_its_check, 0, 2);
    suite_add_tcase(suite, tcase);
    return suite;
}
