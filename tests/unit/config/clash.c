/* Which configs give a listener the port of a gateway, and which only share its number. */
#include <stdio.h>
#include <string.h>

#include "agent/config/clash.h"
#include "agent/config/ownaddr.h"
#include "agent/config/values.h"
#include "tests/support/keyless.h"
#include "tests/unit/config/config_test.h"

#define NONE      GLBP_CLASH_NONE
#define NUMBER    GLBP_CLASH_NUMBER
#define CHECK     GLBP_CLASH_CHECK
#define UNDECIDED GLBP_CLASH_UNDECIDED
#define PORT      GLBP_CLASH_PORT

#define ANY     "0.0.0.0:8080"
#define ON_3000 "'checks': 'http://127.0.0.1:3000/health'"

/* The host has 10.0.0.1, 10.0.1.1 and fd00::1. The JSON has ' for ". */
static const struct row {
    const char *listen;
    const char *group;
    enum glbp_clash clash;
    const char *own;       /* NULL: 10.0.0.1 */
    const char *transport; /* NULL: the defaults */
} rows[] = {
    {ANY, "", .clash = NONE},
    {"0.0.0.0:8090", "'port': 8080", .clash = NONE},
    {"0.0.0.0:0", "'port': 8080", .clash = NONE},

    /* `port` */
    {ANY, "'port': 8080", .clash = PORT},
    {ANY, "'port': 8080, " ON_3000, .clash = PORT},
    {"0.0.0.0:3000", "", .clash = PORT},
    {"10.0.0.1:8080", "'port': 8080", .clash = PORT},
    {ANY, "'port': 8080", PORT, .own = "127.0.0.1"},
    {ANY, "'port': 8080", PORT, .own = "10.9.9.9"}, /* the interfaces are out of date */
    {ANY, "'port': 8080", PORT, .transport = "'advertise': '10.0.0.1'"},
    {ANY, "'name': 'a'}, {'name': 'b', 'id': 1, 'port': 8080}, {'name': 'c', 'id': 2",
     .clash = PORT},

    /* a check that reaches the agent */
    {ANY, "'url': 'http://10.0.0.1:8080'", .clash = CHECK},
    {ANY, "'checks': 'http://127.0.0.1:8080/health?at=a:1'", .clash = CHECK},
    {ANY, "'checks': ['/health', 'http://10.0.1.1:8080']", .clash = CHECK},
    {ANY, "'checks': 'http://LOCALHOST:8080/'", .clash = CHECK},
    {ANY, "'checks': 'tcp://127.0.0.2:8080'", .clash = CHECK},
    {ANY, "'checks': {'url': 'tls://127.0.0.1:8080', 'server_name': 'a.example'}", .clash = CHECK},
    {"127.0.0.1:8081", "'checks': 'http://localhost:8081/health'", .clash = CHECK},
    {"127.0.0.1:8081", "'checks': 'http://0.0.0.0:8081/health'", .clash = CHECK},
    {"0.0.0.0:80", "'checks': 'http://127.0.0.1/health'", .clash = CHECK},
    {"0.0.0.0:443", "'checks': 'https://127.0.0.1/health'", .clash = CHECK},
    {"0.0.0.0:80", "'checks': 'https://127.0.0.1/health'", .clash = NONE},

    /* a port mapping, or NAT */
    {ANY, "'url': 'http://203.0.113.7:8080', " ON_3000, .clash = NUMBER},
    {ANY, "'url': 'http://10.0.0.1:8080', " ON_3000, .clash = NUMBER},
    {ANY, "'url': 'http://bff-1.example.com:8080'", .clash = NUMBER},
    {ANY, "'port': 8080, " ON_3000, NUMBER, "203.0.113.7", "'advertise': '203.0.113.7'"},

    /* another address */
    {"127.0.0.1:8080", "'port': 8080", .clash = NUMBER},
    {"10.0.1.1:8080", "'port': 8080", .clash = NUMBER},
    {ANY, "'checks': 'http://172.17.0.2:8080/health'", .clash = NUMBER},
    {"10.0.0.1:8080", "'checks': 'http://localhost:8080/health'", .clash = NUMBER},

    /* checks that use no port */
    {ANY, "'checks': {'url': 'http://localhost:8080/health', 'unix': '/run/bff'}", .clash = NONE},
    {ANY, "'checks': {'exec': ['/bin/true', 'http://127.0.0.1:8080']}", .clash = NONE},
    {ANY, "'checks': {'file': '/run/http://127.0.0.1:8080'}", .clash = NONE},

    /* IPv6 */
    {"[::]:8080", "'port': 8080", .clash = PORT},
    {"[::]:8080", "'port': 8080", PORT, .own = "fd00::1"},
    {"[fd00::1]:8080", "'port': 8080", PORT, .own = "fd00::1"},
    {ANY, "'port': 8080", NUMBER, .own = "fd00::1"},
    {"[::]:8080", "'checks': 'tcp://[::1]:8080'", .clash = CHECK},
    {"[::]:8080", "'checks': 'http://[fd00:0::1]:8080/health'", .clash = CHECK},
    {"[::1]:8080", "'checks': 'http://localhost:8080/health'", .clash = CHECK},
    {"[::]:8080", "'checks': 'http://[fd00::2]:8080/health'", .clash = NUMBER},
    {ANY, "'checks': 'http://[::1]:8080/health'", .clash = NUMBER},
    {ANY, "'checks': 'http://[fd00::8080]/health'", .clash = NONE},
};

