/* Tests probes of gateway URLs (rules G4, G5), including lookups that hang. */
#include <stdio.h>
#include <string.h>

#include "agent/base/libcurl.h"
#include "tests/support/libcheck/stopwatch.h"
#include "tests/unit/check/fixture.h"

/* A timeout that must not be reached: probe() fails long before it. */
#define LONG_MS 30000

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

/* Probes `url` and asserts the result. Returns the duration in milliseconds. */
static uint64_t probe(const char *url, uint32_t timeout_ms, enum glbp_probe_result want)
{
    uint64_t begun_ms = fixture_now_ms();
    size_t before = fixture.probes_n;
    fixture_probe("bff-2", url, timeout_ms);
    fixture_until(9000, fixture.probes_n > before);
    ck_assert_str_eq(fixture.probes[before].node, "bff-2");
    ck_assert_int_eq(fixture.probes[before].result, want);
    ck_assert_int_eq(fixture.probes[before].status != 0, want == GLBP_PROBE_ANSWERED);
    return fixture_now_ms() - begun_ms;
}

/* Asserts that a probe lasts until its timeout, and ends within `max_ms`. */
static void assert_times_out(const char *url, uint32_t timeout_ms, enum glbp_probe_result want,
                             uint64_t max_ms)
{
    stopwatch_start();
    ck_assert_uint_ge(probe(url, timeout_ms, want), timeout_ms);
    ck_assert_uint_le(stopwatch_stop_ms(), max_ms);
}

static const struct {
    uint32_t status;
    const char *head;
} answers[] = {
    {200, SERVER_OK_HEAD},
    {503, SERVER_503},
    {405, SERVER_405},
    {301, "HTTP/1.1 301 Moved\r\nLocation: http://127.0.0.1:1/\r\nContent-Length: 0\r\n\r\n"},
    {404, "HTTP/1.0 404 x\r\n\r\n"},
    {200, "HTTP/1.1 200 OK\r\n"}, /* the status line is enough, though the header never ends */
    {200, "HTTP/1.1 100 Continue\r\n\r\n" SERVER_OK_HEAD},
    {503, "HTTP/1.1 103 Early Hints\r\nLink: </app.css>; rel=preload\r\n\r\n" SERVER_503},
};

/* Every final status is reported, because proto/ evaluates it (rule G4). */
START_TEST(any_status_line_counts_as_response)
{
    fixture_start();
    server.head = answers[_i].head;
    (void)probe(fixture_url(server.port, "/a?b"), LONG_MS, GLBP_PROBE_ANSWERED);
    ck_assert_uint_eq(fixture.probes[0].status, answers[_i].status);
    char text[16];
    snprintf(text, sizeof(text), "HTTP %u", answers[_i].status);
    ck_assert_str_eq(fixture.probes[0].text, text);
    ck_assert_ptr_nonnull(strstr(server.request, "HEAD /a?b HTTP/1.1\r\n"));
}
END_TEST

START_TEST(refusal_is_reported_while_other_probes_hang)
{
    const uint16_t nobody = server_free_port();
    server.head = NULL;
    fixture_start();
    fixture_probe_many("silent-", 40, fixture_url(server.port, ""), 3000);
    fixture_probe_many("unresolved-", 40, "http://hang.test:1/", 3000);
    fixture_until(9000, server.connections >= 40);
    (void)probe(fixture_url(nobody, ""), LONG_MS, GLBP_PROBE_REFUSED);
    ck_assert_uint_eq(fixture.probes_n, 1);
    ck_assert_str_eq(fixture.probes[0].text, "connection refused");
    fixture_until(20000, fixture.probes_n == 81);
    ck_assert_uint_eq(fixture_lookups().running_max, 1); /* the probes share one lookup */
    for (size_t i = 1; i < fixture.probes_n; i++)
        ck_assert_int_eq(fixture.probes[i].result, strstr(fixture.probes[i].node, "unresolved-")
                                                       ? GLBP_PROBE_NONE
                                                       : GLBP_PROBE_FAILED);
    ck_assert_uint_le(server.connections, 40 * 4); /* fewer if a stall has delayed the queue */
}
END_TEST

