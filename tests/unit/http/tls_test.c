/* HTTPS: certificate files, session resumption, timeouts, slow readers and groups. */
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/http/page.h"
#include "agent/http/tls.h"
#include "tests/unit/http/rig.h"

static struct http_rig rig;
static SSL_CTX *client;
static struct glbp_certificate_error error;

/* Runs a script in an empty directory, and reads the files `cert` and `key` that it leaves there.
 * The script can call `issue NAME [ALGORITHM]`, which writes NAME.crt and NAME.key. */
static struct glbp_certificate *read_files(const char *script)
{
    char dir[] = "/tmp/glbp-tls-XXXXXX";
    char command[1024], cert[64], key[64];
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(command, sizeof(command),
             "issue() { openssl req -x509 -nodes -subj /CN=$1 -newkey ${2:-ed25519} -keyout $1.key "
             "-out $1.crt 2>/dev/null; }; set -e; cd %s; %s; rm -f *.crt *.key",
             dir, script);
    ck_assert_int_eq(system(command), 0); /* NOLINT(cert-env33-c) */
    snprintf(cert, sizeof(cert), "%s/cert", dir);
    snprintf(key, sizeof(key), "%s/key", dir);
    struct glbp_certificate *certificate = glbp_certificate_read(cert, key, &error);
    remove(cert);
    remove(key);
    remove(dir);
    return certificate;
}

#define USE_A "cp a.crt cert; cp a.key key"

static void start(const char *script)
{
    rig_init(&rig);
    rig.config.http.admin_on_public = true;
    rig.config.http.certificate = read_files(script);
    ck_assert_msg(rig.config.http.certificate != NULL, "%s", error.why);
    rig_start(&rig);
    client = SSL_CTX_new(TLS_client_method());
    SSL_CTX_set_security_level(client, 0);
}

static void stop(void)
{
    rig_stop(&rig);
    glbp_certificate_unref(rig.config.http.certificate);
    SSL_CTX_free(client);
}

/* A connection before its handshake. */
static SSL *open_tls(void)
{
    SSL *tls = SSL_new(client);
    int fd = rig_connect(rig.port);
    /* With a timeout, OpenSSL's reads would fail when a stopped process continues. */
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){}, sizeof(struct timeval));
    SSL_set_fd(tls, fd);
    return tls;
}

static SSL *connect_tls(SSL_SESSION *session)
{
    SSL *tls = open_tls();
    SSL_set_session(tls, session);
    ck_assert_int_eq(SSL_connect(tls), 1);
    return tls;
}

static void close_tls(SSL *tls)
{
    (void)SSL_shutdown(tls);
    close(SSL_get_fd(tls));
    SSL_free(tls);
}

/* Sends a last request, and returns everything up to the server's close_notify. */
static const char *finish(SSL *tls)
{
    static const char request[] = "GET /health HTTP/1.0\r\n\r\n";
    static char text[4 << 20];
    size_t len = 0;
    ck_assert_int_gt(SSL_write(tls, request, sizeof(request) - 1), 0);
    for (size_t n; SSL_read_ex(tls, text + len, sizeof(text) - 1 - len, &n) == 1;)
        len += n;
    text[len] = '\0';
    ck_assert_int_eq(SSL_get_shutdown(tls), SSL_RECEIVED_SHUTDOWN);
    ck_assert_ptr_nonnull(strstr(text, "{\"status\":\"ok\"}"));
    return text;
}

static const struct {
    const char *script;
    int chain;
} valid[] = {
    {"issue a; issue b; cat a.crt b.crt >cert; cp a.key key", 2},
    {"issue a; issue b; cat a.key a.crt b.crt | tee key >cert", 2},
    {"issue a; (echo note; cat a.crt a.key; echo end) | sed 's/$/\\r/' | tee key >cert", 1},
    {"issue a rsa:1024; cp a.crt cert; openssl pkey -in a.key -traditional -out key", 1},
    {"openssl ecparam -name secp384r1 -genkey -out key; openssl req -x509 -subj /CN=a -key key "
     "-out cert",
     1},
};

START_TEST(pem_layouts_are_served_with_their_chain)
{
    start(valid[_i].script);
    SSL *tls = connect_tls(NULL);
    ck_assert_int_eq(sk_X509_num(SSL_get_peer_cert_chain(tls)), valid[_i].chain);
    finish(tls);
    close_tls(tls);
    stop();
}
END_TEST

