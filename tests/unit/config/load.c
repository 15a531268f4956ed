/* Tests the loading of whole files: malformed input, values, defaults and the node's address. */
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/config/config.h"
#include "agent/config/ownaddr.h"
#include "tests/support/keyless.h"
#include "tests/support/skip.h"
#include "tests/unit/config/config_test.h"

#define EMPTY                                                                                      \
    "the file is empty: write at least { \"auth\": { \"keys\": [ { \"id\": 1, \"file\": "          \
    "\"/etc/glbpd/key\" } ] } }\n"

static char messages[32768]; /* from the last parse() */

static struct glbp_config *parse_bytes(const char *text, size_t len)
{
    struct glbp_config *config = NULL;
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    messages[0] = '\0';
    int n = parse_keyless(text, len, "gateway.json", out, &config);
    fclose(out);
    ck_assert_int_eq(n == 0, config != NULL);
    return config;
}

static struct glbp_config *parse(const char *text)
{
    return parse_bytes(text, strlen(text));
}

static struct glbp_config *valid(const char *text)
{
    struct glbp_config *config = parse(text);
    ck_assert_msg(config != NULL, "%s", messages);
    return config;
}

static bool find_own(const struct glbp_config *config, struct glbp_addr *ret)
{
    struct glbp_ifaces ifaces = {};
    ck_assert_int_eq(glbp_ifaces_read(&ifaces), 0);
    bool found = glbp_ownaddr_choose(config, &ifaces, ret) != GLBP_OWNADDR_NONE;
    glbp_ifaces_fini(&ifaces);
    return found;
}

/* ---- malformed input ---- */

static void refused(const char *text, size_t len, const char *line)
{
    ck_assert_ptr_null(parse_bytes(text, len));
    ck_assert_str_eq(messages, line);
}

START_TEST(invalid_json_is_reported_with_position)
{
    char *deep = malloc(100000);
    ck_assert_ptr_nonnull(deep);
    memset(deep, '[', 100000);
    refused(deep, 100000, "gateway.json:1:2049: the brackets are nested too deeply\n");
    free(deep);
    refused("", 0, "gateway.json:1:1: " EMPTY);
    refused("\xef\xbb\xbf", 3, "gateway.json:1:1: " EMPTY);
    refused("\n \n", 3, "gateway.json:3:1: " EMPTY);
    refused("\xff\xfe{\0}\0", 6,
            "gateway.json:1:4: is not UTF-8 text (UTF-16?): save the file as UTF-8\n");
    refused("{\"node\": \"a\",\n \0}", 17,
            "gateway.json:2:2: is not UTF-8 text (UTF-16?): save the file as UTF-8\n");
    refused("{\"node\": \"Z\xfcrich\"}", 18,
            "gateway.json:1:11: is not UTF-8 text: save the file as UTF-8\n");
    refused("{\r\n  \"node\": \"a\",\r\n  \"nod\": 1\r\n}\r\n", 34,
            "gateway.json:3:3: nod: unknown setting; did you mean \"node\"?\n");
}
END_TEST

/* The reference lists dotted paths, but a file must nest objects. */
START_TEST(dotted_setting_names_are_rejected)
{
    refused("{\"log.level\": \"debug\"}", 22,
            "gateway.json:1:2: log.level: unknown setting; nest the objects: \"log\": { "
            "\"level\": ... }\n");
    refused("{\"groups[].checks\": {\"type\": \"none\"}}", 37,
            "gateway.json:1:2: groups[].checks: unknown setting; nest the objects: \"groups\": [ { "
            "\"checks\": ... } ]\n");
}
END_TEST

START_TEST(unreadable_files_are_reported)
{
    struct glbp_config *config = NULL;
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    ck_assert_int_eq(glbp_config_load("/nowhere/gateway.json", out, &config), 1);
    ck_assert_int_eq(glbp_config_load("/tmp", out, &config), 1);
    fclose(out);
    ck_assert_str_eq(messages, "/nowhere/gateway.json: cannot be read: No such file or directory\n"
                               "/tmp: cannot be read: Is a directory\n");
    ck_assert_ptr_null(config);
}
END_TEST

START_TEST(an_endless_file_is_reported_with_the_limit)
{
    struct glbp_config *config = NULL;
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    ck_assert_int_eq(glbp_config_load("/dev/zero", out, &config), 1);
    fclose(out);
    ck_assert_str_eq(messages, "/dev/zero: cannot be read: it is larger than 4 MiB\n");
}
END_TEST