START_TEST(silent_gateway_gets_four_connections)
{
    server.head = NULL;
    fixture_start();
    (void)probe(fixture_url(server.port, ""), 3000, GLBP_PROBE_FAILED);
    ck_assert_uint_eq(server.connections, 4);
}
END_TEST

/* A probe of another path on the same server, as in rule G14, drops nothing. In the last two
 * runs, the former probe has surely left the queue. */
START_TEST(a_probe_of_a_former_url_has_no_result)
{
    bool moved = _i % 2 == 0;
    server.head = NULL;
    fixture_start();
    fixture_probe("bff-2", fixture_url(server.port, "/health"), 1500);
    fixture_until(9000, _i < 2 || server.connections > 0);
    fixture_probe("bff-3", fixture_url(server.port, ""), 3000);
    fixture_probe("bff-2", fixture_url(moved ? server_free_port() : server.port, ""), 1500);
    fixture_until(9000, fixture.probes_n > 0 &&
                            strcmp(fixture.probes[fixture.probes_n - 1].node, "bff-3") == 0);
    ck_assert_uint_eq(fixture.probes_n, moved ? 2 : 3);
    ck_assert_int_eq(fixture.probes[0].result, moved ? GLBP_PROBE_REFUSED : GLBP_PROBE_FAILED);
}
END_TEST

/* A stall leaves no time for some of them. A test with a longer timeout counts exactly four. */
START_TEST(probe_times_out_after_at_most_four_connections)
{
    server.head = NULL;
    fixture_start();
    assert_times_out(fixture_url(server.port, ""), 500, GLBP_PROBE_FAILED, 3 * 500);
    ck_assert_uint_le(server.connections, 4);
    fixture_until(4000, server.open == 0);
}
END_TEST

START_TEST(short_timeout_allows_fewer_connections)
{
    server.head = NULL;
    fixture_start();
    assert_times_out(fixture_url(server.port, ""), 150, GLBP_PROBE_FAILED, 150 + 3 * 100);
    ck_assert_uint_le(server.connections, 2);
}
END_TEST

START_TEST(later_attempt_can_succeed)
{
    server.mute_n = 2;
    fixture_start();
    stopwatch_start();
    ck_assert_uint_ge(probe(fixture_url(server.port, ""), LONG_MS, GLBP_PROBE_ANSWERED), 200);
    ck_assert_uint_lt(stopwatch_stop_ms(), 1500);
    ck_assert_uint_ge(server.connections, 3);
    fixture_until(4000, server.open == 0);
}
END_TEST

START_TEST(close_without_response_fails)
{
    server.hang_up = true;
    fixture_start();
    ck_assert_uint_ge(probe(fixture_url(server.port, ""), LONG_MS, GLBP_PROBE_FAILED), 300);
    ck_assert_uint_eq(server.connections, 4); /* every attempt was made */
}
END_TEST

START_TEST(non_http_response_fails)
{
    server.head = "SSH-2.0-OpenSSH_9.2\r\n";
    fixture_start();
    (void)probe(fixture_url(server.port, ""), 500, GLBP_PROBE_FAILED);
}
END_TEST

START_TEST(invalid_url_fails)
{
    static const char *const urls[] = {"http://", "ftp://127.0.0.1/", "file:///etc/passwd",
                                       "http://user:word@127.0.0.1/", "nonsense"};
    fixture_start();
    for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++)
        (void)probe(urls[i], 500, GLBP_PROBE_FAILED);
}
END_TEST

START_TEST(only_host_names_are_resolved)
{
    fixture_start();
    char url[64];
    (void)probe(fixture_url(server.port, ""), LONG_MS, GLBP_PROBE_ANSWERED);
    snprintf(url, sizeof(url), "http://[::1]:%u/", server_free_port());
    (void)probe(url, LONG_MS, GLBP_PROBE_REFUSED);
    ck_assert_uint_eq(fixture_lookups().begun, 0);
    snprintf(url, sizeof(url), "http://localhost:%u/", server.port);
    (void)probe(url, LONG_MS, GLBP_PROBE_ANSWERED);
    unsigned localhost_lookups = fixture_lookups().begun;
    ck_assert((localhost_lookups == 0) == glbp_curl_resolves_localhost());
    snprintf(url, sizeof(url), "http://bff.test:%u/", server.port);
    (void)probe(url, LONG_MS, GLBP_PROBE_ANSWERED);
    ck_assert_uint_gt(fixture_lookups().begun, localhost_lookups);
    ck_assert_ptr_nonnull(strstr(server.request, "\r\nHost: bff.test:"));
    (void)probe("http://no.test/", LONG_MS, GLBP_PROBE_FAILED);
}
END_TEST

