/* Tests the export formats. tests/system/cluster/tools.test.mjs feeds them to the real programs. */
#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/http/exports.h"
#include "agent/modes/responder/responder.h"
#include "tests/unit/http/rig.h"
#include "tests/unit/render/suites.h"

static struct http_rig rig;
static uint16_t port; /* of the agent-check */
static uint16_t dns_port;

static void setup(void)
{
    rig_init(&rig);
    port = rig_free_port();
    rig.config.http.haproxy = (struct glbp_http_listen){rig.config.http.listen.addr, true};
    rig.config.http.haproxy.addr.port = port;
    dns_port = rig_free_port();
    rig.config.dns.listen = (struct glbp_http_listen){.enabled = true};
    rig.config.dns.listen.addr.port = dns_port; /* on [::] */
    rig_start(&rig);
    struct glbp_table *table = rig_table(17);
    table->head.hold_ms = GLBP_HOLD_MS_MAX; /* it must not go stale on a busy machine */
    table->gateways[0].weight = 200;
    (void)strcpy(table->gateways[0].labels, "site=fra,on-prem=v\"1.2-b");
    table->gateways[1].weight = 50;
    table->gateways[2].state = GLBP_GATEWAY_DOWN;
    (void)strcpy(table->gateways[1].url, "http://[fd00::2]:3000/base");
    rig_put(&rig, 0, table);
}

static void teardown(void)
{
    rig_stop(&rig);
}

static void expect(const char *path, const char *type, const char *body)
{
    struct reply reply;
    for (int i = 0; i < 2; i++) { /* rendered first, then cached */
        rig_get(rig.port, path, "", &reply);
        ck_assert_int_eq(reply.status, 200);
        ck_assert_str_eq(rig_field(&reply, "Content-Type"), type);
        ck_assert_str_eq(reply.body, body);
    }
}

START_TEST(nginx_upstream_lists_all_gateways)
{
    expect("/nginx/web", "text/plain; charset=utf-8",
           "upstream web {\n"
           "    server bff-1.example.com:443 weight=200; # bff-1: active\n"
           "    server [fd00::2]:3000 weight=50; # bff-2: active\n"
           "    server 10.0.0.13:443 down; # bff-3: down\n"
           "}\n");
}
END_TEST

START_TEST(nginx_address_upstream_has_one_scheme)
{
    expect("/nginx/web?addresses", "text/plain; charset=utf-8",
           "upstream web {\n"
           "    server 10.0.0.11:443 weight=200; # bff-1: active\n"
           "    # the next server uses another scheme than this upstream\n"
           "    server [fd00::2]:3000 down; # bff-2: active\n"
           "    server 10.0.0.13:443 down; # bff-3: down\n"
           "}\n"
           "map \"\" $glbp_web_scheme { default https; }\n"
           "map $upstream_addr $glbp_web_host {\n"
           "    volatile;\n"
           "    \"~(?:^| )\\Q10.0.0.11:443\\E$\" \"bff-1.example.com\";\n"
           "    \"~(?:^| )\\Q[fd00::2]:3000\\E$\" \"fd00::2\";\n"
           "}\n");
}
END_TEST

START_TEST(prometheus_targets_include_down_gateways)
{
    expect("/prometheus/web", "application/json",
           "[\n"
           "{\"targets\":[\"bff-1.example.com:443\"],\"labels\":{"
           "\"__meta_glbp_label_site\":\"fra\",\"__meta_glbp_label_on_prem\":\"v_1.2-b\","
           "\"__scheme__\":\"https\","
           "\"__meta_glbp_group\":\"web\",\"__meta_glbp_node\":\"bff-1\","
           "\"__meta_glbp_state\":\"active\",\"__meta_glbp_weight\":\"200\"}},\n"
           "{\"targets\":[\"[fd00::2]:3000\"],\"labels\":{\"__scheme__\":\"http\","
           "\"__meta_glbp_group\":\"web\",\"__meta_glbp_node\":\"bff-2\","
           "\"__meta_glbp_state\":\"active\",\"__meta_glbp_weight\":\"50\"}},\n"
           "{\"targets\":[\"bff-3.example.com:443\"],\"labels\":{\"__scheme__\":\"https\","
           "\"__meta_glbp_group\":\"web\",\"__meta_glbp_node\":\"bff-3\","
           "\"__meta_glbp_state\":\"down\",\"__meta_glbp_weight\":\"0\"}}\n"
           "]\n");
}
END_TEST

