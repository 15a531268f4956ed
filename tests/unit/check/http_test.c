/* Tests HTTP checks: methods, statuses, bodies, redirects, timeouts and proxy variables. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/support/libcheck/stopwatch.h"
#include "tests/support/rounds.h"
#include "tests/unit/check/fixture.h"

static struct server server;

static void open_both(void)
{
    fixture_open();
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    server.get = SERVER_OK;
}

static void close_both(void)
{
    server_close(&server);
    fixture_close();
}

START_TEST(gateway_is_up_after_rise_successes)
{
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] > 0);
    ck_assert_uint_eq(fixture.health[0].unknown, 1); /* unknown is not healthy */
    ck_assert_uint_eq(fixture.health[0].decrement, 0);
    fixture_until(9000, fixture_runs("health") == 1);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UNKNOWN));
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_runs("health"), 2);
    fixture_until(9000, fixture.health[0].unknown == 0);
    fixture_until(9000, fixture.health[0].latency_us > 0);
    ck_assert_int_eq(strncmp(fixture_check("health")->text, "200 in ", 7), 0);
    ck_assert_uint_eq(fixture_check("health")->changes, 0); /* the first verdict is not counted */
    ck_assert_uint_eq(fixture_check("health")->changes_reported, 1);
    ck_assert_uint_eq(server.heads, 2);
    ck_assert_ptr_nonnull(strstr(server.request, "HEAD /health HTTP/1.1\r\n"));
}
END_TEST

START_TEST(gateway_down_at_startup_is_never_healthy)
{
    char url[64];
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/health", server_free_port());
    /* No third run follows, however late this thread reads the reports. */
    fixture_add(0, "health", GLBP_CHECK_HTTP, url)->interval_ms = 60000;
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] > 0);
    while (!fixture_has_verdict("health", GLBP_VERDICT_DOWN)) {
        ck_assert_uint_eq(fixture.health[0].unknown, 1);
        uv_run(&fixture.loop, UV_RUN_ONCE);
    }
    ck_assert_uint_eq(fixture_runs("health"), 2);
    fixture_until(9000, fixture.health[0].decrement == 10);
    ck_assert_uint_eq(fixture.health[0].latency_us, 0);
    ck_assert_str_eq(fixture_check("health")->text, "connection refused");
}
END_TEST

START_TEST(verdict_follows_fall_and_rise)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    unsigned runs;
    config->fall = 3;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    server.head = SERVER_503;
    runs = fixture_runs("health");
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_uint_ge(fixture_runs("health"), runs + 3);
    ck_assert_uint_le(fixture_runs("health"), runs + 4); /* one may have been in progress */
    ck_assert_int_eq(strncmp(fixture_check("health")->text, "503 in ", 7), 0);
    ck_assert_uint_eq(fixture_check("health")->changes, 1);
    fixture_until(9000, fixture.health[0].decrement == 10);
    server.head = SERVER_OK_HEAD;
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_check("health")->changes, 2);
    fixture_until(9000, fixture.health[0].decrement == 0);
}
END_TEST

START_TEST(fast_interval_applies_only_while_unsettled)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    unsigned runs;
    config->interval_ms = 500;
    config->fast_interval_ms = 20;
    config->fall = 8;
    uint64_t begun_ms = fixture_now_ms();
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    runs = fixture_runs("health");
    stopwatch_start();
    fixture_until(9000, fixture_runs("health") >= runs + 2);
    ck_assert_uint_ge(fixture_now_ms() - begun_ms, 2 * 400);
    ck_assert_uint_lt(stopwatch_stop_ms(), 2 * 1200);
    server.head = SERVER_503;
    fixture_until(9000, fixture_check("health")->text[0] == '5');
    stopwatch_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_uint_lt(stopwatch_stop_ms(), 2000); /* 7 x 20 ms, not 7 x 500 */
}
END_TEST

START_TEST(every_run_uses_new_connection)
{
    fixture_add_http(0, "health", server.port)->interval_ms = 100;
    fixture_start();
    fixture_until(9000, fixture_runs("health") >= 6);
    /* The next run may be under way. With keep-alive, requests would outnumber connections. */
    fixture_until(9000, server.connections == server.requests && server.open <= 1);
}
END_TEST

