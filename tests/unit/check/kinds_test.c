/* Tests TCP and file checks, Unix sockets, combined health, resource exhaustion, rise and fall. */
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/ifaces.h"
#include "agent/check/rise_fall.h"
#include "agent/check/target.h"
#include "tests/support/old_kernel.h"
#include "tests/support/skip.h"
#include "tests/unit/check/fixture.h"

static char dir[] = "/tmp/glbp-check-XXXXXX";
static char path[64];

static void open_dir(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/it", dir);
    fixture_open();
}

static void close_dir(void)
{
    fixture_close();
    unlink(path);
    rmdir(dir);
}

static void touch(void)
{
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fclose(file);
}

START_TEST(tcp_is_up_while_port_accepts)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    char target[64];
    snprintf(target, sizeof(target), "tcp://127.0.0.1:%u", server.port);
    fixture_add(0, "redis", GLBP_CHECK_TCP, target);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("redis", GLBP_VERDICT_UP));
    ck_assert_int_eq(strncmp(fixture_check("redis")->text, "connected in ", 13), 0);
    /* Without an HTTP check, the time to connect is the gateway's latency. */
    fixture_until(9000, fixture.health[0].latency_us > 0);
    ck_assert_uint_eq(server.requests, 0);
    server_close(&server);
    fixture_until(9000, fixture_has_verdict("redis", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("redis")->text, "connection refused");
    fixture_until(9000, server.open == 0); /* the check closed its connections */
}
END_TEST

START_TEST(tcp_resolves_host_name)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    char target[64];
    snprintf(target, sizeof(target), "tcp://bff.test:%u", server.port);
    fixture_add(0, "redis", GLBP_CHECK_TCP, target);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("redis", GLBP_VERDICT_UP));
    server_close(&server);
}
END_TEST

/* A lookup that hangs or fails temporarily is not the gateway's fault. */
START_TEST(dns_outage_is_inconclusive)
{
    static const char *const targets[] = {"tcp://hang.test:1", "tcp://late.test:1"};
    fixture_add(0, "redis", GLBP_CHECK_TCP, targets[_i])->timeout_ms = 50;
    fixture_start();
    fixture_until(9000, fixture.checks_n == 1 && fixture_check("redis")->runs >= 4);
    ck_assert(fixture_has_verdict("redis", GLBP_VERDICT_UNKNOWN));
    ck_assert_str_eq(fixture_check("redis")->text, "no result: DNS is unavailable");
    fixture_unhang();
    fixture_until(9000, fixture_has_verdict("redis", GLBP_VERDICT_DOWN));
}
END_TEST

START_TEST(http_over_a_unix_socket)
{
    static struct server server;
    server_open_unix(&server, &fixture.loop, path);
    server.head = SERVER_OK_HEAD;
    fixture_add(0, "health", GLBP_CHECK_HTTP, "http://bff/health")->unix_path = path;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_lookups().begun, 0); /* the URL's host is not resolved */
    server_close(&server);
    unlink(path);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_int_eq(fixture_check("health")->fault, GLBP_FAULT_OTHER);
}
END_TEST

START_TEST(forbidden_unix_socket_is_a_fault_of_its_own)
{
    static struct server server;
    server_open_unix(&server, &fixture.loop, path);
    ck_assert_int_eq(chmod(path, 0), 0);
    uid_t user = geteuid();
    ck_assert_int_eq(seteuid(user == 0 ? 65534 : user), 0); /* root may open any socket */
    fixture_add(0, "health", GLBP_CHECK_HTTP, "http://bff/health")->unix_path = path;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_int_eq(seteuid(user), 0);
    ck_assert_int_eq(prctl(PR_SET_DUMPABLE, 1), 0); /* LeakSanitizer needs it back */
    ck_assert_int_eq(fixture_check("health")->fault, GLBP_FAULT_SOCKET_DENIED);
    server_close(&server);
}
END_TEST

START_TEST(existing_drain_file_drains)
{
    fixture_add(0, "maintenance", GLBP_CHECK_FILE, path)->drain = true;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("maintenance", GLBP_VERDICT_UP));
    ck_assert_str_eq(fixture_check("maintenance")->text, "absent");
    ck_assert(!fixture.health[0].drain);
    touch();
    fixture_until(9000, fixture_has_verdict("maintenance", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("maintenance")->text, "present");
    fixture_until(9000, fixture.health[0].drain);
    ck_assert(fixture.health[0].maintenance);
    ck_assert_uint_eq(fixture.health[0].decrement, 0);
    unlink(path);
    fixture_until(9000, fixture_has_verdict("maintenance", GLBP_VERDICT_UP));
    fixture_until(9000, !fixture.health[0].drain);
    ck_assert(!fixture.health[0].maintenance);
}
END_TEST

