/*
 * Tests HTTPS: checks verify certificates as configured, probes accept any, and tls:// checks only
 * read them. The server is one thread with a self-signed certificate for "bff.test".
 */
#include <limits.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/libcurl.h"
#include "agent/check/trust.h"
#include "tests/unit/check/fixture.h"

static SSL_CTX *tls;
static int listener = -1;
static uint16_t port;
static uv_thread_t thread;
static char ca_path[] = "/tmp/glbp-ca-XXXXXX";

static atomic_uint connections, handshakes;
static atomic_uint to_reject;   /* the next handshakes */
static atomic_bool has_expired; /* present `expired_tls` */
static SSL_CTX *expired_tls;

static X509 *make_certificate(EVP_PKEY *key, long left_s)
{
    X509 *cert = X509_new();
    X509_NAME *name = X509_get_subject_name(cert);
    X509_EXTENSION *names = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, "DNS:bff.test");
    X509_set_version(cert, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(cert), 1);
    X509_gmtime_adj(X509_getm_notBefore(cert), -60);
    X509_gmtime_adj(X509_getm_notAfter(cert), left_s);
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)"bff.test", -1, -1,
                               0);
    X509_set_issuer_name(cert, name);
    X509_set_pubkey(cert, key);
    X509_add_ext(cert, names, -1);
    X509_EXTENSION_free(names);
    ck_assert_int_gt(X509_sign(cert, key, EVP_sha256()), 0);
    return cert;
}

static int on_client_hello(SSL *ssl, int *alert, void *arg)
{
    (void)ssl;
    (void)arg;
    handshakes++;
    if (to_reject == 0)
        return SSL_CLIENT_HELLO_SUCCESS;
    to_reject--;
    *alert = SSL_AD_UNRECOGNIZED_NAME;
    return SSL_CLIENT_HELLO_ERROR;
}

/* Frees the certificate. */
static SSL_CTX *new_context(X509 *cert, EVP_PKEY *key)
{
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    ck_assert_int_eq(SSL_CTX_use_certificate(context, cert), 1);
    ck_assert_int_eq(SSL_CTX_use_PrivateKey(context, key), 1);
    SSL_CTX_set_client_hello_cb(context, on_client_hello, NULL);
    X509_free(cert);
    return context;
}

static void make_context(void)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *cert = make_certificate(key, 3600);
    int fd = mkstemp(ca_path);
    FILE *file = fdopen(fd, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(PEM_write_X509(file, cert), 1);
    fclose(file);
    tls = new_context(cert, key);
    expired_tls = new_context(make_certificate(key, -30), key);
    EVP_PKEY_free(key);
}

/* Serves one connection at a time until the listener is shut down. */
static void serve(void *arg)
{
    static const char text[] = SERVER_OK_HEAD;
    (void)arg;
    char in[4096];
    int fd;
    while ((fd = accept(listener, NULL, NULL)) >= 0) {
        connections++;
        SSL *ssl = SSL_new(has_expired ? expired_tls : tls);
        SSL_set_fd(ssl, fd);
        if (SSL_accept(ssl) == 1 && SSL_read(ssl, in, sizeof(in)) > 0)
            (void)SSL_write(ssl, text, sizeof(text) - 1);
        SSL_free(ssl);
        close(fd);
    }
}

static void open_tls(void)
{
    struct sockaddr_in addr = {.sin_family = AF_INET};
    socklen_t len = sizeof(addr);
    fixture_open();
    make_context();
    listener = socket(AF_INET, SOCK_STREAM, 0);
    addr.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&addr, sizeof(addr)), 0);
    ck_assert_int_eq(listen(listener, 16), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&addr, &len), 0);
    port = ntohs(addr.sin_port);
    signal(SIGPIPE, SIG_IGN); /* for the server; the checks thread blocks it itself */
    ck_assert_int_eq(uv_thread_create(&thread, serve, NULL), 0);
}

static void close_tls(void)
{
    fixture_close();
    shutdown(listener, SHUT_RDWR);
    uv_thread_join(&thread);
    close(listener);
    SSL_CTX_free(tls);
    SSL_CTX_free(expired_tls);
    unlink(ca_path);
}

static const char *url(const char *host)
{
    static char text[64];
    snprintf(text, sizeof(text), "https://%s:%u/", host, port);
    return text;
}

START_TEST(probe_accepts_any_certificate)
{
    fixture_start();
    fixture_probe("bff-2", url("127.0.0.1"), 30000);
    fixture_until(20000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result, GLBP_PROBE_ANSWERED);
    fixture_probe("bff-2", url("bff.test"), 30000);
    fixture_until(20000, fixture.probes_n == 2);
    ck_assert_int_eq(fixture.probes[1].result, GLBP_PROBE_ANSWERED);
}
END_TEST