static const struct {
    const char *script;
    bool of_key;
    const char *why;
} invalid[] = {
    {"mkdir cert", false, "cannot be read: Is a directory"},
    {"ln -s /dev/zero cert", false, "cannot be read: File too large"},
    {": >cert", false, "does not contain a certificate"},
    {"issue a; " USE_A "; head -3 a.crt >>cert", false, "damaged"},
    {"issue a; cp a.crt cert", true, "cannot be read: No such file"},
    {"issue a; cp a.crt cert; cp a.crt key", true, "does not contain a private key"},
    {"issue a; issue b ed448; cp a.crt cert; cp b.key key", true, "does not match"},
    {"issue a; cp a.crt cert; openssl pkey -in a.key -aes128 -passout pass:secret -out key", true,
     "needs a passphrase"},
};

START_TEST(unusable_files_are_explained)
{
    ck_assert_ptr_null(read_files(invalid[_i].script));
    ck_assert_msg(strstr(error.why, invalid[_i].why) != NULL, "%s", error.why);
    ck_assert(error.of_key == invalid[_i].of_key);
}
END_TEST

START_TEST(names_and_addresses_are_matched_as_in_urls)
{
    static const char *const covered[] = {"A.example.com", "a.example.com.", "a.example.com:8443",
                                          "10.0.0.1", "[2001:db8::1]:443"};
    static const char *const others[] = {"example.com", "a.b.example.com", "10.0.0.2", "[::1]", ""};
    struct glbp_certificate *certificate = read_files(
        "openssl req -x509 -nodes -subj /CN=a -newkey ed25519 -keyout key -out cert -addext "
        "'subjectAltName=DNS:*.example.com,IP:10.0.0.1,IP:2001:db8::1' 2>/dev/null");
    for (size_t i = 0; i < sizeof(covered) / sizeof(covered[0]); i++)
        ck_assert_msg(glbp_certificate_covers(certificate, covered[i]), "%s", covered[i]);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        ck_assert_msg(!glbp_certificate_covers(certificate, others[i]), "%s", others[i]);
    glbp_certificate_unref(certificate);
}
END_TEST

static const struct {
    const char *host, *options;
    bool lacks;
} alt_names[] = {
    {"a.example.com", "-subj /CN=a.example.com", true},
    {"a.example.com", "-subj /CN=a.example.com -addext subjectAltName=email:a@example.com", true},
    {"10.0.0.1", "-subj /CN=10.0.0.1", true},
    {"10.0.0.1", "-subj /CN=a -addext subjectAltName=IP:10.0.0.1", false},
    {"a.example.com", "-subj /CN=a -addext 'subjectAltName=DNS:*.example.com'", false},
    {"bff_1.example.com", "-subj /CN=a -addext 'subjectAltName=DNS:*.example.com'", false},
    {"bücher.example", "-subj /CN=a -addext subjectAltName=DNS:xn--bcher-kva.example", false},
};

START_TEST(only_a_match_by_common_name_counts_as_a_missing_alt_name)
{
    char command[256];
    snprintf(command, sizeof(command),
             "openssl req -x509 -nodes -newkey ed25519 -keyout - %s 2>/dev/null",
             alt_names[_i].options);
    FILE *openssl = popen(command, "r"); /* NOLINT(cert-env33-c) */
    ck_assert_ptr_nonnull(openssl);
    char pem[4096];
    size_t len = fread(pem, 1, sizeof(pem), openssl);
    ck_assert_int_eq(pclose(openssl), 0);

    ck_assert(glbp_certificate_pem_lacks_alt_name(pem, len, alt_names[_i].host) ==
              alt_names[_i].lacks);
}
END_TEST