/* Redirects to a second server, whose connection count shows whether the redirect is followed. */
static void redirect_to(const char *line, struct server *elsewhere)
{
    static char text[256];
    server_open(elsewhere, &fixture.loop);
    elsewhere->head = SERVER_OK_HEAD;
    snprintf(text, sizeof(text),
             "HTTP/1.1 %s\r\nLocation: http://127.0.0.1:%u/\r\nContent-Length: 0\r\n\r\n", line,
             elsewhere->port);
    server.head = text;
}

START_TEST(no_redirect_is_followed)
{
    static const char *const lines[] = {"301 Moved", "302 Found", "307 Temporary", "308 Permanent"};
    static struct server elsewhere;
    redirect_to(lines[_i], &elsewhere);
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_int_eq(strncmp(fixture_check("health")->text, lines[_i], 4), 0);
    ck_assert_uint_eq(elsewhere.connections, 0);
    server_close(&elsewhere);
}
END_TEST

START_TEST(redirect_status_can_be_expected)
{
    static uint32_t expect[] = {200, 301};
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->expect = expect;
    config->expect_n = 2;
    static struct server elsewhere;
    redirect_to("301 Moved", &elsewhere);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(elsewhere.connections, 0);
    server_close(&elsewhere);
}
END_TEST

START_TEST(redirect_to_file_is_not_followed)
{
    server.head = "HTTP/1.1 302 Found\r\nLocation: file:///etc/passwd\r\nContent-Length: 0\r\n\r\n";
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_int_eq(strncmp(fixture_check("health")->text, "302 in ", 7), 0);
}
END_TEST

START_TEST(head_falls_back_to_get_and_remembers_it)
{
    server.head =
        _i == 0 ? SERVER_405 : "HTTP/1.1 501 Not Implemented\r\nContent-Length: 0\r\n\r\n";
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture_until(9000, fixture_runs("health") >= 4);
    ck_assert_uint_eq(server.heads, 1);
    ck_assert_uint_ge(server.gets, 4);
}
END_TEST

START_TEST(head_ignores_content_length)
{
    fixture_add_http(0, "health", server.port)->timeout_ms = 30000;
    server.head = "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n";
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(unresponsive_gateway_fails_at_timeout)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->timeout_ms = 300;
    server.head = NULL;
    uint64_t begun_ms = fixture_now_ms();
    fixture_start();
    stopwatch_start();
    fixture_until(9000, fixture_runs("health") == 1);
    ck_assert_uint_ge(fixture_now_ms() - begun_ms, 300);
    ck_assert_uint_le(stopwatch_stop_ms(), 300 + 3 * 100);
    ck_assert_str_eq(fixture_check("health")->text, "no response within 300 ms");
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    /* Runs did not overlap: two have finished, and the third may have started. */
    ck_assert_uint_le(server.connections, 3);
}
END_TEST

START_TEST(timeouts_leak_no_descriptors)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    unsigned before;
    config->timeout_ms = 2;
    config->interval_ms = config->fast_interval_ms = 2;
    server.head = NULL;
    fixture_start();
    fixture_until(9000, fixture_runs("health") >= 20);
    before = fixture_descriptors();
    fixture_until(30000 + 20 * (uint64_t)rounds(500),
                  fixture_runs("health") >= (unsigned)rounds(500));
    ck_assert_uint_le(fixture_descriptors(), before + 10);
}
END_TEST

START_TEST(pending_connections_time_out_and_leak_no_descriptors)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server_full_port());
    config->timeout_ms = 20;
    config->interval_ms = config->fast_interval_ms = 2;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "no response within 20 ms");
    unsigned before = fixture_descriptors();
    unsigned runs = fixture_runs("health");
    fixture_until(9000, fixture_runs("health") >= runs + 30);
    ck_assert_uint_le(fixture_descriptors(), before + 10);
}
END_TEST

START_TEST(close_without_response_fails)
{
    server.hang_up = true;
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "closed without a response");
    ck_assert_int_eq(fixture_check("health")->fault, GLBP_FAULT_NO_HTTP);
}
END_TEST

START_TEST(endless_body_is_truncated)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->method = GLBP_METHOD_GET;
    server.get = "HTTP/1.1 200 OK\r\n\r\n";
    server.endless = true;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture_until(9000, server.open == 0);
    /* The bound allows for socket buffers, in addition to the 64 KiB that were read. */
    ck_assert_uint_lt(server.sent / server.connections, 16U * 1024 * 1024);
}
END_TEST

START_TEST(endless_header_fails)
{
    server.head = "HTTP/1.1 200 OK\r\n";
    server.endless = true;
    fixture_add_http(0, "health", server.port)->timeout_ms = 9000;
    fixture_start();
    fixture_until(8000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "response header too large");
}
END_TEST

