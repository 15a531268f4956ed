/* The facts about gateway.json and the running agent. */
#include <stdcountof.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/setup/config_facts.h"
#include "agent/setup/status_facts.h"
#include "tests/unit/setup/fixture.h"

#define SAMPLE          "deploy/install/gateway.json"
#define KEYS            "'auth': {'keys': [{'id': 1, 'file': '/etc/glbpd/key'}]}"
#define GROUP(settings) "{'groups': [{'name': 'web', " settings "}]}"

/* JSON with single quotes. */
static const struct {
    const char *config, *fact;
} rows[] = {
    {"/* the sample */ {" KEYS ", 'http': {'listen': '0.0.0.0:8080'}}", "config_exists='false'"},
    {"{" KEYS "}", "config_exists='true'"},
    {"{" KEYS "}", "config_key_files='/etc/glbpd/key'"},
    {"{", "config_exists='true'"},
    {"{", "config_is_readable='false'"},
    {"{'groups': 1, 'http': [], 'auth': {'keys': [1]}}", "config_is_readable='true'"},
    {"{'http': {'listen': 9090}}", "config_agent_url='http://127.0.0.1:9090'"},
    {"{'http': {'listen': '127.0.0.1:${GLBP_TEST_PORT:-9091}'}}",
     "config_agent_url='http://127.0.0.1:9091'"},
    {"{'http': {'listen': '[::1]:9092'}, 'unknown': 1}", "config_agent_url='http://[::1]:9092'"},
    {"{'http': {'listen': ''}}", "config_agent_url=''"},
    {"{'transport': {'peers': 'bff-2, 10.0.0.3:4000'}}", "config_peers='bff-2 10.0.0.3'"},
    {"{'transport': {'advertise': '10.0.0.1:4000'}}", "config_advertise='10.0.0.1'"},
    {GROUP("'url': 'https://a.example.com'"), "config_has_https_group='true'"},
    {GROUP("'labels': {'a': 'https'}"), "config_has_https_group='false'"},
    {GROUP("'addresses': '10.0.0.101', 'ports': [80, 443], 'wieght': 1"),
     "config_addresses='10.0.0.101'"},
    {GROUP("'addresses': '10.0.0.101', 'ports': [80, 443]"), "config_spread_ports='80 443'"},
    {GROUP("'port': 8008, 'checks': ['http://127.0.0.1:8009/health']"),
     "config_checked_ports='8008 8009'"},
};

static const char *facts_of_file(const char *path)
{
    FILE *out = start_output();
    glbp_config_print_facts(path, SAMPLE, out);
    return end_output(out);
}

START_TEST(the_agents_loader_reads_the_file_even_with_errors)
{
    char path[] = "/tmp/glbp-setup-XXXXXX";
    FILE *file = fdopen(mkstemp(path), "w");
    ck_assert_ptr_nonnull(file);
    char *config = with_double_quotes(rows[_i].config);
    fputs(config, file);
    free(config);
    ck_assert_int_eq(fclose(file), 0);
    const char *facts = facts_of_file(path);
    unlink(path);
    assert_has_line(facts, rows[_i].fact);
}
END_TEST

START_TEST(a_missing_file_is_no_configuration)
{
    assert_has_line(facts_of_file("/no/such/file"), "config_exists='false'");
}
END_TEST

START_TEST(only_live_members_and_healthy_gateways_count)
{
    json_t *status = json_pack(
        "{ss, s[{ss, s[{ss, sb, sb}, {ss, sb}, {ss, sb}], s[{ss}], s[{ss, ss}, {ss, ss}]}]}",
        "node", "unlisted", "groups", "name", "web", "members", "address", "10.0.0.2:3222", "alive",
        true, "forwards", true, "address", "10.0.0.3:3222", "alive", true, "address",
        "10.0.0.4:3222", "forwards", true, "addresses", "address", "10.0.0.101", "gateways", "url",
        "https://a:8443/api", "state", "draining", "url", "https://b", "state", "down");
    FILE *out = start_output();
    glbp_status_print_facts(status, out);
    json_decref(status);
    ck_assert_str_eq(end_output(out),
                     "agent_runs='true'\nheard_ips='10.0.0.2 10.0.0.3'\nforwarding_ips='10.0.0.2'\n"
                     "loaded_addresses='10.0.0.101'\nlisted_origins='https://a:8443 "
                     "https://b'\nhealthy_origins='https://a:8443'\n"
                     "is_in_pool='false'\nis_serving='false'\nserving_ips=''\nlost_nodes=''\n");

    out = start_output();
    glbp_status_print_facts(NULL, out);
    assert_has_line(end_output(out), "agent_runs='false'");
}
END_TEST

START_TEST(a_gateway_with_weight_serves_even_without_its_agent)
{
    char *text = with_double_quotes(
        "{'node': 'a', 'groups': [{'members': [{'node': 'b', 'address': '10.0.0.2:3222'},"
        "{'node': 'c', 'address': '10.0.0.3:3222', 'alive': true}], 'gateways': ["
        "{'node': 'a', 'weight': 1}, {'node': 'b', 'weight': 1}, {'node': 'c', 'weight': 0}]}]}");
    json_t *status = json_loads(text, 0, NULL);
    FILE *out = start_output();
    glbp_status_print_facts(status, out);
    const char *facts = end_output(out);
    assert_has_line(facts, "is_in_pool='true'");
    assert_has_line(facts, "is_serving='true'");
    assert_has_line(facts, "serving_ips='10.0.0.2'");
    assert_has_line(facts, "lost_nodes='b=10.0.0.2'");
    json_decref(status);
    free(text);
}
END_TEST

Suite *agent_suite(void)
{
    Suite *suite = suite_create("agent");
    TCase *tcase = tcase_create("agent");
    tcase_add_loop_test(tcase, the_agents_loader_reads_the_file_even_with_errors, 0, countof(rows));
    tcase_add_test(tcase, a_missing_file_is_no_configuration);
    tcase_add_test(tcase, only_live_members_and_healthy_gateways_count);
    tcase_add_test(tcase, a_gateway_with_weight_serves_even_without_its_agent);
    suite_add_tcase(suite, tcase);
    return suite;
}