START_TEST(refusal_at_all_addresses_is_reported)
{
    fixture_start(); /* nothing listens at either address of two.test */
    char url[64];
    snprintf(url, sizeof(url), "http://two.test:%u/", server.port);
    (void)probe(url, LONG_MS, GLBP_PROBE_REFUSED);
}
END_TEST

START_TEST(hanging_lookup_is_inconclusive)
{
    fixture_start();
    assert_times_out("http://hang.test/", 300, GLBP_PROBE_NONE, 300 + 3 * 100);
    (void)probe(fixture_url(server.port, ""), LONG_MS, GLBP_PROBE_ANSWERED);
    ck_assert_uint_eq(fixture_lookups().running, 1);
}
END_TEST

START_TEST(a_slow_response_is_awaited_on_one_connection)
{
    fixture_start();
    server.get = SERVER_OK;
    server.delay_ms = 700;
    fixture.next_probe = (struct glbp_probe){
        .use_get = true, .timeout_ms = _i ? 8000 : 0, .grace_ms = _i ? 0 : 8000};
    probe(fixture_url(server.port, "/health"), 500, GLBP_PROBE_ANSWERED);
    ck_assert_uint_eq(server.gets, 1);
}
END_TEST

START_TEST(extended_probe_is_late_at_timeout_and_does_not_overlap)
{
    fixture_start();
    server.head = NULL;
    fixture.next_probe.timeout_ms = 2000;
    uint64_t begun_ms = fixture_now_ms();
    fixture_probe("bff-2", fixture_url(server.port, ""), 500);
    fixture_until(9000, server.requests == 1);
    probe(fixture_url(server.port, ""), 500, GLBP_PROBE_LATE);
    ck_assert_uint_ge(fixture_now_ms() - begun_ms, 2000);
    ck_assert_uint_eq(server.connections, 1);
}
END_TEST

START_TEST(slow_tls_handshake_gets_extended_timeout)
{
    char url[64];
    snprintf(url, sizeof(url), "https://127.0.0.1:%u/", server.port);
    fixture_start();
    fixture.next_probe.timeout_ms = 1000;
    ck_assert_uint_ge(probe(url, 500, GLBP_PROBE_LATE), 1000);
}
END_TEST

Suite *check_probe_suite(void)
{
    Suite *suite = suite_create("check probe");
    TCase *tcase = tcase_create("probe");
    tcase_add_checked_fixture(tcase, open_both, close_both);
    tcase_set_timeout(tcase, 30);
    tcase_add_loop_test(tcase, any_status_line_counts_as_response, 0,
                        sizeof(answers) / sizeof(answers[0]));
    tcase_add_test(tcase, refusal_is_reported_while_other_probes_hang);
    tcase_add_test(tcase, silent_gateway_gets_four_connections);
    tcase_add_loop_test(tcase, a_probe_of_a_former_url_has_no_result, 0, 4);
    tcase_add_test(tcase, probe_times_out_after_at_most_four_connections);
    tcase_add_test(tcase, short_timeout_allows_fewer_connections);
    tcase_add_test(tcase, later_attempt_can_succeed);
    tcase_add_test(tcase, close_without_response_fails);
    tcase_add_test(tcase, non_http_response_fails);
    tcase_add_test(tcase, invalid_url_fails);
    tcase_add_test(tcase, only_host_names_are_resolved);
    tcase_add_test(tcase, refusal_at_all_addresses_is_reported);
    tcase_add_test(tcase, hanging_lookup_is_inconclusive);
    tcase_add_loop_test(tcase, a_slow_response_is_awaited_on_one_connection, 0, 2);
    tcase_add_test(tcase, extended_probe_is_late_at_timeout_and_does_not_overlap);
    tcase_add_test(tcase, slow_tls_handshake_gets_extended_timeout);
    suite_add_tcase(suite, tcase);
    return suite;
}