static const struct {
    const char *answer, *wanted;
    bool up;
} bodies[] = {
    {"HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\nstatus: ready", "ready", true},
    {"HTTP/1.1 200 OK\r\nContent-Length: 13\r\n\r\nstatus: ready", "status: ready", true},
    {"HTTP/1.1 200 OK\r\nContent-Length: 12\r\n\r\nstatus: busy", "ready", false},
    {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nrea\r\n2\r\ndy\r\n0\r\n\r\n",
     "ready", true},
    {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "ready", false},
    {"HTTP/1.1 500 Oops\r\nContent-Length: 5\r\n\r\nready", "ready", false},
};

START_TEST(a_body_is_searched_for_the_text)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->method = GLBP_METHOD_GET;
    config->body = (char *)(uintptr_t)bodies[_i].wanted;
    server.get = bodies[_i].answer;
    fixture_start();
    fixture_until(
        9000, fixture_has_verdict("health", bodies[_i].up ? GLBP_VERDICT_UP : GLBP_VERDICT_DOWN));
    if (!bodies[_i].up && strstr(server.get, "200") != NULL)
        ck_assert_ptr_nonnull(
            strstr(fixture_check("health")->text, ", but the body lacks the expected text"));
}
END_TEST

START_TEST(options_method_and_headers_are_sent)
{
    static char first[] = "Host: shop.example.com";
    static char second[] = "Authorization: Bearer x";
    static char *headers[] = {first, second};
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->method = GLBP_METHOD_OPTIONS;
    config->headers = headers;
    config->headers_n = 2;
    server.options = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_ptr_nonnull(strstr(server.request, "OPTIONS /health HTTP/1.1\r\n"));
    ck_assert_ptr_nonnull(strstr(server.request, "\r\nHost: shop.example.com\r\n"));
    ck_assert_ptr_nonnull(strstr(server.request, "\r\nAuthorization: Bearer x\r\n"));
}
END_TEST

START_TEST(proxy_variables_are_ignored)
{
    static struct server proxy;
    server_open(&proxy, &fixture.loop);
    proxy.head = SERVER_OK_HEAD;
    ck_assert_int_eq(setenv("http_proxy", fixture_url(proxy.port, ""), 1), 0);
    ck_assert_int_eq(setenv("all_proxy", fixture_url(proxy.port, ""), 1), 0);
    fixture_add_http(0, "health", server.port);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(proxy.connections, 0);
    server_close(&proxy);
}
END_TEST

START_TEST(latency_is_moving_average)
{
    unsigned runs;
    fixture_add_http(0, "health", server.port)->interval_ms = 50;
    fixture_start();
    fixture_until(9000, fixture_runs("health") >= 4);
    fixture_until(9000, fixture.health[0].latency_us < 200000);
    server.delay_ms = 400;
    runs = fixture_runs("health");
    fixture_until(9000, fixture_runs("health") == runs + 2); /* one may have been in progress */
    fixture_until(9000, fixture.health[0].latency_us > 400000 / 8 - 1000);
    ck_assert_uint_lt(fixture.health[0].latency_us, 400000); /* each sample counts for 1/8 */
}
END_TEST

#define STATUS(code) "HTTP/1.1 " #code " x\r\nContent-Length: 0\r\n\r\n"

static const struct {
    const char *head, *get;
    size_t expect_n; /* 1: [200]; 0: the default */
    enum glbp_verdict verdict;
} statuses[] = {
    {STATUS(204), NULL, 0, GLBP_VERDICT_UP},
    {STATUS(202), NULL, 0, GLBP_VERDICT_UP},
    {STATUS(204), NULL, 1, GLBP_VERDICT_DOWN},
    {STATUS(302), NULL, 0, GLBP_VERDICT_DOWN},
    {STATUS(429), NULL, 0, GLBP_VERDICT_UP},
    {STATUS(429), NULL, 1, GLBP_VERDICT_UP},
    {STATUS(404), STATUS(200), 0, GLBP_VERDICT_UP},
    {STATUS(403), STATUS(204), 0, GLBP_VERDICT_UP},
    {STATUS(500), STATUS(200), 0, GLBP_VERDICT_UP},
    {STATUS(404), STATUS(404), 0, GLBP_VERDICT_DOWN},
    {STATUS(500), STATUS(500), 0, GLBP_VERDICT_DOWN},
    {STATUS(503), STATUS(200), 0, GLBP_VERDICT_DOWN},
};