/* Node IDs must differ, or Traefik applies the health of one instance to all. */
#define CONSUL(id, node, address, host, port, url, tags, labels, weight, status, state)            \
    "{\"Node\":{\"ID\":\"" id "\",\"Node\":\"" node "\",\"Address\":\"" address                    \
    "\",\"Datacenter\":\"dc1\"},"                                                                  \
    "\"Service\":{\"ID\":\"web\",\"Service\":\"web\",\"Tags\":[" tags "],\"Address\":\"" host      \
    "\","                                                                                          \
    "\"Port\":" port ",\"Weights\":{\"Passing\":" weight ",\"Warning\":1},"                        \
    "\"Meta\":{" labels "\"url\":\"" url "\"}},"                                                   \
    "\"Checks\":[{\"Node\":\"" node "\",\"CheckID\":\"glbp\",\"Name\":\"glbp\","                   \
    "\"Status\":\"" status "\",\"Output\":\"" state "\",\"ServiceID\":\"web\","                    \
    "\"ServiceName\":\"web\"}]}"

#define HTTPS_TAG "\"traefik.http.services.web.loadbalancer.server.scheme=https\""
#define CONSUL_SERVING                                                                             \
    "[\n" CONSUL(                                                                                  \
        "7260a977-0000-8000-8000-000064ab08a3", "bff-1", "10.0.0.11", "bff-1.example.com", "443",  \
        "https://bff-1.example.com", "\"site=fra\",\"on-prem=v_1.2-b\"," HTTPS_TAG,                \
        "\"site\":\"fra\",\"on_prem\":\"v_1.2-b\",", "200", "passing",                             \
        "active") ",\n" CONSUL("7260aa77-0000-8000-8000-000064ab0a56", "bff-2", "10.0.0.12",       \
                               "fd00::2", "3000", "http://[fd00::2]:3000/base", "", "", "50",      \
                               "passing", "active")

START_TEST(consul_service_honours_passing)
{
    expect("/v1/health/service/web?passing", "application/json", CONSUL_SERVING "\n]\n");
    expect("/v1/health/service/web?passing=1", "application/json", CONSUL_SERVING "\n]\n");
    expect("/v1/health/service/web?passing=false", "application/json",
           CONSUL_SERVING ",\n" CONSUL("7260ab77-0000-8000-8000-000064ab0c09", "bff-3", "10.0.0.13",
                                       "bff-3.example.com", "443", "https://bff-3.example.com",
                                       HTTPS_TAG, "", "1", "critical", "down") "\n]\n");
}
END_TEST

/* The query also blocks for a client that got a newer pool from another agent. */
START_TEST(consul_query_blocks_until_newer_index)
{
    struct reply reply;
    uint64_t index = RIG_TERM * UINT64_C(1000) + 17;
    char path[128];
    for (uint64_t has = index - 1; has <= index + 1; has++) {
        bool blocks = has >= index;
        uint64_t before_ms = rig_now_ms();
        (void)snprintf(path, sizeof(path), "/v1/health/service/web?index=%" PRIu64 "&wait=%s", has,
                       blocks ? "300ms" : "30s");
        rig_get(rig.port, path, "", &reply);
        ck_assert_int_eq(reply.status, 200);
        ck_assert_uint_eq(strtoull(rig_field(&reply, "X-Consul-Index"), NULL, 10), index);
        ck_assert(!blocks || rig_now_ms() - before_ms >= 300);
    }
    rig_get(rig.port, "/v1/health/service/web?index=x", "", &reply);
    ck_assert_int_eq(reply.status, 400);
    ck_assert_ptr_nonnull(strstr(reply.body, "X-Consul-Index"));
}
END_TEST