/* Files that repeat one error. An invalid group follows, so that the rules run after the limit. */
static const struct {
    const char *before, *name, *after;
    int n;
    bool stops;
} floods[] = {
    {"{", "unknown", "", 48, false},
    {"{", "unknown", "", 49, true},
    {"{", "unknown", "", 10000, true},
    {"{\"http\": {", "unknown", "},", 10000, true},
    {"{\"frontend\": {\"gateways\": {\"url\": \"/\", \"labels\": {", "list", "}}},", 10000, true},
};

START_TEST(reporting_stops_after_50_errors)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    fputs(floods[_i].before, out);
    for (int i = 0; i < floods[_i].n; i++)
        fprintf(out, "\"%s%d\": [],\n", floods[_i].name, i);
    fprintf(out, "%s\"groups\": {\"name\": \"a b\", \"url\": \"${GLBP_UNSET}\"}}",
            floods[_i].after);
    fclose(out);
    ck_assert_ptr_null(parse(text));
    free(text);
    const char *rest = messages;
    for (int i = 0; i < 50; i++) {
        ck_assert_ptr_nonnull(strchr(rest, '\n'));
        rest = strchr(rest, '\n') + 1;
    }
    ck_assert_str_eq(rest,
                     floods[_i].stops
                         ? "gateway.json: stopped after 50 errors: correct these to see the rest\n"
                         : "");
}
END_TEST

/* Truncates a valid file at every byte, and replaces every byte. Nothing may crash or leak. */
START_TEST(damaged_files_are_parsed_safely)
{
    static const char text[] =
        "{\"node\":\"a\",\"transport\":{\"peers\":[\"10.0.0.1\"]},\"http\":{\"hosts\":[\"a\"]},"
        "\"groups\":[{\"name\":\"web\",\"url\":\"http://a\",\"checks\":[{\"url\":\"http://a/\","
        "\"headers\":[\"A: b\"],\"expect\":[200]}]}],\"frontend\":{\"gateways\":[{\"url\":\"http://"
        "a\"}]}}";
    static const char bytes[] = "\"\\{}[]:,0a\n";
    char copy[sizeof(text)];
    for (size_t len = 0; len < strlen(text); len++)
        ck_assert_ptr_null(parse_bytes(text, len));
    for (size_t i = 0; i < strlen(text); i++) {
        for (size_t j = 0; j < strlen(bytes); j++) {
            memcpy(copy, text, sizeof(text));
            copy[i] = bytes[j];
            glbp_config_unref(parse(copy));
        }
    }
}
END_TEST

/* ---- values ---- */

static void assert_address(const struct glbp_addr *addr, const char *text, uint16_t port)
{
    char buf[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, buf);
    ck_assert_str_eq(buf, text);
    ck_assert_uint_eq(addr->port, port);
}