START_TEST(existing_file_applies_decrement)
{
    fixture_add(0, "backup", GLBP_CHECK_FILE, path)->decrement = 30;
    touch();
    fixture_start();
    fixture_until(9000, fixture_has_verdict("backup", GLBP_VERDICT_DOWN));
    fixture_until(9000, fixture.health[0].decrement == 30);
    ck_assert(!fixture.health[0].drain);
}
END_TEST

START_TEST(decrements_add_up_per_group)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    touch();
    fixture.config.groups_n = 2;
    fixture_add(0, "a", GLBP_CHECK_FILE, path)->decrement = 30;
    fixture_add(0, "b", GLBP_CHECK_FILE, path)->decrement = 40;
    fixture_add_http(0, "c", server.port);
    fixture_add(1, "a", GLBP_CHECK_FILE, "/nowhere/at/all")->decrement = 7;
    fixture_start();
    fixture_until(9000, fixture.health_reports[1] > 0 &&
                            fixture.health[0].unknown + fixture.health[1].unknown == 0);
    ck_assert_uint_eq(fixture.health[0].decrement, 70);
    ck_assert_uint_eq(fixture.health[1].decrement, 0);
    server_close(&server);
}
END_TEST

START_TEST(huge_decrements_do_not_wrap)
{
    touch();
    fixture_add(0, "a", GLBP_CHECK_FILE, path)->decrement = UINT32_MAX - 1;
    fixture_add(0, "b", GLBP_CHECK_FILE, path)->decrement = 40;
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] > 0 && fixture.health[0].unknown == 0);
    ck_assert_uint_eq(fixture.health[0].decrement, UINT32_MAX);
}
END_TEST

START_TEST(group_without_checks_is_healthy)
{
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] == 1);
    ck_assert_uint_eq(fixture.health[0].unknown, 0);
    ck_assert_uint_eq(fixture.health[0].decrement, 0);
    ck_assert(!fixture.health[0].drain);
}
END_TEST

/* Allows only descriptors below `n`. Returns the old limit. */
static rlim_t limit_descriptors(rlim_t n)
{
    struct rlimit limit;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    rlim_t before = limit.rlim_cur;
    limit.rlim_cur = n;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    return before;
}

START_TEST(descriptor_exhaustion_keeps_verdict)
{
    static struct server server;
    char *argv[] = {(char[]){"/bin/true"}};
    unsigned runs;
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    char target[64];
    snprintf(target, sizeof(target), "tcp://bff.test:%u", server.port);
    fixture_add_http(0, "health", server.port)->interval_ms = 50;
    fixture_add(0, "redis", GLBP_CHECK_TCP, target)->interval_ms = 50;
    struct glbp_check_config *program = fixture_add(0, "program", GLBP_CHECK_EXEC, argv[0]);
    program->argv = argv;
    program->argv_n = 1;
    /* ThreadSanitizer would take a pidfd for the server's socket that last had its number. */
    use_old_kernel();
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP) &&
                            fixture_has_verdict("redis", GLBP_VERDICT_UP) &&
                            fixture_has_verdict("program", GLBP_VERDICT_UP));
    rlim_t before = limit_descriptors(3); /* none can be opened */
    server_close(&server);                /* or libuv would retry a pending accept forever */
    fixture_until(9000, strncmp(fixture_check("health")->text, "no result", 9) == 0);
    runs = fixture_runs("health");
    fixture_until(9000, fixture_runs("health") >= runs + 5 && fixture_runs("redis") >= runs + 5);
    fixture_until(9000, strncmp(fixture_check("program")->text, "no result", 9) == 0);
    ck_assert(fixture_has_verdict("program", GLBP_VERDICT_UP));
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert(fixture_has_verdict("redis", GLBP_VERDICT_UP));
    ck_assert_int_eq(strncmp(fixture_check("redis")->text, "no result", 9), 0);
    ck_assert_uint_eq(fixture_check("health")->changes, 0);

    fixture_probe("bff-2", fixture_url(server.port, ""), 500);
    fixture_until(9000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result, GLBP_PROBE_NONE);
    fixture_probe("bff-2", "http://bff.test:1", 500);
    fixture_until(9000, fixture.probes_n == 2);
    ck_assert_int_eq(fixture.probes[1].result, GLBP_PROBE_NONE);

    limit_descriptors(before);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
}
END_TEST

