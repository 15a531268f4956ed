/*
 * Tests a host that is too slow for the probes that it has to send (rule G5).
 *
 * One case is not covered. A probe costs the thread little until its name is resolved. With slow
 * DNS, a burst of probes after an idle period can therefore leave the queue before the first one
 * connects, and their handshakes then overlap. Waiting for each name would let a dead resolver hold
 * up the probes of all other gateways.
 */
#include <stdio.h>
#include <string.h>

#include "tests/unit/check/fixture.h"

/* A timeout that must not be reached. */
#define LONG_MS 30000

static struct server server;

static void open_both(void)
{
    fixture_open();
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    fixture_start();
}

static void close_both(void)
{
    server_close(&server);
    fixture_close();
}

/* Queues `n` probes that are refused, and so end at once. */
static void add_backlog(const char *prefix, unsigned n)
{
    fixture_probe_many(prefix, n, fixture_url(server_free_port(), ""), LONG_MS);
}

/* The node's first result, or NULL. */
static const struct fixture_probe *result_of(const char *node)
{
    for (size_t i = 0; i < fixture.probes_n; i++)
        if (strcmp(fixture.probes[i].node, node) == 0)
            return &fixture.probes[i];
    return NULL;
}

START_TEST(slow_host_finishes_probes_as_fast_as_it_begins_them)
{
    fixture_slow_requests(20);
    add_backlog("bff-", 64);
    fixture_until(20000, fixture.probes_n == 64);
    ck_assert_uint_le(fixture_requests_max(), 8);
    for (size_t i = 0; i < fixture.probes_n; i++)
        ck_assert_int_eq(fixture.probes[i].result, GLBP_PROBE_REFUSED);
}
END_TEST

/* The queue is 3 s behind, and the response takes longer than the probe's timeout. In the second
 * run, the probe imitates a check, and so has a further timeout. */
START_TEST(probe_waits_on_one_connection_while_the_queue_is_behind)
{
    server.delay_ms = 1000;
    fixture_slow_requests(100);
    add_backlog("before-", 3);
    fixture.next_probe.timeout_ms = _i == 0 ? 0 : 800;
    fixture_probe("bff-2", fixture_url(server.port, ""), 500);
    add_backlog("after-", 27);
    fixture_until(20000, result_of("bff-2") != NULL);
    ck_assert_int_eq(result_of("bff-2")->result, GLBP_PROBE_ANSWERED);
    ck_assert_uint_eq(server.connections, 1);
}
END_TEST

/* The thread is held up for longer than the timeout, just before libcurl would connect. The second
 * run resolves a name first. */
START_TEST(probe_does_not_fail_before_it_has_tried_to_connect)
{
    char url[64];
    snprintf(url, sizeof(url), "http://%s:%u", _i == 0 ? "127.0.0.1" : "bff.test",
             (unsigned)server.port);
    fixture_slow_requests(1200);
    fixture.next_probe.timeout_ms = LONG_MS;
    fixture_probe("bff-2", url, 1000);
    fixture_until(20000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result, GLBP_PROBE_ANSWERED);
}
END_TEST

/* The gateway accepts connections and never responds, or its host is lost. */
START_TEST(silent_gateway_fails_on_a_slow_host)
{
    server.head = NULL;
    fixture_slow_requests(50);
    fixture_probe("bff-2", fixture_url(_i == 0 ? server.port : server_full_port(), ""), 500);
    add_backlog("after-", 20);
    fixture_until(20000, result_of("bff-2") != NULL);
    ck_assert_int_eq(result_of("bff-2")->result, GLBP_PROBE_FAILED);
}
END_TEST

/* Otherwise the queue of a slow host would grow without limit. */
START_TEST(queue_holds_one_probe_of_a_gateway)
{
    server.get = SERVER_OK;
    fixture_slow_requests(100);
    add_backlog("before-", 10);
    for (int i = 0; i < 5; i++) {
        fixture.next_probe.use_get = i == 4;
        fixture_probe("bff-2", fixture_url(server.port, ""), LONG_MS);
    }
    add_backlog("after-", 5);
    fixture_until(20000, result_of("bff-2") != NULL && result_of("after-4") != NULL);
    ck_assert_uint_eq(server.heads, 0);
    ck_assert_uint_eq(server.gets, 1); /* the newest */
}
END_TEST

/* The small group's ID is above or below that of the large group, which is 10. */
START_TEST(small_group_does_not_wait_for_a_large_one)
{
    struct glbp_probe probe = {.node = "small"};
    snprintf(probe.url, sizeof(probe.url), "%s", fixture_url(server_free_port(), ""));
    fixture_slow_requests(100);
    add_backlog("large-", 64);
    fixture.second_group_id = _i == 0 ? 3 : 20;
    ck_assert_int_eq(glbp_checks_probe(fixture.checks, fixture.second_group_id, &probe, LONG_MS),
                     0);
    fixture_until(20000, result_of("small") != NULL);
    ck_assert_int_lt(result_of("small") - fixture.probes, 32);
}
END_TEST

START_TEST(hanging_probes_do_not_hold_up_the_queue)
{
    server.head = NULL;
    fixture.next_probe.timeout_ms = LONG_MS;
    fixture_probe_many("silent-", 64, fixture_url(server.port, ""), LONG_MS);
    add_backlog("after-", 1);
    fixture_until(9000, fixture.probes_n > 0);
    ck_assert_str_eq(fixture.probes[0].node, "after-0");
}
END_TEST

Suite *check_probe_queue_suite(void)
{
    Suite *suite = suite_create("check probe queue");
    TCase *tcase = tcase_create("probe queue");
    tcase_add_checked_fixture(tcase, open_both, close_both);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, slow_host_finishes_probes_as_fast_as_it_begins_them);
    tcase_add_loop_test(tcase, probe_waits_on_one_connection_while_the_queue_is_behind, 0, 2);
    tcase_add_loop_test(tcase, probe_does_not_fail_before_it_has_tried_to_connect, 0, 2);
    tcase_add_loop_test(tcase, silent_gateway_fails_on_a_slow_host, 0, 2);
    tcase_add_test(tcase, queue_holds_one_probe_of_a_gateway);
    tcase_add_loop_test(tcase, small_group_does_not_wait_for_a_large_one, 0, 2);
    tcase_add_test(tcase, hanging_probes_do_not_hold_up_the_queue);
    suite_add_tcase(suite, tcase);
    return suite;
}