START_TEST(omitted_settings_get_defaults)
{
    struct glbp_config *config = valid("{\"node\": \"bff-1\"}");
    const struct glbp_group_config *core = &config->groups[0].core;
    const struct glbp_check_config *check = &config->groups[0].checks[0];
    ck_assert_str_eq(config->path, "gateway.json");
    ck_assert_str_eq(config->state_dir, "/var/lib/glbpd");
    ck_assert_str_eq(config->control, "/run/glbpd/control.sock");
    ck_assert_int_eq(config->log_level, LOG_INFO);
    ck_assert(!config->log_json);
    assert_address(&config->transport.listen, "0.0.0.0", 3222);
    ck_assert(!config->transport.advertise_set);
    ck_assert(config->transport.multicast);
    assert_address(&config->transport.multicast_group, "239.255.32.22", 3222);
    ck_assert_uint_eq(config->transport.multicast_ttl, 1);
    ck_assert_uint_eq(config->transport.peers_n, 0);
    ck_assert_uint_eq(config->auth.keys_n, 0);
    ck_assert(config->http.listen.enabled && config->http.admin_listen.enabled);
    assert_address(&config->http.listen.addr, "0.0.0.0", 8080);
    assert_address(&config->http.admin_listen.addr, "127.0.0.1", 8081);
    ck_assert_uint_eq(config->http.limits.connections, 10000);
    ck_assert_uint_eq(config->http.limits.header_bytes, 28672);
    ck_assert_uint_eq(config->groups_n, 1);
    ck_assert_str_eq(core->name, "default");
    ck_assert_uint_eq(core->id, 0);
    ck_assert_uint_eq(core->priority, 100);
    ck_assert(!core->preempt);
    ck_assert_uint_eq(core->hello_ms, 250);
    ck_assert_uint_eq(core->hold_ms, 1000);
    ck_assert_uint_eq(core->timeout_ms, 600000);
    ck_assert_uint_eq(core->weight_max, 100);
    ck_assert_uint_eq(core->weight_lower, 1);
    ck_assert_uint_eq(core->weight_upper, 100);
    ck_assert_uint_eq(core->max_members, 64);
    ck_assert(!core->leaves);
    ck_assert_uint_eq(core->load_balancing, GLBP_LB_WEIGHTED);
    ck_assert_uint_eq(core->refresh_ms, 5000);
    ck_assert_uint_eq(config->groups[0].witness_timeout_ms, 500);
    ck_assert(config->groups[0].url_default);
    struct glbp_addr own;
    find_own(config, &own);
    char own_text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&own, own_text);
    char url[64];
    snprintf(url, sizeof(url), "http://%s:3000", own_text);
    ck_assert_str_eq(core->url, url);
    ck_assert_uint_eq(config->groups[0].checks_n, 1);
    ck_assert_str_eq(check->name, "health");
    ck_assert_int_eq(check->kind, GLBP_CHECK_HTTP);
    ck_assert_int_eq(check->method, GLBP_METHOD_DEFAULT);
    ck_assert_int_eq(strncmp(check->target, url, strlen(url)), 0);
    ck_assert_str_eq(check->target + strlen(url), "/health");
    ck_assert_uint_eq(check->interval_ms, 1000);
    ck_assert_uint_eq(check->fast_interval_ms, 250);
    ck_assert_uint_eq(check->timeout_ms, 2000);
    ck_assert_uint_eq(check->rise, 2);
    ck_assert_uint_eq(check->fall, 2);
    ck_assert_uint_eq(check->decrement, 100);
    ck_assert_uint_eq(check->expect_n, 0); /* any 2xx */
    ck_assert(check->verify);
    glbp_config_unref(config);
}
END_TEST

START_TEST(the_node_defaults_to_the_host_name)
{
    struct glbp_config *config = parse("{}");
    char host[256] = "";
    gethostname(host, sizeof(host) - 1);
    if (config == NULL) { /* a host without a usable name */
        ck_assert_ptr_nonnull(strstr(messages, "node: the host name"));
        report_skip("the host name is not a valid node name");
        return;
    }
    ck_assert_int_eq(strcasecmp(config->node, host), 0);
    ck_assert_uint_eq(config->groups_n, 1);
    glbp_config_unref(config);
}
END_TEST

