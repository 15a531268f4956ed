/* Tests the parsing of load reports, and the weight reduction that they cause. */
#include <string.h>

#include "agent/check/load.h"
#include "tests/unit/check/fixture.h"

#define PERIOD_MS 10000

static const struct {
    const char *text;
    int percent;
} texts[] = {
    {"TEXT cpu_utilization=0.3", 30},
    {"TEXT application_utilization=0.625,cpu_utilization=0.3", 63},
    {"TEXT cpu_utilization=0.3, mem_utilization=0.9, application_utilization=0.8", 80},
    {"TEXT application_utilization=0, cpu_utilization=0.3", 30}, /* 0 means unknown */
    {"TEXT application_utilization=0", 0},
    {"TEXT cpu_utilization=1.7", 100},
    {"TEXT cpu_utilization=1e300", 100},
    {"TEXT cpu_utilization=.5 ,rps_fractional=10", 50},
    {"TEXT named_metrics.cpu_utilization=0.3", -1},
    {"TEXT mem_utilization=0.9", -1},
    {"TEXT cpu_utilization=-0.1", -1},
    {"TEXT cpu_utilization=nan", -1},
    {"TEXT cpu_utilization=inf", -1},
    {"TEXT cpu_utilization=0.3x", -1},
    {"TEXT cpu_utilization=", -1},
    {"TEXT cpu_utilization", -1},
    {"TEXT ,,,", -1},
    {"JSON {\"cpu_utilization\": 0.3}", 30},
    {"JSON {\"cpuUtilization\":0.3,\"applicationUtilization\":\"0.8\"}", 80},
    {"JSON {\"application_utilization\":0,\"cpu_utilization\":1}", 100},
    {"{\"application_utilization\":0.5,\"rps\":18446744073709551615}", 50},
    {"JSON {\"named_metrics\":{\"cpu_utilization\":0.3}}", -1},
    {"JSON {\"cpu_utilization\":\"NaN\"}", -1},
    {"JSON {\"cpu_utilization\":-1}", -1},
    {"JSON {\"cpu_utilization\":0.3", -1},
    {"JSON [0.3]", -1},
    {"0.3", -1},
    {"", -1},
};

START_TEST(reads_reports)
{
    ck_assert_int_eq(glbp_load_read(texts[_i].text), texts[_i].percent);
}
END_TEST

START_TEST(spike_is_ignored_and_reduction_is_capped)
{
    struct glbp_load load = {.known = false};
    uint64_t now_ms = 1;
    for (; now_ms < PERIOD_MS; now_ms += 1000) /* one sample in ten is at 100 % */
        ck_assert(!glbp_load_record(&load, now_ms == 5001 ? 100 : 50, now_ms, PERIOD_MS));
    ck_assert(!glbp_load_record(&load, 50, now_ms, PERIOD_MS));
    ck_assert_uint_eq(load.percent, 54);
    for (unsigned i = 0; i < 100; i++)
        glbp_load_record(&load, 100, now_ms += 1000, PERIOD_MS);
    ck_assert_uint_eq(load.taken, 80);
    for (unsigned i = 0; i < 100; i++) /* the gateway stops reporting */
        glbp_load_record(&load, -1, now_ms += 1000, PERIOD_MS);
    ck_assert(!load.known);
    ck_assert_uint_eq(load.taken, 0);
}
END_TEST

/* A simulated gateway, whose clients see weight changes after LAG_S. */
struct gateway {
    unsigned capacity; /* requests per second */
    unsigned other;    /* background load, in percent */
    struct glbp_load load;
    unsigned percent;
};

#define GATEWAYS 3
#define LAG_S    5

static unsigned weight_of(const struct gateway *gateway)
{
    return 100 - gateway->load.taken;
}

/* Simulates `requests` per second for `s` seconds. Returns the number of weight changes. */
static unsigned serve(struct gateway *gateways, unsigned requests, unsigned s)
{
    static unsigned weights[LAG_S][GATEWAYS];
    static unsigned second, noise = 1;
    unsigned changes = 0;
    for (unsigned end = second + s; second < end; second++) {
        unsigned *then = weights[second % LAG_S];
        unsigned all = 0;
        for (size_t i = 0; i < GATEWAYS; i++)
            all += then[i] != 0 ? then[i] : (then[i] = 100);
        for (size_t i = 0; i < GATEWAYS; i++) {
            struct gateway *gateway = &gateways[i];
            unsigned load = requests * then[i] * 100 / all / gateway->capacity + gateway->other;
            noise = noise * 1103515245 + 12345;
            load += load * ((noise >> 16) % 20) / 100; /* up to 20 % of noise */
            gateway->percent = load < 100 ? load : 100;
            changes += glbp_load_record(&gateway->load, (int)gateway->percent,
                                        (second + 1) * UINT64_C(1000), PERIOD_MS);
            then[i] = weight_of(gateway);
        }
    }
    return changes;
}