static struct glbp_addr address(const char *text)
{
    struct glbp_addr addr;
    ck_assert_pstr_eq(glbp_value_address(text, 0, &addr), NULL);
    return addr;
}

static struct glbp_config *load(const struct row *row)
{
    char text[512];
    snprintf(text, sizeof(text), "{'transport': {%s}, 'groups': [{%s}]}",
             row->transport != NULL ? row->transport : "", row->group);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    struct glbp_config *config;
    ck_assert_int_eq(parse_keyless(text, strlen(text), "gateway.json", stderr, &config), 0);
    struct glbp_addr own = address(row->own != NULL ? row->own : "10.0.0.1");
    ck_assert(glbp_ownaddr_apply(config, &own));
    return config;
}

static enum glbp_clash find(const struct glbp_config *config, const char *listen)
{
    struct glbp_iface items[] = {{.has_addr = true, .addr = address("10.0.0.1")},
                                 {.has_addr = true, .addr = address("10.0.1.1")},
                                 {.has_addr = true, .addr = address("fd00::1")}};
    for (size_t i = 0; i < 3; i++) {
        items[i].up = true;
        items[i].grade = GLBP_GRADE_STABLE;
    }
    struct glbp_addr addr = address(listen);
    return glbp_clash_find(config, &(struct glbp_ifaces){.n = 3, .items = items}, &addr);
}

START_TEST(clash_depends_on_where_a_url_leads)
{
    struct glbp_config *config = load(&rows[_i]);
    enum glbp_clash clash = find(config, rows[_i].listen);
    ck_assert_msg(clash == rows[_i].clash, "%s with {%s}: %d, not %d", rows[_i].listen,
                  rows[_i].group, clash, rows[_i].clash);
    struct glbp_addr addr = address(rows[_i].listen);
    enum glbp_clash without_ifaces = glbp_clash_find(config, &(struct glbp_ifaces){.n = 0}, &addr);
    ck_assert_int_eq(without_ifaces == NONE, clash == NONE);
    glbp_config_unref(config);
}
END_TEST

static const struct row rows_without_address[] = {
    {ANY, "'port': 8080", UNDECIDED, .transport = "'advertise': '10.0.0.1'"},
    {ANY, "'port': 8080", UNDECIDED, .own = "::1"},
    {ANY, "'port': 8080", PORT, .own = "127.0.0.1"},
    {ANY, "'port': 3000", NONE, .transport = "'advertise': '10.0.0.1'"},
    {ANY, "'url': 'http://203.0.113.7:8080'", .clash = NUMBER},
    {"127.0.0.1:8080", "'port': 8080", NUMBER, .transport = "'advertise': '10.0.0.1'"},
};

START_TEST(only_a_port_that_may_reach_the_listener_waits_for_an_address)
{
    const struct row *row = &rows_without_address[_i];
    struct glbp_iface items[] = {
        {.up = true, .has_addr = true, .addr = address("127.0.0.1"), .grade = GLBP_GRADE_STABLE},
        {.up = true, .has_addr = true, .addr = address("fe80::1"), .grade = GLBP_GRADE_LINK_LOCAL}};
    struct glbp_config *config = load(row);
    struct glbp_addr addr = address(row->listen);
    ck_assert_int_eq(glbp_clash_find(config, &(struct glbp_ifaces){.n = 2, .items = items}, &addr),
                     row->clash);
    glbp_config_unref(config);
}
END_TEST

START_TEST(clash_follows_the_groups_that_a_reload_applies)
{
    struct glbp_config *running = load(&(struct row){.group = "'port': 3000"});
    struct glbp_config *moved = load(&(struct row){.group = "'port': 8080"});
    struct glbp_config *added =
        load(&(struct row){.group = "}, {'name': 'b', 'id': 1, 'port': 8080"});
    ck_assert_int_eq(glbp_config_keep_running(running, moved), 0);
    ck_assert_int_eq(find(moved, ANY), PORT);
    ck_assert_int_eq(glbp_config_keep_running(running, added), 0);
    ck_assert_int_eq(find(added, ANY), NONE); /* a new group needs a restart */
    glbp_config_unref(running);
    glbp_config_unref(moved);
    glbp_config_unref(added);
}
END_TEST

START_TEST(only_a_port_is_left_to_the_gateway_without_a_try)
{
    for (enum glbp_clash clash = NONE; clash <= PORT; clash++) {
        ck_assert_int_eq(glbp_clash_leaves_port(clash, false), clash == PORT || clash == UNDECIDED);
        ck_assert_int_eq(glbp_clash_leaves_port(clash, true), clash != NONE);
    }
}
END_TEST

TCase *config_clash(void)
{
    TCase *tcase = tcase_create("clash");
    tcase_add_loop_test(tcase, clash_depends_on_where_a_url_leads, 0, sizeof(rows) / sizeof(*rows));
    tcase_add_loop_test(tcase, only_a_port_that_may_reach_the_listener_waits_for_an_address, 0,
                        sizeof(rows_without_address) / sizeof(*rows_without_address));
    tcase_add_test(tcase, clash_follows_the_groups_that_a_reload_applies);
    tcase_add_test(tcase, only_a_port_is_left_to_the_gateway_without_a_try);
    return tcase;
}
