/* Tests checks and probes of a name with two A records. */
#include <curl/curl.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/unit/check/fixture.h"

/* The addresses of two.test. */
#define FIRST  "127.0.0.3"
#define SECOND "127.0.0.2"

static struct server first, second;
static uint16_t port;
static char url[64];

static void open_second(void)
{
    fixture_open();
    port = server_free_port();
    server_open_at(&second, &fixture.loop, SECOND, port);
    second.head = SERVER_OK_HEAD;
    snprintf(url, sizeof(url), "http://two.test:%u/", port);
}

static void open_first(void)
{
    server_open_at(&first, &fixture.loop, FIRST, port);
    first.head = SERVER_OK_HEAD;
}

static void close_all(void)
{
    if (first.port != 0)
        server_close(&first);
    server_close(&second);
    fixture_close();
}

static void start_check(void)
{
    struct glbp_check_config *check = fixture_add(0, "health", GLBP_CHECK_HTTP, url);
    check->rise = check->fall = 1;
    fixture_start();
}

static void await_probe(enum glbp_probe_result result, uint32_t status)
{
    fixture_until(9000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result, result);
    ck_assert_uint_eq(fixture.probes[0].status, status);
}

/* Every run must pass, although nothing else wakes the checks thread. */
START_TEST(a_check_passes_when_the_first_address_is_silent)
{
    server_silence(FIRST, port);
    struct glbp_check_config *check = fixture_add(0, "health", GLBP_CHECK_HTTP, url);
    check->timeout_ms = 2000;
    fixture_start();
    fixture_until(9000, fixture_runs("health") >= check->rise);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(a_check_returns_from_a_standby_to_the_first_address)
{
    int silent = server_silence(FIRST, port);
    second.head = SERVER_503;
    start_check();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    close(silent);
    open_first();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(a_probe_passes_when_the_first_address_is_silent)
{
    server_silence(FIRST, port);
    fixture_start();
    fixture_probe("bff-2", url, 8000);
    await_probe(GLBP_PROBE_ANSWERED, 200);
}
END_TEST

/* The first address accepts the connections only when the kernel repeats their SYN. */
START_TEST(a_standby_does_not_fail_the_probe_of_a_distant_gateway)
{
    if (curl_version_info(CURLVERSION_NOW)->version_num < CURL_VERSION_BITS(8, 16, 0))
        second.head = SERVER_503; /* a later libcurl turns to the second address by itself */
    int silent = server_silence(FIRST, port);
    fixture_start();
    fixture_probe("bff-2", url, 8000);
    fixture_until(9000, second.requests > 0);
    close(silent);
    open_first();
    await_probe(GLBP_PROBE_ANSWERED, 200);
}
END_TEST

START_TEST(a_probe_stays_with_a_first_address_that_is_slow_to_respond)
{
    open_first();
    first.delay_ms = 500;
    second.head = SERVER_405;
    fixture_start();
    fixture_probe("bff-2", url, 8000);
    await_probe(GLBP_PROBE_ANSWERED, 200);
}
END_TEST

/* The servers never complete the handshake, so the probe must use all of its extended timeout. */
START_TEST(a_slow_tls_handshake_fails_no_probe)
{
    open_first();
    snprintf(url, sizeof(url), "https://two.test:%u/", port);
    fixture_start();
    fixture.next_probe.timeout_ms = 1000;
    fixture_probe("bff-2", url, 500);
    await_probe(GLBP_PROBE_LATE, 0);
}
END_TEST

Suite *check_addresses_suite(void)
{
    Suite *suite = suite_create("check addresses");
    TCase *tcase = tcase_create("addresses");
    tcase_add_checked_fixture(tcase, open_second, close_all);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, a_check_passes_when_the_first_address_is_silent);
    tcase_add_test(tcase, a_check_returns_from_a_standby_to_the_first_address);
    tcase_add_test(tcase, a_probe_passes_when_the_first_address_is_silent);
    tcase_add_test(tcase, a_standby_does_not_fail_the_probe_of_a_distant_gateway);
    tcase_add_test(tcase, a_probe_stays_with_a_first_address_that_is_slow_to_respond);
    tcase_add_test(tcase, a_slow_tls_handshake_fails_no_probe);
    suite_add_tcase(suite, tcase);
    return suite;
}