START_TEST(a_connection_needs_one_descriptor)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server_full_port());
    config->timeout_ms = 300;
    config->interval_ms = config->fast_interval_ms = 2;
    fixture.config.groups_n = 0;
    fixture_start();
    int lowest = dup(STDERR_FILENO);
    close(lowest);
    rlim_t before = limit_descriptors((rlim_t)lowest + 1);
    fixture.config.groups_n = 1;
    fixture_reload();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "no response within 300 ms");
    limit_descriptors(before);
}
END_TEST

START_TEST(checks_continue_without_memory_for_polling)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    fixture_add_http(0, "health", server.port)->interval_ms = 20;
    fixture_fail_polls(true);
    fixture_start();
    fixture_until(9000, fixture_failed_polls() > 0);
    fixture_until(9000, fixture_runs("health") >= 5);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_check("health")->changes, 0);
    server_close(&server);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "connection refused");
    fixture_fail_polls(false);
}
END_TEST

START_TEST(rise_and_fall)
{
    struct glbp_rise_fall state = {};
    const unsigned rise = 3;
    const unsigned fall = 2;
    ck_assert(glbp_rise_fall_is_unsettled(&state));
    ck_assert(!glbp_rise_fall_record(&state, true, rise, fall));
    ck_assert(!glbp_rise_fall_record(&state, true, rise, fall));
    ck_assert(!glbp_rise_fall_record(&state, false, rise, fall)); /* resets the streak */
    ck_assert(!glbp_rise_fall_record(&state, true, rise, fall));
    ck_assert(!glbp_rise_fall_record(&state, true, rise, fall));
    ck_assert_int_eq(state.verdict, GLBP_VERDICT_UNKNOWN);
    ck_assert(glbp_rise_fall_record(&state, true, rise, fall));
    ck_assert_int_eq(state.verdict, GLBP_VERDICT_UP);
    ck_assert_uint_eq(state.changes, 0);
    ck_assert(!glbp_rise_fall_is_unsettled(&state));
    ck_assert(!glbp_rise_fall_record(&state, false, rise, fall));
    ck_assert(glbp_rise_fall_is_unsettled(&state));
    ck_assert(glbp_rise_fall_record(&state, false, rise, fall));
    ck_assert_uint_eq(state.changes, 1);
    ck_assert(!glbp_rise_fall_record(&state, false, rise, fall));
    ck_assert(!glbp_rise_fall_is_unsettled(&state));
}
END_TEST

START_TEST(alternating_results_keep_verdict)
{
    struct glbp_rise_fall state = {};
    for (int i = 0; i < 3600; i++)
        ck_assert(!glbp_rise_fall_record(&state, i % 2 == 0, 2, 2));
    ck_assert_int_eq(state.verdict, GLBP_VERDICT_UNKNOWN);
    ck_assert(glbp_rise_fall_record(&state, false, 2, 2));
    for (int i = 0; i < 3600; i++)
        ck_assert(!glbp_rise_fall_record(&state, i % 2 == 0, 2, 2));
    ck_assert_uint_eq(state.changes, 0);
}
END_TEST

/* With this weighting, each of the fixture's checks can take the gateway out by itself. */
static void add_main_check(uint16_t port)
{
    struct glbp_group_config *core = &fixture.groups[0].core;
    core->weight_max = 10;
    core->weight_lower = 1;
    snprintf(core->url, sizeof(core->url), "%s", fixture_url(port, ""));
    fixture_add_http(0, "app", port)->timeout_ms = 500;
}

static bool fails_as(enum glbp_grace grace)
{
    return fixture.health[0].decrement > 0 && fixture.health[0].grace == grace;
}