START_TEST(tls_to_plain_http_fails)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.hang_up = true;
    char text[64];
    snprintf(text, sizeof(text), "https://127.0.0.1:%u/", server.port);
    fixture_start();
    fixture_probe("bff-2", text, 500);
    fixture_until(5000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result, GLBP_PROBE_FAILED);
    server_close(&server);
}
END_TEST

START_TEST(check_reports_a_missing_handshake_or_response)
{
    static struct server alerting; /* its connections may close after this function */
    server_open(&alerting, &fixture.loop);
    alerting.head = "\x15\x03\x03\x01\x02\x02\x0a"; /* begins like a TLS alert */
    to_reject = UINT_MAX;
    fixture_add(0, "rejected", GLBP_CHECK_HTTP, url("127.0.0.1"))->verify = false;
    fixture_add_http(0, "to tls", port);
    fixture_add_http(0, "to alerting", alerting.port);
    for (size_t i = 0; i < fixture.groups[0].checks_n; i++)
        fixture.groups[0].checks[i].timeout_ms = 30000;
    fixture_start();
    fixture_until(60000, fixture.health_reports[0] > 0 && fixture.health[0].unknown == 0);
    ck_assert_int_eq(fixture_check("rejected")->fault, GLBP_FAULT_NO_HANDSHAKE);
    ck_assert_int_eq(fixture_check("to tls")->fault, GLBP_FAULT_NO_HTTP);
    ck_assert_int_eq(fixture_check("to alerting")->fault, GLBP_FAULT_NO_HTTP);
    server_close(&alerting);
}
END_TEST

START_TEST(check_honours_ca_and_verify)
{
    char by_name[64];
    snprintf(by_name, sizeof(by_name), "%s", url("bff.test"));
    char by_address[64];
    snprintf(by_address, sizeof(by_address), "%s", url("127.0.0.1"));
    fixture_add(0, "unknown", GLBP_CHECK_HTTP, by_name);
    fixture_add(0, "known", GLBP_CHECK_HTTP, by_name)->ca = ca_path;
    fixture_add(0, "wrong name", GLBP_CHECK_HTTP, by_address)->ca = ca_path;
    fixture_add(0, "any", GLBP_CHECK_HTTP, by_address)->verify = false;
    for (size_t i = 0; i < fixture.groups[0].checks_n; i++)
        fixture.groups[0].checks[i].timeout_ms = 60000; /* loading the system's CA bundle is slow */
    fixture_start();
    fixture_until(90000, fixture.health_reports[0] > 0 && fixture.health[0].unknown == 0);
    ck_assert(fixture_has_verdict("unknown", GLBP_VERDICT_DOWN));
    ck_assert_msg(strstr(fixture_check("unknown")->text, "certificate") != NULL, "%s",
                  fixture_check("unknown")->text);
    ck_assert_int_eq(fixture_check("unknown")->fault, GLBP_FAULT_CERTIFICATE);
    ck_assert(fixture_has_verdict("known", GLBP_VERDICT_UP));
    ck_assert(fixture_has_verdict("wrong name", GLBP_VERDICT_DOWN));
    ck_assert(fixture_has_verdict("any", GLBP_VERDICT_UP));
}
END_TEST

START_TEST(check_reports_only_a_certificate_for_the_gateways_url)
{
    char *public_url = fixture.groups[0].core.url;
    snprintf(public_url, GLBP_URL_SIZE, "https://bff.test:8443");
    fixture_add(0, "health", GLBP_CHECK_HTTP, url("127.0.0.1"))->verify = false;
    fixture_start();
    fixture_until(9000, fixture_check("health")->certificate.until_ms != 0);
    struct glbp_validity validity = fixture_check("health")->certificate;
    ck_assert_uint_ge(validity.until_ms - validity.from_ms, 3660000);
    ck_assert_uint_lt(validity.until_ms - validity.from_ms, 3670000);

    snprintf(public_url, GLBP_URL_SIZE, "https://other.test");
    fixture_reload();
    fixture_until(9000, fixture_check("health")->certificate.until_ms == 0);
    unsigned runs = fixture_runs("health");
    fixture_until(9000, fixture_runs("health") >= runs + 2);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_check("health")->certificate.until_ms, 0);
}
END_TEST