START_TEST(weak_gateway_settles_at_lower_weight)
{
    struct gateway gateways[GATEWAYS] = {{.capacity = 1000}, {.capacity = 1000}, {.capacity = 400}};
    ck_assert_uint_gt(serve(gateways, 1500, 300), 0);
    ck_assert_uint_eq(serve(gateways, 1500, 3600), 0);
    ck_assert_uint_eq(weight_of(&gateways[0]), 100);
    ck_assert_uint_lt(weight_of(&gateways[2]), 70);
    ck_assert_uint_lt(gateways[2].percent, 90);
}
END_TEST

START_TEST(background_load_reduces_weight_temporarily)
{
    struct gateway gateways[GATEWAYS] = {
        {.capacity = 1000}, {.capacity = 1000}, {.capacity = 1000}};
    ck_assert_uint_eq(serve(gateways, 1500, 300), 0);
    gateways[0].other = 50;
    serve(gateways, 1500, 300);
    ck_assert_uint_lt(weight_of(&gateways[0]), 70);
    ck_assert_uint_eq(weight_of(&gateways[1]), 100);
    gateways[0].other = 0;
    serve(gateways, 1500, 300);
    ck_assert_uint_eq(weight_of(&gateways[0]), 100);
}
END_TEST

START_TEST(overloaded_gateways_keep_equal_weights)
{
    struct gateway gateways[GATEWAYS] = {
        {.capacity = 1000}, {.capacity = 1000}, {.capacity = 1000}};
    serve(gateways, 4000, 300);
    ck_assert_uint_eq(serve(gateways, 4000, 3600), 0);
    ck_assert_uint_gt(weight_of(&gateways[0]), 0);
    ck_assert_uint_eq(weight_of(&gateways[0]), weight_of(&gateways[1]));
    ck_assert_uint_eq(weight_of(&gateways[0]), weight_of(&gateways[2]));
}
END_TEST

START_TEST(check_reads_load_header)
{
    static struct server server;
    server_open(&server, &fixture.loop);
    server.head = "HTTP/1.1 200 OK\r\nEndpoint-Load-Metrics: TEXT cpu_utilization=0.91\r\n"
                  "Content-Length: 0\r\n\r\n";
    fixture_add_http(0, "health", server.port)->load_ms = 100;
    fixture_start();
    fixture_until(9000,
                  strstr(fixture_check("health")->text, ", load 91 %: weight reduced by 80 %"));
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    server.head = "HTTP/1.1 200 OK\r\nendpoint-load-metrics-json: {\"cpu_utilization\": 0.95}\r\n"
                  "Content-Length: 0\r\n\r\n";
    fixture_until(9000, strstr(fixture_check("health")->text, ", load 95 %"));
    /* An interim response does not count, a folded line does, and the first of two fields wins. */
    server.head =
        "HTTP/1.1 103 Early Hints\r\nendpoint-load-metrics: TEXT cpu_utilization=0.1\r\n\r\n"
        "HTTP/1.1 200 OK\r\nendpoint-load-metrics:\tTEXT\r\n cpu_utilization=0.97 \r\n"
        "endpoint-load-metrics: TEXT cpu_utilization=0.2\r\nContent-Length: 0\r\n\r\n";
    fixture_until(9000, strstr(fixture_check("health")->text, ", load 97 %"));
    server.head = SERVER_OK_HEAD;
    fixture_until(9000, strstr(fixture_check("health")->text, "load") == NULL);
    server_close(&server);
}
END_TEST

Suite *check_load_suite(void)
{
    Suite *suite = suite_create("check load");
    TCase *rule = tcase_create("rule");
    TCase *header = tcase_create("header");
    tcase_add_loop_test(rule, reads_reports, 0, sizeof(texts) / sizeof(texts[0]));
    tcase_add_test(rule, spike_is_ignored_and_reduction_is_capped);
    tcase_add_test(rule, weak_gateway_settles_at_lower_weight);
    tcase_add_test(rule, background_load_reduces_weight_temporarily);
    tcase_add_test(rule, overloaded_gateways_keep_equal_weights);
    suite_add_tcase(suite, rule);
    tcase_add_checked_fixture(header, fixture_open, fixture_close);
    tcase_set_timeout(header, 30);
    tcase_add_test(header, check_reads_load_header);
    suite_add_tcase(suite, header);
    return suite;
}
