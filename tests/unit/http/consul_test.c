/* Consul's API, including the requests that real clients were seen to send. */
#include <string.h>
#include <unistd.h>

#include "tests/unit/http/rig.h"

static struct http_rig rig;
static struct reply reply;

static void publish_mobile(uint64_t version, size_t n, enum glbp_gateway_state state)
{
    struct glbp_table *table = rig_table(version);
    table->head.hold_ms = GLBP_HOLD_MS_MAX;
    table->n = n;
    table->gateways[0].state = (uint8_t)state;
    table->gateways[1].state = GLBP_GATEWAY_DOWN;
    table->gateways[1].agent = GLBP_AGENT_LOST;
    (void)strcpy(table->head.group_name, "mobile");
    (void)strcpy(table->gateways[0].url, "http://10.0.0.11:3001");
    rig_put(&rig, 1, table);
}

static void setup(void)
{
    rig_init(&rig);
    rig_start(&rig);
    struct glbp_table *table = rig_table(17);
    table->head.hold_ms = GLBP_HOLD_MS_MAX;
    (void)strcpy(table->gateways[0].labels, "site=fra,v=2");
    (void)strcpy(table->gateways[1].labels, "site=lon,v=2");
    (void)strcpy(table->gateways[2].labels, "site=fra");
    table->gateways[2].state = GLBP_GATEWAY_DOWN;
    rig_put(&rig, 0, table);
    publish_mobile(1, 1, GLBP_GATEWAY_ACTIVE);
}

static void teardown(void)
{
    rig_stop(&rig);
}