START_TEST(the_kind_of_failure_follows_the_response)
{
    static const struct {
        const char *response;
        enum glbp_grace grace;
    } steps[] = {
        {"HTTP/1.1 502 Bad Gateway\r\n\r\n", GLBP_GRACE_NONE},
        {"HTTP/1.1 504 Gateway Timeout\r\n\r\n", GLBP_GRACE_LONG},
        {SERVER_503, GLBP_GRACE_RESPONDING},
        {NULL, GLBP_GRACE_LONG},
    };
    static struct server server;
    server_open(&server, &fixture.loop);
    add_main_check(server.port);
    fixture_start();
    for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
        server.head = steps[i].response;
        fixture_until(9000, fails_as(steps[i].grace));
    }
    server_close(&server);
}
END_TEST

START_TEST(localhost_refuses_although_ipv6_is_disabled)
{
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    FILE *setting = fopen("/proc/sys/net/ipv6/conf/lo/disable_ipv6", "we");
    if (setting != NULL) /* or this kernel has no IPv6 at all */
        ck_assert(fputs("1", setting) >= 0 && fclose(setting) == 0);
    struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(ioctl(fd, SIOCSIFFLAGS, &loopback), 0);
    close(fd);
    fixture_add(0, "health", GLBP_CHECK_HTTP, "http://localhost:3000/health");
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "connection refused");
}
END_TEST

START_TEST(a_refusal_after_a_503_may_be_a_graceful_shutdown)
{
    bool recovers_first = _i == 1;
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = SERVER_503;
    add_main_check(server.port);
    fixture_start();
    fixture_until(9000, fails_as(GLBP_GRACE_RESPONDING));
    if (recovers_first) {
        server.head = SERVER_OK_HEAD;
        fixture_until(9000, fixture.health[0].decrement == 0);
    }
    server_close(&server);
    fixture_until(9000, strcmp(fixture_check("app")->text, "connection refused") == 0);
    unsigned runs = fixture_runs("app");
    fixture_until(9000, fixture_runs("app") > runs + 1);
    ck_assert(fails_as(recovers_first ? GLBP_GRACE_NONE : GLBP_GRACE_CLOSING));
}
END_TEST

START_TEST(refusals_after_a_hang_and_a_503_show_a_crash_once_the_grace_period_has_passed)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = NULL;
    add_main_check(server.port);
    fixture_start();
    fixture_until(9000, fails_as(GLBP_GRACE_LONG));
    uint64_t responds_ms = fixture_now_ms();
    server.head = SERVER_503;
    fixture_until(9000, fails_as(GLBP_GRACE_RESPONDING));
    server_close(&server);
    fixture_until(3 * GLBP_GRACE_MS, fails_as(GLBP_GRACE_NONE));
    ck_assert_uint_ge(fixture_now_ms() - responds_ms, GLBP_GRACE_MS);
}
END_TEST

START_TEST(a_dependency_that_times_out_does_not_show_that_the_gateway_hangs)
{
    static struct server gateway, database;
    server_open(&gateway, &fixture.loop);
    server_open(&database, &fixture.loop);
    gateway.head = SERVER_OK_HEAD;
    database.head = NULL;
    fixture_add_http(0, "database", database.port)->timeout_ms = 100;
    add_main_check(gateway.port);
    fixture_start();
    fixture_until(9000, fails_as(GLBP_GRACE_SHORT));
    server_close(&gateway);
    server_close(&database);
}
END_TEST

START_TEST(a_refusal_by_a_dependency_does_not_show_that_the_gateway_is_gone)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    fixture_add_http(0, "database", server_free_port());
    add_main_check(server.port);
    fixture_start();
    fixture_until(9000, fixture.health[0].decrement > 0 && fixture.health[0].unknown == 0);
    ck_assert(fails_as(GLBP_GRACE_SHORT));
    server_close(&server);
}
END_TEST

START_TEST(a_refusal_of_the_main_check_is_unclear_only_if_it_may_be_a_dependency)
{
    static const struct {
        const char *host;
        bool other_passes;
        enum glbp_grace grace;
    } cases[] = {
        {"bff.test", true, GLBP_GRACE_SHORT}, {"bff.test", false, GLBP_GRACE_NONE},
        {"127.0.0.2", true, GLBP_GRACE_NONE}, {"[::ffff:127.0.0.1]", true, GLBP_GRACE_NONE},
        {"own.test", true, GLBP_GRACE_NONE},
    };
    static struct server server;
    static char first[64], second[64];
    struct glbp_group_config *core = &fixture.groups[0].core;
    server_open(&server, &fixture.loop);
    core->weight_max = 10;
    core->weight_lower = 1;
    snprintf(core->url, sizeof(core->url), "https://own.test");
    snprintf(first, sizeof(first), "tcp://%s:%u", cases[_i].host, server_free_port());
    snprintf(second, sizeof(second), "tcp://127.0.0.1:%u",
             cases[_i].other_passes ? server.port : server_free_port());
    fixture_add(0, "first", GLBP_CHECK_TCP, first);
    fixture_add(0, "second", GLBP_CHECK_TCP, second);
    fixture_start();
    fixture_until(9000, fixture.health[0].decrement > 0 && fixture.health[0].unknown == 0);
    ck_assert(fails_as(cases[_i].grace));
    server_close(&server);
}
END_TEST