START_TEST(statuses_of_head_and_get_decide_the_verdict)
{
    server.head = statuses[_i].head;
    server.get = statuses[_i].get;
    fixture_add_http(0, "health", server.port)->expect_n = statuses[_i].expect_n;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", statuses[_i].verdict));
}
END_TEST

static void start_frequent_check(void)
{
    struct glbp_check_config *config = fixture_add_http(0, "health", server.port);
    config->interval_ms = config->fast_interval_ms = 1;
    config->timeout_ms = 30000;
    fixture_start();
}

static const struct {
    const char *head, *get;
    unsigned fault_runs;
    unsigned gets_max; /* after the fault */
} passing_faults[] = {
    {STATUS(500), STATUS(200), 1, 1},
    {STATUS(500), STATUS(500), 20, 1},
    {STATUS(404), STATUS(404), 20, 1}, /* a route only for HEAD was missing during a deploy */
    {STATUS(403), STATUS(200), 1, 256},
};

START_TEST(head_is_sent_again_after_a_fault)
{
    server.head = passing_faults[_i].head;
    server.get = passing_faults[_i].get;
    start_frequent_check();
    fixture_until(9000, server.gets >= passing_faults[_i].fault_runs);

    server.head = SERVER_OK_HEAD;
    unsigned heads = server.heads;
    unsigned gets_max = server.gets + passing_faults[_i].gets_max;
    fixture_until(60000, server.heads >= heads + 5 || server.gets > gets_max);
    ck_assert_uint_le(server.gets, gets_max);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
}
END_TEST

static const struct {
    const char *head;
    unsigned heads_max;
} lasting_rejections[] = {{STATUS(403), 1}, {STATUS(404), 1}, {STATUS(500), 7}};

START_TEST(a_gateway_that_always_rejects_head_rarely_gets_one)
{
    server.head = lasting_rejections[_i].head;
    start_frequent_check();
    fixture_until(60000, server.gets >= 50);
    ck_assert_uint_le(server.heads, lasting_rejections[_i].heads_max);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_check("health")->changes, 0);
}
END_TEST

Suite *check_http_suite(void)
{
    Suite *suite = suite_create("check http");
    TCase *tcase = tcase_create("http");
    tcase_add_checked_fixture(tcase, open_both, close_both);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, gateway_is_up_after_rise_successes);
    tcase_add_test(tcase, gateway_down_at_startup_is_never_healthy);
    tcase_add_test(tcase, verdict_follows_fall_and_rise);
    tcase_add_test(tcase, fast_interval_applies_only_while_unsettled);
    tcase_add_test(tcase, every_run_uses_new_connection);
    tcase_add_loop_test(tcase, no_redirect_is_followed, 0, 4);
    tcase_add_test(tcase, redirect_status_can_be_expected);
    tcase_add_test(tcase, redirect_to_file_is_not_followed);
    tcase_add_loop_test(tcase, head_falls_back_to_get_and_remembers_it, 0, 2);
    tcase_add_loop_test(tcase, head_is_sent_again_after_a_fault, 0,
                        sizeof(passing_faults) / sizeof(passing_faults[0]));
    tcase_add_loop_test(tcase, a_gateway_that_always_rejects_head_rarely_gets_one, 0,
                        sizeof(lasting_rejections) / sizeof(lasting_rejections[0]));
    tcase_add_test(tcase, head_ignores_content_length);
    tcase_add_test(tcase, unresponsive_gateway_fails_at_timeout);
    tcase_add_test(tcase, timeouts_leak_no_descriptors);
    tcase_add_test(tcase, pending_connections_time_out_and_leak_no_descriptors);
    tcase_add_test(tcase, close_without_response_fails);
    tcase_add_test(tcase, endless_body_is_truncated);
    tcase_add_test(tcase, endless_header_fails);
    tcase_add_loop_test(tcase, a_body_is_searched_for_the_text, 0,
                        sizeof(bodies) / sizeof(bodies[0]));
    tcase_add_loop_test(tcase, statuses_of_head_and_get_decide_the_verdict, 0,
                        sizeof(statuses) / sizeof(statuses[0]));
    tcase_add_test(tcase, options_method_and_headers_are_sent);
    tcase_add_test(tcase, proxy_variables_are_ignored);
    tcase_add_test(tcase, latency_is_moving_average);
    suite_add_tcase(suite, tcase);
    return suite;
}