/* The node names of a list of entries; any other body as it is. */
static const char *summarize_reply(void)
{
    static char nodes[256];
    size_t len = 0;
    json_t *body = json_loads(reply.body, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_ptr_nonnull(body);
    for (size_t i = 0; json_is_object(json_array_get(body, i)); i++) {
        const json_t *node = json_object_get(json_array_get(body, i), "Node");
        const json_t *name = json_is_object(node) ? json_object_get(node, "Node") : node;
        len += (size_t)snprintf(nodes + len, sizeof(nodes) - len, "%s%s", i > 0 ? " " : "",
                                json_string_value(name));
    }
    json_decref(body);
    return len > 0 ? nodes : reply.body;
}

#define WEB                                                                                        \
    "\"web\":[\"site=fra\",\"v=2\",\"traefik.http.services.web.loadbalancer.server.scheme="        \
    "https\",\"site=lon\"]"
#define SERVICES "{" WEB ",\"mobile\":[]}\n"

static const struct {
    const char *target, *expected;
} accepted[] = {
    /* Traefik 3.7 */
    {"/v1/catalog/services", SERVICES},
    {"/v1/catalog/services?index=12", SERVICES},
    {"/v1/health/service/web", "bff-1 bff-2 bff-3"},
    {"/v1/health/state/any", "bff-1 bff-2 bff-3 bff-1"},
    {"/v1/health/state/any?index=12", "bff-1 bff-2 bff-3 bff-1"},
    /* consul watch 1.7 */
    {"/v1/agent/self", "{\"Config\":{\"Datacenter\":\"dc1\",\"NodeName\":\"bff-1\"}}\n"},
    {"/v1/health/service/web?passing=1&tag=site%3Dfra", "bff-1"},
    {"/v1/catalog/nodes", "bff-1 bff-2 bff-3"},
    {"/v1/health/checks/web", "bff-1 bff-2 bff-3"},
    /* Prometheus's consul_sd */
    {"/v1/catalog/services?dc=dc1&stale=&wait=120000ms", SERVICES},
    {"/v1/health/service/web?stale=&wait=120000ms", "bff-1 bff-2 bff-3"},
    /* others */
    {"/v1/catalog/datacenters", "[\"dc1\"]\n"},
    {"/v1/catalog/service/web?tag=SITE=fra", "bff-1 bff-3"},
    {"/v1/health/service/web?tag=v=2&tag=site=lon", "bff-2"},
    {"/v1/health/service/web?tag=site", "[]\n"},
    {"/v1/health/service/web?tag=&dc=&filter&ns=default&passing=False", "bff-1 bff-2 bff-3"},
    {"/v1/health/service/web?passing&index=1&wait=1m30s", "bff-1 bff-2"},
    {"/v1/health/service/unknown", "[]\n"},
    {"/v1/health/state/critical", "bff-3"},
};

START_TEST(requests_select_instances)
{
    rig_get(rig.port, accepted[_i].target, "", &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert_str_eq(summarize_reply(), accepted[_i].expected);
    ck_assert_ptr_nonnull(rig_field(&reply, "X-Consul-Index"));
    ck_assert_str_eq(rig_field(&reply, "X-Consul-LastContact"), "0");
}
END_TEST

#define FOUR_TAGS "&tag=a&tag=b&tag=c&tag=d"

static const struct {
    const char *target;
    int status;
    const char *error;
} refused[] = {
    {"/v1/health/service/web?dc=lon", 400, "dc:"},
    {"/v1/health/service/web?filter=Service.Port==80", 400, "filter:"},
    {"/v1/health/service/web?peer=other", 400, "peer:"},
    {"/v1/health/service/web?index=1&wait=soon", 400, "wait:"},
    {"/v1/health/service/web?tag=x" FOUR_TAGS FOUR_TAGS FOUR_TAGS FOUR_TAGS, 400, "tag:"},
    {"/v1/catalog/services?node-meta=a%3Ab", 400, "node-meta:"},
    {"/v1/catalog/services?tag=a", 400, "one service"},
    {"/v1/health/service/", 404, "Consul"},
    {"/v1/kv/a", 404, "Consul"},
};

START_TEST(unsupported_requests_are_refused)
{
    rig_get(rig.port, refused[_i].target, "", &reply);
    ck_assert_int_eq(reply.status, refused[_i].status);
    ck_assert_ptr_nonnull(strstr(reply.body, refused[_i].error));
}
END_TEST

START_TEST(an_unknown_service_blocks)
{
    uint64_t before_ms = rig_now_ms();
    rig_get(rig.port, "/v1/health/service/unknown?index=1&wait=0.2s", "", &reply);
    ck_assert_uint_ge(rig_now_ms() - before_ms, 200);
    ck_assert_str_eq(reply.body, "[]\n");
}
END_TEST

START_TEST(a_change_in_any_group_wakes_a_catalog_query)
{
    char request[128];
    rig_get(rig.port, "/v1/health/state/critical", "", &reply);
    (void)snprintf(request, sizeof(request),
                   "GET /v1/health/state/critical?index=%s HTTP/1.1\r\nHost: h\r\n\r\n",
                   rig_field(&reply, "X-Consul-Index"));
    int fd = rig_connect(rig.port);
    rig_send(fd, request, strlen(request));
    for (struct glbp_http_counters counters = {}; counters.values[GLBP_HTTP_POLLS] == 0;
         rig_sleep_ms(5))
        glbp_http_counters(rig.http, &counters);
    publish_mobile(2, 2, GLBP_GATEWAY_ACTIVE);
    rig_read(fd, false, &reply);
    ck_assert_str_eq(summarize_reply(), "bff-3 bff-2");
    (void)close(fd);
}
END_TEST

START_TEST(the_catalog_omits_only_a_failed_group_of_one_host)
{
    publish_mobile(2, 1, GLBP_GATEWAY_DOWN);
    rig_get(rig.port, "/v1/catalog/services", "", &reply);
    ck_assert_str_eq(reply.body, "{" WEB "}\n");
    publish_mobile(3, 2, GLBP_GATEWAY_DOWN);
    rig_get(rig.port, "/v1/catalog/services", "", &reply);
    ck_assert_int_eq(reply.status, 503);
}
END_TEST

static const struct {
    const char *labels, *meta;
} collisions[] = {
    {"a-b=1,a_b=2", "\"a_b_\":\"1\",\"a_b\":\"2\","},
    {"a.b=1,a-b=2,a_b_=3", "\"a_b\":\"1\",\"a_b__\":\"2\",\"a_b_\":\"3\","},
    {"url=1", "\"url_\":\"1\",\"url\":\"https:"},
    {"a=1,,x,=,a=2", "{\"a\":\"1\",\"a_\":\"2\",\"url\""},
};

START_TEST(label_keys_are_unique)
{
    struct glbp_table *table = rig_table(18);
    table->head.hold_ms = GLBP_HOLD_MS_MAX;
    (void)snprintf(table->gateways[0].labels, GLBP_LABELS_SIZE, "%s", collisions[_i].labels);
    rig_put(&rig, 0, table);
    rig_get(rig.port, "/v1/health/service/web", "", &reply);
    ck_assert_ptr_nonnull(strstr(reply.body, collisions[_i].meta));
    rig_get(rig.port, "/prometheus/web", "", &reply);
    json_t *targets = json_loads(reply.body, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_uint_eq(json_array_size(targets), 3);
    json_decref(targets);
}
END_TEST

Suite *consul_suite(void)
{
    Suite *suite = suite_create("consul");
    TCase *tcase = tcase_create("consul");
    tcase_set_timeout(tcase, 30);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, requests_select_instances, 0,
                        sizeof(accepted) / sizeof(accepted[0]));
    tcase_add_loop_test(tcase, unsupported_requests_are_refused, 0,
                        sizeof(refused) / sizeof(refused[0]));
    tcase_add_test(tcase, an_unknown_service_blocks);
    tcase_add_test(tcase, a_change_in_any_group_wakes_a_catalog_query);
    tcase_add_test(tcase, the_catalog_omits_only_a_failed_group_of_one_host);
    tcase_add_loop_test(tcase, label_keys_are_unique, 0,
                        sizeof(collisions) / sizeof(collisions[0]));
    suite_add_tcase(suite, tcase);
    return suite;
}