START_TEST(explicit_values_are_stored)
{
    struct glbp_config *config = valid(
        "{\"node\": \"bff-1\", \"cluster\": \"shop\", \"state_dir\": \"\", \"control\": \"\","
        " \"log\": {\"level\": \"warning\", \"format\": \"json\"},"
        " \"transport\": {\"listen\": \"[::]:4000\", \"advertise\": \"fd00::1\","
        "   \"multicast\": {\"interface\": \"eth7\", \"ttl\": 4},"
        "   \"peers\": [\"10.0.0.12\", \"bff-3.internal:3222\", \"[fe80::1%lo]:5\"]},"
        " \"http\": {\"listen\": \"\", \"admin_listen\": \"127.0.0.1:0\","
        "   \"url\": \"https://bff-1.example.com/agent/\", \"hosts\": [\"shop.example.com\"],"
        "   \"cors\": [\"https://shop.example.com\"]},"
        " \"url_allow\": [\"https://*.example.com\"],"
        " \"groups\": ["
        "  {\"name\": \"web\", \"id\": 10, \"url\": \"https://bff-1.example.com/app/\","
        "   \"weighting\": {\"max\": 40, \"latency_target_ms\": 25},"
        "   \"labels\": {\"site\": \"fra\", \"version\": \"2.4.1\"}, \"prefer\": \"version\","
        "   \"load_balancing\": \"host-dependent\"},"
        "  {\"name\": \"mobile\", \"id\": 11, \"url\": \"https://bff-1.example.com\", \"checks\": ["
        "   {\"url\": \"https://127.0.0.1/h?full=1\", \"body\": \"ok\\n\", \"expect\": [200, 204],"
        "    \"headers\": [\"X-A: 1\"], \"verify\": false, \"interval_ms\": 40000},"
        "   {\"file\": \"/etc/glbpd/drain\", \"drain\": true},"
        "   {\"url\": \"tcp://127.0.0.1:6379\", \"decrement\": 50},"
        "   {\"exec\": [\"/bin/check\", \"-w\", \"5\"]}]},"
        "  {\"name\": \"bare\", \"id\": 12, \"url\": \"https://bff-1.example.com\", \"checks\": [],"
        "   \"leave_on_terminate\": true}"
        "]}");
    const struct glbp_check_config *checks = config->groups[1].checks;
    ck_assert_str_eq(config->cluster, "shop");
    ck_assert_ptr_null(config->state_dir);
    ck_assert_ptr_null(config->control);
    ck_assert_int_eq(config->log_level, LOG_WARNING);
    ck_assert(config->log_json);
    assert_address(&config->transport.advertise, "fd00::1", 0);
    ck_assert(config->transport.advertise_set && config->transport.multicast);
    assert_address(&config->transport.multicast_group, "ff02::3222", 4000);
    ck_assert_str_eq(config->transport.multicast_interface, "eth7");
    ck_assert_uint_eq(config->transport.peers_n, 3);
    ck_assert_uint_eq(config->transport.peers[0].port, 4000);
    ck_assert_str_eq(config->transport.peers[1].host, "bff-3.internal");
    ck_assert_str_eq(config->transport.peers[2].host, "fe80::1%lo");
    ck_assert_uint_eq(config->transport.peers[2].port, 5);
    ck_assert(!config->http.listen.enabled && config->http.admin_listen.enabled);
    ck_assert_uint_eq(config->http.admin_listen.addr.port, 0);
    ck_assert_str_eq(config->groups[0].core.agent_url, "https://bff-1.example.com/agent/pool/web");
    ck_assert_str_eq(config->groups[0].core.labels, "site=fra,version=2.4.1");
    ck_assert_str_eq(config->groups[0].prefer, "version=2.4.1");
    ck_assert_uint_eq(config->groups[0].core.url_allow_n, 1);
    ck_assert_uint_eq(config->groups[0].core.weight_upper, 40);
    ck_assert_uint_eq(config->groups[0].core.latency_target_us, 25000);
    ck_assert_uint_eq(config->groups[0].core.load_balancing, GLBP_LB_HOST_DEPENDENT);
    ck_assert_uint_eq(config->groups[0].checks[0].decrement, 40);
    ck_assert_str_eq(config->groups[0].checks[0].target, "https://bff-1.example.com/app/health");
    ck_assert_str_eq(checks[0].name, "check1");
    ck_assert_int_eq(checks[0].method, GLBP_METHOD_GET);
    ck_assert_uint_eq(checks[0].timeout_ms, 60000);
    ck_assert_uint_eq(checks[0].expect_n, 2);
    ck_assert_str_eq(checks[0].headers[0], "X-A: 1");
    ck_assert(!checks[0].verify);
    ck_assert_int_eq(checks[1].kind, GLBP_CHECK_FILE);
    ck_assert(checks[1].drain && checks[1].decrement == 0);
    ck_assert_int_eq(checks[2].kind, GLBP_CHECK_TCP);
    ck_assert_int_eq(checks[3].kind, GLBP_CHECK_EXEC);
    ck_assert_str_eq(checks[3].target, "/bin/check");
    ck_assert_uint_eq(checks[3].argv_n, 3);
    ck_assert_str_eq(checks[3].argv[2], "5");
    ck_assert_uint_eq(config->groups[2].checks_n, 0);
    ck_assert(config->groups[2].core.leaves);
    glbp_config_unref(config);
}
END_TEST

START_TEST(multicast_is_on_when_neither_it_nor_peers_is_given)
{
    struct glbp_config *config = valid("{\"node\":\"a\",\"transport\":{\"peers\":[]}}");
    ck_assert(!config->transport.multicast);
    glbp_config_unref(config);
    config = valid("{\"node\":\"a\",\"transport\":{\"peers\":[\"b\"],\"multicast\":{}}}");
    ck_assert(config->transport.multicast);
    glbp_config_unref(config);
    /* An IPv6 peer changes the default listen address. */
    config = valid("{\"node\":\"a\",\"transport\":{\"peers\":[\"b\",\"fd00::2\"]}}");
    assert_address(&config->transport.listen, "::", 3222);
    glbp_config_unref(config);
}
END_TEST