static bool is_local(const char *host)
{
    char url[300];
    struct glbp_target target;
    snprintf(url, sizeof(url), strchr(host, ':') != NULL ? "tcp://[%s]:1" : "tcp://%s:1", host);
    ck_assert_int_eq(glbp_target_init(&target, url), 0);
    bool result = glbp_target_is_local(&target);
    glbp_target_fini(&target);
    return result;
}

START_TEST(this_host_is_known_by_its_name_and_its_addresses)
{
    char name[256] = "";
    ck_assert_int_eq(gethostname(name, sizeof(name) - 1), 0);
    ck_assert(is_local(name));
    struct glbp_ifaces ifaces = {.n = 0};
    ck_assert_int_eq(glbp_ifaces_read(&ifaces), 0);
    for (size_t i = 0; i < ifaces.n; i++) {
        char address[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&ifaces.items[i].addr, address);
        if (ifaces.items[i].has_addr && !glbp_addr_needs_scope(&ifaces.items[i].addr))
            ck_assert_msg(is_local(address), "%s", address);
    }
    glbp_ifaces_fini(&ifaces);
    ck_assert(is_local("localhost"));
    ck_assert(!is_local("2001:db8::5432"));
    ck_assert(!is_local("a-database.test"));
}
END_TEST

Suite *check_kinds_suite(void)
{
    Suite *suite = suite_create("check kinds");
    TCase *kinds = tcase_create("kinds");
    TCase *state = tcase_create("rise and fall");
    tcase_add_checked_fixture(kinds, open_dir, close_dir);
    tcase_set_timeout(kinds, 30);
    tcase_add_test(kinds, tcp_is_up_while_port_accepts);
    tcase_add_test(kinds, tcp_resolves_host_name);
    tcase_add_loop_test(kinds, dns_outage_is_inconclusive, 0, 2);
    tcase_add_test(kinds, http_over_a_unix_socket);
    tcase_add_test(kinds, forbidden_unix_socket_is_a_fault_of_its_own);
    tcase_add_test(kinds, existing_drain_file_drains);
    tcase_add_test(kinds, existing_file_applies_decrement);
    tcase_add_test(kinds, decrements_add_up_per_group);
    tcase_add_test(kinds, huge_decrements_do_not_wrap);
    tcase_add_test(kinds, group_without_checks_is_healthy);
    tcase_add_test(kinds, descriptor_exhaustion_keeps_verdict);
    tcase_add_test(kinds, a_connection_needs_one_descriptor);
    tcase_add_test(kinds, checks_continue_without_memory_for_polling);
    tcase_add_test(kinds, the_kind_of_failure_follows_the_response);
    add_namespace_test(kinds, localhost_refuses_although_ipv6_is_disabled);
    tcase_add_loop_test(kinds, a_refusal_after_a_503_may_be_a_graceful_shutdown, 0, 2);
    tcase_add_test(kinds,
                   refusals_after_a_hang_and_a_503_show_a_crash_once_the_grace_period_has_passed);
    tcase_add_test(kinds, a_dependency_that_times_out_does_not_show_that_the_gateway_hangs);
    tcase_add_test(kinds, a_refusal_by_a_dependency_does_not_show_that_the_gateway_is_gone);
    tcase_add_test(kinds, this_host_is_known_by_its_name_and_its_addresses);
    tcase_add_loop_test(
        kinds, a_refusal_of_the_main_check_is_unclear_only_if_it_may_be_a_dependency, 0, 5);
    suite_add_tcase(suite, kinds);
    tcase_add_test(state, rise_and_fall);
    tcase_add_test(state, alternating_results_keep_verdict);
    suite_add_tcase(suite, state);
    return suite;
}