static void post(const char *body, struct reply *ret)
{
    char head[128];
    int fd = rig_connect(rig.port);
    (void)snprintf(
        head, sizeof(head),
        "POST /v3/discovery:endpoints HTTP/1.1\r\nHost: h\r\nContent-Length: %zu\r\n\r\n",
        strlen(body));
    rig_send(fd, head, strlen(head));
    rig_send(fd, body, strlen(body));
    rig_read(fd, false, ret);
    (void)close(fd);
}

#define TYPE "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
#define ENDPOINT(address, port, weight)                                                            \
    "{\"endpoint\":{\"address\":{\"socket_address\":{\"address\":\"" address "\","                 \
    "\"port_value\":" port "}}},\"load_balancing_weight\":" weight "}"

START_TEST(envoy_gets_only_gateways_in_rotation)
{
    struct reply reply;
    post("{\"resource_names\":[\"web\"]}", &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert_str_eq(reply.body, "{\"version_info\":\"1796000000000017\",\"type_url\":\"" TYPE "\","
                                 "\"resources\":[{\"@type\":\"" TYPE "\",\"cluster_name\":\"web\","
                                 "\"endpoints\":[{\"lb_endpoints\":[\n" ENDPOINT(
                                     "10.0.0.11", "443", "200") ",\n" ENDPOINT("fd00::2", "3000",
                                                                               "50") "\n]}]}]}\n");
}
END_TEST

static const struct {
    const char *body;
    int status;
} posts[] = {
    {"{\"resource_names\":[\"web\"],\"version_info\":\"1796000000000017\"}", 304},
    {"{\"resource_names\":[\"web\"],\"version_info\":\"1796000000000018\"}", 200},
    {"{\"resource_names\":[\"mobile\"]}", 304}, /* it has no pool yet */
    {"{\"resource_names\":[\"10\"]}", 200},     /* the ID of web */
    {"{\"resource_names\":[\"none\"]}", 404},
    {"{\"resource_names\":[\"web\",\"mobile\"]}", 400},
    {"{\"resource_names\":[\"\"]}", 400},
    {"{\"resource_names\":\"web\"}", 400},
    {"[]", 400},
    {"{", 400},
    {"", 400},
};

START_TEST(envoy_requests_get_expected_status)
{
    struct reply reply;
    post(posts[_i].body, &reply);
    ck_assert_int_eq(reply.status, posts[_i].status);
}
END_TEST

/* Envoy lists all its extensions, so its request can exceed the server's read buffer. */
START_TEST(largest_envoy_request_is_accepted)
{
    struct reply reply;
    char *body = malloc(GLBP_REQUEST_BODY_MAX + 1);
    (void)snprintf(body, GLBP_REQUEST_BODY_MAX + 1, "{\"resource_names\":%*s",
                   GLBP_REQUEST_BODY_MAX - 18, "[\"web\"]}");
    ck_assert_uint_eq(strlen(body), GLBP_REQUEST_BODY_MAX);
    post(body, &reply);
    ck_assert_int_eq(reply.status, 200);
    free(body);
}
END_TEST

/* A client's share of the memory budget holds 32 of the largest bodies. Small ones still pass. */
START_TEST(concurrent_request_bodies_are_limited)
{
    static const char head[] = "POST /v3/discovery:endpoints HTTP/1.1\r\nHost: h\r\n"
                               "Content-Length: 262144\r\nExpect: 100-continue\r\n\r\n";
    struct reply reply;
    int fds[33];
    for (size_t i = 0; i < 33; i++) {
        fds[i] = rig_connect(rig.port);
        rig_send(fds[i], head, sizeof(head) - 1);
        rig_read(fds[i], false, &reply);
        ck_assert_int_eq(reply.status, 100);
    }
    ck_assert(rig_counter_becomes(&rig, GLBP_HTTP_RESPONSES_5XX, 1));
    post("{\"resource_names\":[\"web\"]}", &reply);
    ck_assert_int_eq(reply.status, 200);
    for (size_t i = 0; i < 33; i++)
        (void)close(fds[i]);
    ck_assert(rig_becomes_open(&rig, 0));
    post("{\"resource_names\":[\"web\"]}", &reply);
    ck_assert_int_eq(reply.status, 200);
}
END_TEST

START_TEST(a_group_without_a_pool_has_no_format)
{
    struct reply reply;
    rig_get(rig.port, "/nginx/mobile", "", &reply);
    ck_assert_int_eq(reply.status, 503);
    rig_get(rig.port, "/nginx/none", "", &reply);
    ck_assert_int_eq(reply.status, 404);
    rig_get(rig.port, "/nginx/", "", &reply);
    ck_assert_int_eq(reply.status, 404);
}
END_TEST

START_TEST(export_supports_options)
{
    struct reply reply;
    rig_request(rig.port, "OPTIONS", "/nginx/web", "", &reply);
    ck_assert_int_eq(reply.status, 204);
}
END_TEST

static const struct {
    const char *line, *answer;
} checks[] = {
    {"web bff-1\n", "up 100%\n"},
    {"10 bff-2\n", "up 25%\n"},
    {"web bff-3\n", "down\n"},
    {"web bff-4\n", "down #not in the pool\n"},
    {"web\n", "down #not in the pool\n"},
    {"none bff-1\n", "down #this agent does not serve that group\n"},
    {"mobile bff-1\n", ""}, /* it has no pool yet */
};

START_TEST(haproxy_check_reports_state_and_weight)
{
    int silent = rig_connect(port); /* an idle connection must not block others */
    int fd = rig_connect(port);
    char answer[80] = "";
    size_t len = 0;
    rig_send(fd, checks[_i].line, 2); /* in two pieces */
    rig_send(fd, checks[_i].line + 2, strlen(checks[_i].line) - 2);
    for (ssize_t n = 1; n > 0; len += (size_t)n) {
        n = rig_recv(fd, answer + len, sizeof(answer) - 1 - len, 0);
        ck_assert_int_ge(n, 0);
    }
    ck_assert_str_eq(answer, checks[_i].answer);
    (void)close(fd);
    (void)close(silent);
}
END_TEST

static const struct {
    const char *name; /* in wire format, with length-prefixed labels */
    uint8_t type, code;
} names[] = {
    {"\3web\4glbp", 1, 0},
    {"\4none\4glbp", 1, 3},
    {"\6mobile\4glbp", 1, 5},
    {"\3web\4test", 1, 5},
    {"\5_http\4_tcp\3web\4glbp", 33, 0},
    {"\2_x", 33, 5},
    {"", 33, 5},
};

/* A group without a pool gets REFUSED (5), not NXDOMAIN (3). */
START_TEST(dns_names_get_expected_rcode)
{
    uint8_t bytes[64] = {0, 7, 1, 0, 0, 1};
    size_t len = 12 + strlen(names[_i].name) + 1;
    memcpy(bytes + 12, names[_i].name, len - 12);
    bytes[len + 1] = names[_i].type;
    bytes[len + 3] = 1; /* IN */
    struct glbp_query question = {.bytes = bytes, .len = len + 4, .udp = true};
    uint8_t answer[GLBP_RESPONDER_RESPONSE_MAX];
    ck_assert_uint_gt(glbp_dns.answer(rig_snapshot(&rig), &question, answer), 12);
    ck_assert_uint_eq(answer[3] & 15, names[_i].code);
}
END_TEST

/* An SRV query with its TCP length prefix. */
static const uint8_t services[] = "\0\x1a\0\7\1\0\0\1\0\0\0\0\0\0\3web\4glbp\0\0\x21\0\1";

/* Publishes `table` and returns the number of SRV records. */
static unsigned services_of(const struct glbp_table *table)
{
    const struct glbp_query question = {.bytes = services, .len = sizeof(services) - 1};
    uint8_t answer[GLBP_RESPONDER_RESPONSE_MAX];
    rig_put(&rig, 0, table);
    ck_assert_uint_gt(glbp_dns.answer(rig_snapshot(&rig), &question, answer), 14);
    return answer[8] * 256U + answer[9];
}

/* "bff..1" is not a domain name, so only the other healthy gateway is listed. */
START_TEST(srv_skips_invalid_node_name)
{
    struct glbp_table *table = rig_table(18);
    (void)strcpy(table->gateways[0].node, "bff..1");
    table->gateways[2].state = GLBP_GATEWAY_DOWN;
    ck_assert_uint_eq(services_of(table), 1);
}
END_TEST

START_TEST(srv_over_tcp_lists_all_gateways)
{
    static struct glbp_gateway gateways[256];
    struct glbp_table table = *rig_table(18);
    for (size_t i = 0; i < 256; i++) {
        gateways[i] = table.gateways[0];
        (void)snprintf(gateways[i].node, sizeof(gateways[i].node), "gateway-%zu.fra.example", i);
    }
    table.gateways = gateways;
    table.n = 256;
    ck_assert_uint_eq(services_of(&table), 256);
}
END_TEST

#define QUESTION(number, type) "\0\x1a\0" number "\1\0\0\1\0\0\0\0\0\0\3web\4glbp\0\0" type "\0\1"
static const char questions[] = QUESTION("\1", "\1") QUESTION("\2", "\34");

/* Sends an A and an AAAA query on one socket, as glibc does, to a dual-stack listener. */
START_TEST(consecutive_dns_queries_are_answered)
{
    bool udp = _i == 0;
    size_t prefix = udp ? 2 : 0, len = (sizeof(questions) - 1) / 2;
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(dns_port)};
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, udp ? SOCK_DGRAM : SOCK_STREAM, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    if (!udp)
        rig_send(fd, questions, 2 * len);
    for (uint8_t i = 0; i < 2; i++) {
        uint8_t bytes[600];
        if (udp)
            rig_send(fd, questions + i * len + prefix, len - prefix);
        ck_assert_int_gt(rig_recv(fd, bytes, 4 - prefix, MSG_WAITALL), 0);
        ck_assert_uint_eq(bytes[3 - prefix], i + 1);
        if (!udp)
            ck_assert_int_gt(rig_recv(fd, bytes, bytes[0] * 256U + bytes[1] - 2, MSG_WAITALL), 0);
    }
    (void)close(fd);
}
END_TEST