START_TEST(bundle_is_cached_only_since_its_last_change)
{
    struct glbp_ca_watch watch = {.changed_ms = 0};
    (void)glbp_trust_choose(&watch, ca_path, 1000);
    ck_assert_int_eq(glbp_trust_choose(&watch, ca_path, 9000).max_age_s, 0); /* too small */
    ck_assert_int_eq(truncate(ca_path, 200000), 0);
    ck_assert_int_eq(glbp_trust_choose(&watch, ca_path, 10000).max_age_s, 0);
    ck_assert_int_eq(glbp_trust_choose(&watch, ca_path, 15900).max_age_s,
                     glbp_curl_caches_ca() ? 5 : 0);
    ck_assert_int_eq(truncate(ca_path, 200001), 0);
    ck_assert_int_eq(glbp_trust_choose(&watch, ca_path, 16000).max_age_s, 0);
}
END_TEST

START_TEST(missing_ca_file_is_inconclusive)
{
    fixture_add(0, "health", GLBP_CHECK_HTTP, url("bff.test"))->ca = ca_path;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    unlink(ca_path);
    fixture_until(9000, fixture_check("health")->inconclusive);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert_ptr_nonnull(strstr(fixture_check("health")->text, "CA file"));
}
END_TEST

/* ---- tls:// ---- */

static struct glbp_check_config *add_tls(const char *host, uint16_t to_port, char *server_name)
{
    static char target[64]; /* the fixture borrows it */
    snprintf(target, sizeof(target), "tls://%s:%u", host, to_port);
    struct glbp_check_config *check = fixture_add(0, "tls", GLBP_CHECK_TCP, target);
    check->server_name = server_name;
    check->timeout_ms = 9000;
    return check;
}

static void wait_for_runs(unsigned n)
{
    unsigned runs = fixture_runs("tls");
    fixture_until(20000, fixture_runs("tls") >= runs + n);
}

START_TEST(tls_check_shakes_hands_once_in_five_seconds)
{
    uint64_t begun_ms = fixture_now_ms();
    add_tls(_i == 0 ? "127.0.0.1" : "bff.test", port, "bff.test");
    fixture_start();
    wait_for_runs(8);
    unsigned seen = handshakes;
    ck_assert_uint_le(seen, 1 + (fixture_now_ms() - begun_ms) / 5000);
    fixture_until(9000, connections >= 8);
    ck_assert(fixture_has_verdict("tls", GLBP_VERDICT_UP));
    ck_assert_uint_ne(fixture_check("tls")->certificate.until_ms, 0);
    ck_assert_int_eq(fixture_check("tls")->handshake, GLBP_HANDSHAKE_FINE);
    ck_assert(!fixture.health[0].expired);
}
END_TEST

START_TEST(tls_check_fails_at_a_closed_port_between_handshakes)
{
    add_tls("127.0.0.1", port, "bff.test");
    fixture_start();
    fixture_until(9000, fixture_has_verdict("tls", GLBP_VERDICT_UP));
    shutdown(listener, SHUT_RDWR);
    unsigned runs = fixture_runs("tls");
    fixture_until(9000, fixture_has_verdict("tls", GLBP_VERDICT_DOWN));
    ck_assert_uint_le(fixture_runs("tls") - runs, 8); /* a handshake is due only every 25 runs */
    ck_assert_str_eq(fixture_check("tls")->text, "connection refused");
}
END_TEST

START_TEST(expiry_is_reported_with_the_first_verdict_and_fails_no_check)
{
    has_expired = true;
    add_tls("127.0.0.1", port, "bff.test")->rise = 1;
    fixture_start();
    fixture_until(9000, fixture.health_reports[0] > 0 && fixture.health[0].unknown == 0);
    ck_assert(fixture.health[0].expired);
    ck_assert_uint_eq(fixture.health[0].decrement, 0);
    has_expired = false;
    ck_assert_int_eq(glbp_checks_rerun(fixture.checks, fixture.groups[0].core.id), 0);
    fixture_until(9000, !fixture.health[0].expired);
}
END_TEST

START_TEST(a_blind_check_does_not_hold_an_expiry)
{
    has_expired = true;
    add_tls("127.0.0.1", port, "bff.test");
    fixture_add(0, "blind", GLBP_CHECK_HTTP, "http://late.test/");
    fixture_start();
    fixture_until(9000, fixture.health[0].expired && fixture_check("blind")->inconclusive);
    has_expired = false;
    ck_assert_int_eq(glbp_checks_rerun(fixture.checks, fixture.groups[0].core.id), 0);
    fixture_until(9000, !fixture.health[0].expired);
}
END_TEST