START_TEST(sessions_resume_until_the_certificate_changes)
{
    start("issue a; " USE_A);
    SSL_CTX_set_max_proto_version(client, _i == 0 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_SESSION *session = NULL;
    for (int i = 0; i < 10; i++) {
        if (i == 5) {
            glbp_certificate_unref(rig.config.http.certificate);
            rig.config.http.certificate = read_files("issue a; " USE_A);
        }
        rig_reconfigure(&rig);
        SSL *tls = connect_tls(session);
        ck_assert_int_eq(SSL_session_reused(tls), i != 0 && i != 5);
        finish(tls);
        SSL_SESSION_free(session);
        session = SSL_get1_session(tls);
        close_tls(tls);
    }
    SSL_SESSION_free(session);
    stop();
}
END_TEST

START_TEST(ticket_key_is_replaced_periodically)
{
    static const uint64_t times_ms[] = {0, GLBP_TLS_CONTEXT_MS - 1, GLBP_TLS_CONTEXT_MS};
    struct glbp_certificate *certificate = read_files("issue a; " USE_A);
    struct glbp_http_tls server;
    unsigned char keys[3][80];
    atomic_uint_fast64_t refused = 0;
    glbp_tls_init(&server, &refused);
    for (size_t i = 0; i < 3; i++) {
        SSL *tls = glbp_tls_accept(&server, certificate, -1, times_ms[i]);
        ck_assert(SSL_CTX_get_tlsext_ticket_keys(SSL_get_SSL_CTX(tls), keys[i], sizeof(keys[i])));
        SSL_free(tls);
    }
    ck_assert_mem_eq(keys[0], keys[1], sizeof(keys[0]));
    ck_assert_mem_ne(keys[0], keys[2], sizeof(keys[0]));
    glbp_tls_fini(&server);
    glbp_certificate_unref(certificate);
}
END_TEST

/* The responses exceed the socket buffers, and other connections use the loop's buffers meanwhile.
 */
static void expect_page(SSL *tls)
{
    char head[2048] = "";
    for (size_t len = 0; strstr(head, "\r\n\r\n") == NULL; len++)
        ck_assert(len < sizeof(head) - 1 && SSL_read(tls, head + len, 1) == 1);
    ck_assert_mem_eq(head, "HTTP/1.1 200 OK\r\n", 17);

    char *body = malloc(glbp_page.len);
    for (size_t len = 0, n = 0; len < glbp_page.len; len += n)
        ck_assert_int_eq(SSL_read_ex(tls, body + len, glbp_page.len - len, &n), 1);
    ck_assert_mem_eq(body, glbp_page.bytes, glbp_page.len);
    free(body);
}

/* The pages are read before the last request, because the server omits close_notify if its socket
 * is full at that moment. These responses have a Content-Length, so a client can do without it. */
START_TEST(blocked_responses_arrive_intact)
{
    enum { PAGES = 50 };
    static const char request[] = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";
    start("issue a; " USE_A);
    SSL *slow = connect_tls(NULL);
    for (int i = 0; i < PAGES; i++)
        ck_assert_int_gt(SSL_write(slow, request, sizeof(request) - 1), 0);
    for (int i = 0; i < 8; i++) {
        SSL *other = connect_tls(NULL);
        finish(other);
        close_tls(other);
    }
    for (int i = 0; i < PAGES; i++)
        expect_page(slow);
    finish(slow);
    close_tls(slow);
    stop();
}
END_TEST

START_TEST(header_ms_applies_to_handshakes_and_partial_records)
{
    static const char request[] = "GET /health HTTP/1.1\r\nHost: h\r\n\r\n";
    start("issue a; " USE_A);
    SSL *tls = connect_tls(NULL);
    char response[1024];
    ck_assert_int_gt(SSL_write(tls, request, sizeof(request) - 1), 0);
    ck_assert_int_gt(SSL_read(tls, response, sizeof(response)), 0);
    rig.config.http.limits.header_ms = 200;
    rig_reconfigure(&rig);
    int silent = rig_connect(rig.port);
    int handshake = rig_connect(rig.port);
    rig_send(handshake, "\x16\x03", 2);
    ck_assert(rig_is_closed(handshake));
    ck_assert(rig_becomes_open(&rig, 2));
    rig_send(SSL_get_fd(tls), "\x17\x03", 2);
    ck_assert(rig_counter_becomes(&rig, GLBP_HTTP_EXPIRED, 2));
    ck_assert(rig_becomes_open(&rig, 1));
    close(silent);
    close(handshake);
    close_tls(tls);
    stop();
}
END_TEST

START_TEST(key_update_leaves_a_connection_idle)
{
    start("issue a; " USE_A);
    SSL *tls = connect_tls(NULL);
    char response[1024];
    static const char request[] = "GET /health HTTP/1.1\r\nHost: h\r\n\r\n";
    ck_assert_int_gt(SSL_write(tls, request, sizeof(request) - 1), 0);
    ck_assert_int_gt(SSL_read(tls, response, sizeof(response)), 0);
    rig.config.http.limits.header_ms = 200;
    rig_reconfigure(&rig);
    int type = _i == 0 ? SSL_KEY_UPDATE_NOT_REQUESTED : SSL_KEY_UPDATE_REQUESTED;
    ck_assert_int_eq(SSL_key_update(tls, type), 1);
    ck_assert_int_eq(SSL_do_handshake(tls), 1);
    rig_sleep_ms(600);
    ck_assert_uint_eq(rig_counter(&rig, GLBP_HTTP_EXPIRED), 0);
    finish(tls);
    close_tls(tls);
    stop();
}
END_TEST

START_TEST(failed_handshakes_do_not_affect_other_connections)
{
    start("issue a; " USE_A);
    SSL *tls = connect_tls(NULL);
    struct reply reply;
    for (int i = 0; i < 8; i++) {
        rig_get(rig.port, "/health", "", &reply);
        ck_assert_int_eq(reply.status, 0);
    }
    finish(tls);
    close_tls(tls);
    stop();
}
END_TEST

/* ---- groups for the key exchange ---- */

/* Starts the server as on a system whose openssl.cnf has this setting. OpenSSL reads that file at
 * its first use, and each test has its own process. */
static void start_with_policy(const char *setting)
{
    int fd = memfd_create("openssl.cnf", 0);
    char path[32];
    dprintf(fd, "openssl_conf = a\n[a]\nssl_conf = b\n[b]\nsystem_default = c\n[c]\n%s\n", setting);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    ck_assert_int_eq(setenv("OPENSSL_CONF", path, 1), 0);
    start("issue a; " USE_A);
    close(fd);
}

#define DEFAULT_GROUPS "MinProtocol = TLSv1.2"
#define MANY_GROUPS    "Groups = X25519:ffdhe3072:ffdhe4096:ffdhe6144:ffdhe8192"
#define LEVEL_3        "CipherString = DEFAULT:@SECLEVEL=3"

/* The client sends a key for the first group that it offers. */
static const struct {
    const char *policy, *offered;
    const char *chosen; /* NULL: the handshake fails */
} groups[] = {
    {DEFAULT_GROUPS, "ffdhe8192", NULL},
    {MANY_GROUPS, "ffdhe4096", NULL},
    {MANY_GROUPS, "ffdhe6144", NULL},
    {MANY_GROUPS, "ffdhe8192", NULL},
    {MANY_GROUPS, "ffdhe8192:X25519", "x25519"},
    {MANY_GROUPS, "ffdhe3072", "ffdhe3072"},
    {DEFAULT_GROUPS, "X25519:ffdhe8192", "x25519"},
    {DEFAULT_GROUPS, "P-256", "secp256r1"},
    {DEFAULT_GROUPS, "P-521", "secp521r1"},
    {DEFAULT_GROUPS, "ffdhe2048", "ffdhe2048"},
#if OPENSSL_VERSION_PREREQ(3, 5)
    {DEFAULT_GROUPS, "X25519MLKEM768:X25519", "X25519MLKEM768"},
#endif
    {"Groups = P-384", "X25519", NULL},
    {"Groups = P-384", "X25519:P-384", "secp384r1"},
    {LEVEL_3, "ffdhe2048", NULL},
    {LEVEL_3, "ffdhe3072", "ffdhe3072"},
};

START_TEST(groups_are_those_of_the_system_without_the_large_ones)
{
    start_with_policy(groups[_i].policy);
    ck_assert_int_eq(SSL_CTX_set1_groups_list(client, groups[_i].offered), 1);
    SSL_CTX_set_min_proto_version(client, TLS1_3_VERSION);
    SSL *tls = open_tls();
    ck_assert_int_eq(SSL_connect(tls) == 1, groups[_i].chosen != NULL);
    if (groups[_i].chosen != NULL) {
        int nid = (int)SSL_get_negotiated_group(tls);
        ck_assert_str_eq(SSL_group_to_name(tls, nid), groups[_i].chosen);
        finish(tls);
    } else {
        ck_assert_int_eq(ERR_GET_REASON(ERR_get_error()), SSL_R_SSLV3_ALERT_HANDSHAKE_FAILURE);
    }
    close_tls(tls);
    stop();
}
END_TEST

Suite *https_suite(void)
{
    Suite *suite = suite_create("https");
    TCase *tcase = tcase_create("https");
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, pem_layouts_are_served_with_their_chain, 0,
                        sizeof(valid) / sizeof(valid[0]));
    tcase_add_loop_test(tcase, unusable_files_are_explained, 0,
                        sizeof(invalid) / sizeof(invalid[0]));
    tcase_add_loop_test(tcase, sessions_resume_until_the_certificate_changes, 0, 2);
    tcase_add_test(tcase, names_and_addresses_are_matched_as_in_urls);
    tcase_add_loop_test(tcase, only_a_match_by_common_name_counts_as_a_missing_alt_name, 0,
                        sizeof(alt_names) / sizeof(alt_names[0]));
    tcase_add_test(tcase, ticket_key_is_replaced_periodically);
    tcase_add_test(tcase, blocked_responses_arrive_intact);
    tcase_add_test(tcase, header_ms_applies_to_handshakes_and_partial_records);
    tcase_add_loop_test(tcase, key_update_leaves_a_connection_idle, 0, 2);
    tcase_add_test(tcase, failed_handshakes_do_not_affect_other_connections);
    tcase_add_loop_test(tcase, groups_are_those_of_the_system_without_the_large_ones, 0,
                        sizeof(groups) / sizeof(groups[0]));
    suite_add_tcase(suite, tcase);
    return suite;
}