START_TEST(node_address_follows_transport)
{
    struct glbp_config *config = valid("{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\","
                                       "\"advertise\":\"10.1.2.3:77\"}}");
    struct glbp_addr own;
    ck_assert(find_own(config, &own));
    assert_address(&own, "10.1.2.3", 77);
    ck_assert_str_eq(config->groups[0].core.url, "http://10.1.2.3:3000");
    glbp_config_unref(config);
    config = valid("{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\"}}");
    ck_assert(find_own(config, &own));
    assert_address(&own, "127.0.0.9", 3222);
    glbp_config_unref(config);
    /* the source address towards the first peer that is an address */
    config = valid("{\"node\":\"a\",\"transport\":{\"peers\":[\"b\",\"127.0.0.5\"]}}");
    ck_assert(find_own(config, &own));
    assert_address(&own, "127.0.0.1", 3222);
    glbp_config_unref(config);
    config = valid("{\"node\":\"a\",\"transport\":{\"multicast\":{\"interface\":\"lo\"}}}");
    ck_assert(find_own(config, &own));
    assert_address(&own, "127.0.0.1", 3222);
    glbp_config_unref(config);
    config =
        valid("{\"node\":\"a\",\"transport\":{\"listen\":\"[::]:1\",\"advertise\":\"fd00::1\"}}");
    ck_assert_str_eq(config->groups[0].core.url, "http://[fd00::1]:3000");
    glbp_config_unref(config);
}
END_TEST

/* Falls back to loopback, so that a single agent can run without a network. */
START_TEST(node_address_without_network_is_loopback)
{
    if (unshare(CLONE_NEWNET) != 0) {
        report_skip("creating a namespace needs root");
        return;
    }
    struct glbp_config *config = valid("{\"node\":\"a\"}");
    struct glbp_addr own;
    ck_assert(!find_own(config, &own));
    assert_address(&own, "127.0.0.1", 3222);
    ck_assert_str_eq(config->groups[0].core.url, "http://127.0.0.1:3000");
    glbp_config_unref(config);
    config = valid("{\"node\":\"a\",\"transport\":{\"listen\":\"[::]:9\"}}");
    ck_assert(!find_own(config, &own));
    assert_address(&own, "::1", 9);
    glbp_config_unref(config);
}
END_TEST

/* ---- the reference of settings ---- */

START_TEST(settings_reference_is_printed)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    glbp_config_print_settings(out, false);
    fflush(out);
    ck_assert_ptr_nonnull(strstr(text, "| `groups[].timers.hello_ms` | 50..60000 | 250 | "));
    ck_assert_ptr_nonnull(strstr(text, "| `log.level` | error, warning, notice, info, debug | info"
                                       " | "));
    glbp_config_print_settings(out, true);
    fclose(out);
    ck_assert_ptr_nonnull(strstr(
        text, ".It Ic groups[].timers.hold_ms\n"
              "how long an agent may be silent before the others treat it as lost.\n"
              "It must be at least 3 x hello_ms (50..600000; default: 1000, or 4 x hello_ms\n"
              "if hello_ms is above 333)\n"));
    free(text);
}
END_TEST

TCase *config_load(void)
{
    TCase *tcase = tcase_create("load");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, invalid_json_is_reported_with_position);
    tcase_add_test(tcase, dotted_setting_names_are_rejected);
    tcase_add_test(tcase, unreadable_files_are_reported);
    tcase_add_test(tcase, an_endless_file_is_reported_with_the_limit);
    tcase_add_loop_test(tcase, reporting_stops_after_50_errors, 0,
                        sizeof(floods) / sizeof(*floods));
    tcase_add_test(tcase, damaged_files_are_parsed_safely);
    tcase_add_test(tcase, omitted_settings_get_defaults);
    tcase_add_test(tcase, the_node_defaults_to_the_host_name);
    tcase_add_test(tcase, explicit_values_are_stored);
    tcase_add_test(tcase, multicast_is_on_when_neither_it_nor_peers_is_given);
    tcase_add_test(tcase, node_address_follows_transport);
    tcase_add_test(tcase, node_address_without_network_is_loopback);
    tcase_add_test(tcase, settings_reference_is_printed);
    return tcase;
}