START_TEST(expiry_is_held_until_a_changed_check_has_run)
{
    has_expired = true;
    struct glbp_check_config *check = add_tls("127.0.0.1", port, "bff.test");
    fixture_start();
    fixture_until(9000, fixture.health[0].expired && fixture.health[0].unknown == 0);
    to_reject = UINT_MAX;
    check->timeout_ms++;
    check->rise = 100;
    fixture_reload();
    fixture_until(9000, fixture_check("tls")->handshake == GLBP_HANDSHAKE_FAILS);
    ck_assert(fixture.health[0].expired);
    check->rise = 1;
    fixture_reload();
    fixture_until(9000, !fixture.health[0].expired);
}
END_TEST

START_TEST(failed_handshakes_do_not_erase_an_expiry)
{
    has_expired = true;
    add_tls("127.0.0.1", port, "bff.test");
    fixture_start();
    fixture_until(9000, fixture.health[0].expired && fixture.health[0].unknown == 0);
    to_reject = UINT_MAX;
    fixture_until(20000, fixture_check("tls")->handshake == GLBP_HANDSHAKE_FAILS);
    wait_for_runs(2);
    ck_assert(fixture.health[0].expired);
}
END_TEST

START_TEST(certificate_for_another_name_is_not_evaluated)
{
    has_expired = true;
    add_tls("127.0.0.1", port, "other.test");
    fixture_start();
    fixture_until(9000, fixture_has_verdict("tls", GLBP_VERDICT_UP));
    ck_assert_int_eq(fixture_check("tls")->handshake, GLBP_HANDSHAKE_OTHER_NAME);
    wait_for_runs(1);
    ck_assert(!fixture.health[0].expired);
}
END_TEST

START_TEST(rejected_handshake_counts_only_if_it_is_repeated)
{
    to_reject = _i == 0 ? 1 : UINT_MAX;
    add_tls("127.0.0.1", port, "bff.test");
    fixture_start();
    wait_for_runs(4);
    ck_assert(fixture_has_verdict("tls", GLBP_VERDICT_UP));
    ck_assert_int_eq(fixture_check("tls")->handshake,
                     _i == 0 ? GLBP_HANDSHAKE_FINE : GLBP_HANDSHAKE_FAILS);
    ck_assert_int_eq(fixture_check("tls")->certificate.until_ms != 0, _i == 0);
    ck_assert_int_eq(strstr(fixture_check("tls")->text, "no handshake: ") != NULL, _i == 1);
}
END_TEST

START_TEST(handshake_that_times_out_fails_no_check)
{
    static struct server server;
    server_open(&server, &fixture.loop); /* it waits for an HTTP request */
    add_tls("127.0.0.1", server.port, "bff.test")->timeout_ms = 300;
    fixture_start();
    fixture_until(9000, fixture_check("tls")->handshake == GLBP_HANDSHAKE_FAILS &&
                            fixture_has_verdict("tls", GLBP_VERDICT_UP));
    ck_assert_uint_eq(fixture_check("tls")->changes, 0);
    server_close(&server);
}
END_TEST

Suite *check_tls_suite(void)
{
    Suite *suite = suite_create("check tls");
    TCase *tcase = tcase_create("tls");
    tcase_add_checked_fixture(tcase, open_tls, close_tls);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, probe_accepts_any_certificate);
    tcase_add_test(tcase, tls_to_plain_http_fails);
    tcase_add_test(tcase, check_reports_a_missing_handshake_or_response);
    tcase_add_test(tcase, check_honours_ca_and_verify);
    tcase_add_test(tcase, check_reports_only_a_certificate_for_the_gateways_url);
    tcase_add_test(tcase, bundle_is_cached_only_since_its_last_change);
    tcase_add_test(tcase, missing_ca_file_is_inconclusive);
    tcase_add_loop_test(tcase, tls_check_shakes_hands_once_in_five_seconds, 0, 2);
    tcase_add_test(tcase, tls_check_fails_at_a_closed_port_between_handshakes);
    tcase_add_test(tcase, expiry_is_reported_with_the_first_verdict_and_fails_no_check);
    tcase_add_test(tcase, a_blind_check_does_not_hold_an_expiry);
    tcase_add_test(tcase, expiry_is_held_until_a_changed_check_has_run);
    tcase_add_test(tcase, failed_handshakes_do_not_erase_an_expiry);
    tcase_add_test(tcase, certificate_for_another_name_is_not_evaluated);
    tcase_add_loop_test(tcase, rejected_handshake_counts_only_if_it_is_repeated, 0, 2);
    tcase_add_test(tcase, handshake_that_times_out_fails_no_check);
    suite_add_tcase(suite, tcase);
    return suite;
}