START_TEST(unterminated_haproxy_line_closes_connection)
{
    int fd = rig_connect(port);
    char noise[400];
    memset(noise, 'x', sizeof(noise));
    (void)send(fd, noise, sizeof(noise), MSG_NOSIGNAL);
    ck_assert(rig_is_closed(fd));
}
END_TEST

Suite *format_suite(void)
{
    Suite *suite = suite_create("formats");
    TCase *tcase = tcase_create("formats");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, nginx_upstream_lists_all_gateways);
    tcase_add_test(tcase, nginx_address_upstream_has_one_scheme);
    tcase_add_test(tcase, prometheus_targets_include_down_gateways);
    tcase_add_test(tcase, consul_service_honours_passing);
    tcase_add_test(tcase, consul_query_blocks_until_newer_index);
    tcase_add_test(tcase, envoy_gets_only_gateways_in_rotation);
    tcase_add_loop_test(tcase, envoy_requests_get_expected_status, 0,
                        sizeof(posts) / sizeof(posts[0]));
    tcase_add_test(tcase, largest_envoy_request_is_accepted);
    tcase_add_test(tcase, concurrent_request_bodies_are_limited);
    tcase_add_test(tcase, a_group_without_a_pool_has_no_format);
    tcase_add_test(tcase, export_supports_options);
    tcase_add_loop_test(tcase, haproxy_check_reports_state_and_weight, 0,
                        sizeof(checks) / sizeof(checks[0]));
    tcase_add_loop_test(tcase, dns_names_get_expected_rcode, 0, sizeof(names) / sizeof(names[0]));
    tcase_add_test(tcase, srv_skips_invalid_node_name);
    tcase_add_test(tcase, srv_over_tcp_lists_all_gateways);
    tcase_add_loop_test(tcase, consecutive_dns_queries_are_answered, 0, 2);
    tcase_add_test(tcase, unterminated_haproxy_line_closes_connection);
    suite_add_tcase(suite, tcase);
    return suite;
}
