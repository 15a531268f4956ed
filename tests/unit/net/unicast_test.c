/* The unicast destinations: literal and resolved peers, and members, but never the agent itself. */
#include <stdio.h>
#include <string.h>

#include "agent/net/unicast.h"
#include "tests/support/old_kernel.h"
#include "tests/unit/net/fixture.h"

static struct glbp_unicast unicast;
static struct glbp_peer_config peers[4];
static struct glbp_addr own;

static bool is_own(void *ctx, const struct glbp_addr *addr)
{
    (void)ctx;
    return glbp_addr_eq(addr, &own);
}

static void configure(size_t n, const char *const *hosts)
{
    for (size_t i = 0; i < n; i++) {
        peers[i].host = (char *)(uintptr_t)hosts[i];
        peers[i].port = 3222;
    }
    ck_assert_int_eq(glbp_unicast_configure(&unicast, peers, n), 0);
    glbp_unicast_build(&unicast, is_own, NULL);
}

static void resolved(const char *host, size_t n, const char *const *texts)
{
    struct glbp_addr addrs[4];
    for (size_t i = 0; i < n; i++)
        addrs[i] = net_addr(texts[i], 0);
    glbp_unicast_resolved(&unicast, host, addrs, n);
    glbp_unicast_build(&unicast, is_own, NULL);
}

static void learn(size_t n, const char *const *texts)
{
    struct glbp_addr addrs[4];
    for (size_t i = 0; i < n; i++)
        addrs[i] = net_addr(texts[i], 3222);
    (void)glbp_unicast_learn(&unicast, addrs, n, true);
    glbp_unicast_build(&unicast, is_own, NULL);
}

/* The set as text, "a b c". */
static const char *set(void)
{
    static char text[512];
    size_t len = 0;
    text[0] = '\0';
    char one[GLBP_ADDR_TEXT_SIZE];
    for (size_t i = 0; i < unicast.set_n; i++) {
        ck_assert_uint_eq(unicast.set[i].addr.port, 3222);
        glbp_addr_text(&unicast.set[i].addr, one);
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i == 0 ? "" : " ", one);
    }
    return text;
}

static void prepare(void)
{
    memset(&unicast, 0, sizeof(unicast));
    own = net_addr("10.0.0.11", 3222);
}

static void clean(void)
{
    glbp_unicast_fini(&unicast);
}

START_TEST(the_set_has_each_peer_and_member_once_but_not_this_agent)
{
    static const char *const hosts[] = {"10.0.0.12", "agents.internal", "10.0.0.11"};
    static const char *const answer[] = {"10.0.0.13", "10.0.0.11", "10.0.0.12"};
    static const char *const members[] = {"10.0.0.13", "10.0.0.14", "10.0.0.11"};
    configure(3, hosts);
    ck_assert_str_eq(set(), "10.0.0.12");
    resolved("agents.internal", 3, answer);
    ck_assert_str_eq(set(), "10.0.0.12 10.0.0.13");
    learn(3, members);
    ck_assert_str_eq(set(), "10.0.0.12 10.0.0.13 10.0.0.14");
    learn(0, members);
    ck_assert_str_eq(set(), "10.0.0.12 10.0.0.13");
}
END_TEST

static const struct glbp_group_config timers = {.hello_ms = 250, .hold_ms = 1000};

static bool is_due(uint64_t now_ms)
{
    ck_assert_uint_eq(unicast.set_n, 1);
    return glbp_unicast_is_due(&unicast, &unicast.set[0], &timers, now_ms);
}

START_TEST(without_peers_a_member_that_multicast_does_not_reach_gets_unicasts)
{
    static const char *const members[] = {"10.0.0.13"};
    struct glbp_addr member = net_addr("10.0.0.13", 3222);
    configure(0, NULL);
    learn(1, members);
    ck_assert(is_due(10000)); /* never heard */
    glbp_unicast_heard(&unicast, &member, true, 10000);
    ck_assert(!is_due(10000 + 332));
    ck_assert(is_due(10000 + 333));
    glbp_unicast_heard(&unicast, &member, true, 20000);
    glbp_unicast_heard(&unicast, &member, false, 20000); /* it sends a unicast query */
    ck_assert(is_due(20000 + 82));
    ck_assert(!is_due(20000 + 83));
    glbp_unicast_build(&unicast, is_own, NULL);
    ck_assert(!is_due(20000 + 83)); /* rebuilding keeps the times */
}
END_TEST

/* A change must not wait until the member's hello is overdue again. */
START_TEST(a_member_gets_every_datagram_by_unicast_until_its_multicasts_return)
{
    static const char *const members[] = {"10.0.0.13"};
    struct glbp_addr member = net_addr("10.0.0.13", 3222);
    configure(0, NULL);
    learn(1, members);
    glbp_unicast_heard(&unicast, &member, true, 10000);
    glbp_unicast_heard(&unicast, &member, false, 11000);
    for (uint64_t now_ms = 11000; now_ms < 11250; now_ms++)
        ck_assert(is_due(now_ms));

    glbp_unicast_heard(&unicast, &member, true, 11250);
    ck_assert(!is_due(11250));
}
END_TEST

/* An unsigned hello could name a third host's address, which must not receive anything. */
START_TEST(an_unauthenticated_address_gets_nothing_until_it_sends)
{
    static const char *const hosts[] = {"10.0.0.12"};
    struct glbp_addr member = net_addr("10.0.0.13", 3222);
    configure((size_t)_i, hosts); /* without peers, and with one */
    ck_assert(glbp_unicast_learn(&unicast, &member, 1, false));
    glbp_unicast_build(&unicast, is_own, NULL);
    ck_assert(!glbp_unicast_is_verified(&unicast, &member));
    ck_assert(!glbp_unicast_is_due(&unicast, &unicast.set[_i], &timers, 10000));
    glbp_unicast_heard(&unicast, &member, true, 10000);
    ck_assert(glbp_unicast_is_verified(&unicast, &member));
    ck_assert(glbp_unicast_is_due(&unicast, &unicast.set[_i], &timers, 20000));
}
END_TEST

START_TEST(a_lookup_result_replaces_the_previous_one)
{
    static const char *const hosts[] = {"a.internal", "b.internal"};
    static const char *const first[] = {"10.0.0.13", "10.0.0.14"};
    static const char *const second[] = {"10.0.0.15"};
    configure(2, hosts);
    resolved("a.internal", 2, first);
    resolved("a.internal", 1, second);
    resolved("c.internal", 2, first); /* a late result for a removed peer */
    ck_assert_str_eq(set(), "10.0.0.15");
}
END_TEST

START_TEST(a_reload_keeps_the_addresses_of_remaining_names)
{
    static const char *const before[] = {"a.internal", "b.internal"};
    static const char *const after[] = {"c.internal", "b.internal"};
    static const char *const a[] = {"10.0.0.13"};
    static const char *const b[] = {"10.0.0.14"};
    configure(2, before);
    resolved("a.internal", 1, a);
    resolved("b.internal", 1, b);
    configure(2, after);
    ck_assert_str_eq(set(), "10.0.0.14");
}
END_TEST

START_TEST(zones_become_scopes)
{
    static const char *const hosts[] = {"fe80::1%lo", "fe80::2%nowhere"};
    configure(2, hosts);
    ck_assert_str_eq(set(), "fe80::1 fe80::2");
    ck_assert_uint_eq(unicast.set[0].addr.scope, 1);
    ck_assert_uint_eq(unicast.set[1].addr.scope, 0);
}
END_TEST

START_TEST(learning_the_same_addresses_reports_no_change)
{
    struct glbp_addr addrs[2] = {net_addr("10.0.0.13", 3222), net_addr("10.0.0.14", 3222)};
    ck_assert(glbp_unicast_learn(&unicast, addrs, 2, true));
    ck_assert(!glbp_unicast_learn(&unicast, addrs, 2, true));
    ck_assert(glbp_unicast_learn(&unicast, addrs, 1, true));
}
END_TEST

START_TEST(each_destination_is_found_by_address_port_and_link)
{
    struct glbp_addr addrs[] = {net_addr("10.0.0.13", 3222), net_addr("10.0.0.13", 3223),
                                net_addr("10.0.0.2", 3222),  net_addr("fe80::1", 3222),
                                net_addr("fe80::1", 3222),   net_addr("fd00::1", 3222)};
    size_t n = sizeof(addrs) / sizeof(addrs[0]);
    addrs[3].scope = 1;
    addrs[4].scope = 2;
    ck_assert_ptr_null(glbp_unicast_find(&unicast, &addrs[0]));
    ck_assert(glbp_unicast_learn(&unicast, addrs, n, true));
    glbp_unicast_build(&unicast, is_own, NULL);
    for (size_t i = 0; i < n; i++) {
        const struct glbp_destination *found = glbp_unicast_find(&unicast, &addrs[i]);
        ck_assert(found != NULL && glbp_addr_eq(&found->addr, &addrs[i]));
        ck_assert_uint_eq(found->addr.scope, addrs[i].scope);
    }
    const struct glbp_addr absent[] = {net_addr("10.0.0.1", 3222), net_addr("10.0.0.13", 3224),
                                       net_addr("fe80::2", 3222)};
    for (size_t i = 0; i < sizeof(absent) / sizeof(absent[0]); i++)
        ck_assert_ptr_null(glbp_unicast_find(&unicast, &absent[i]));
}
END_TEST

enum { NEVER = 0, LONG_AGO = 1000, RECENTLY = 50000 };

/* The addresses of one name, and when each was heard. The first is the silent one. */
static const struct {
    const char *addrs[5];
    uint64_t heard_ms[5];
    bool missed;
} names[] = {
    {{"10.0.0.12"}, {NEVER}, true},
    {{"10.0.0.12"}, {LONG_AGO}, true},
    /* One host, of which one address works or has worked. */
    {{"fd00::12", "10.0.0.12"}, {NEVER, RECENTLY}, false},
    {{"10.0.0.12", "fd00::12"}, {NEVER, RECENTLY}, false},
    {{"fd00::12", "10.0.0.12"}, {LONG_AGO, RECENTLY}, false},
    {{"fd00::12", "fd01::12", "10.0.0.12"}, {NEVER, NEVER, RECENTLY}, false},
    /* That host is gone: only the address that has worked is reported. */
    {{"fd00::12", "10.0.0.12"}, {NEVER, LONG_AGO}, false},
    {{"10.0.0.12", "fd00::12"}, {LONG_AGO, NEVER}, true},
    {{"10.0.0.12", "fd00::12"}, {LONG_AGO, LONG_AGO}, true},
    {{"10.0.0.12", "fd00::12"}, {NEVER, NEVER}, true},
    /* This agent's own name. */
    {{"fd00::11", "10.0.0.11"}, {NEVER, NEVER}, false},
    /* A name for several hosts. */
    {{"10.0.0.12", "10.0.0.13"}, {LONG_AGO, RECENTLY}, true},
    {{"10.0.0.12", "10.0.0.13", "fd00::13"}, {LONG_AGO, RECENTLY, RECENTLY}, true},
    {{"10.0.0.12", "10.0.0.11"}, {NEVER, NEVER}, true},
    /* Some of them were never heard, as in a partition that was there from the start. */
    {{"10.0.0.13", "10.0.0.12"}, {NEVER, RECENTLY}, true},
    {{"10.0.0.13", "10.0.0.12"}, {NEVER, LONG_AGO}, true},
    {{"fd00::13", "fd00::12"}, {NEVER, RECENTLY}, true},
    {{"10.0.0.13", "10.0.0.14", "10.0.0.12", "10.0.0.11"}, {NEVER, NEVER, RECENTLY, NEVER}, true},
    {{"10.0.0.13", "fd00::13", "10.0.0.12", "fd00::12"}, {NEVER, NEVER, RECENTLY, RECENTLY}, true},
    /* None of them uses IPv6. */
    {{"fd00::13", "fd00::12", "10.0.0.13", "10.0.0.12"}, {NEVER, NEVER, RECENTLY, RECENTLY}, false},
};

static bool is_missed(const char *text)
{
    struct glbp_addr addr = net_addr(text, 3222);
    return glbp_unicast_is_missed(&unicast, glbp_unicast_find(&unicast, &addr), RECENTLY);
}

static void hear(const char *text, uint64_t now_ms)
{
    struct glbp_addr addr = net_addr(text, 3222);
    ck_assert(glbp_unicast_heard(&unicast, &addr, false, now_ms));
}

START_TEST(a_silent_address_of_a_name_is_missed_unless_the_other_ip_version_answers)
{
    static const char *const hosts[] = {"a.internal", "10.0.0.99"};
    size_t n = 0;
    while (names[_i].addrs[n] != NULL)
        n++;
    configure(2, hosts);
    resolved("a.internal", n, names[_i].addrs);
    hear("10.0.0.99", RECENTLY); /* another peer answers for nobody */
    for (size_t i = 0; i < n; i++)
        if (names[_i].heard_ms[i] != NEVER)
            hear(names[_i].addrs[i], names[_i].heard_ms[i]);
    ck_assert_int_eq(is_missed(names[_i].addrs[0]), names[_i].missed);
}
END_TEST

START_TEST(a_listed_address_is_missed_despite_its_name_and_a_mere_member_is_not)
{
    static const char *const hosts[] = {"a.internal", "10.0.0.12"};
    static const char *const answer[] = {"10.0.0.12", "fd00::12"};
    static const char *const members[] = {"10.0.0.14"};
    configure(2, hosts);
    resolved("a.internal", 2, answer);
    learn(1, members);
    hear("fd00::12", RECENTLY);
    ck_assert(is_missed("10.0.0.12"));
    ck_assert(!is_missed("10.0.0.14"));
}
END_TEST

/* ---- The same over real sockets. ---- */

static void open_loop(void)
{
    fixture_open();
}

static void close_loop(void)
{
    for (size_t i = 0; i < NODES_MAX; i++)
        node_stop(&nodes[i]);
    fixture_close();
}

static void start_three(void)
{
    node_init(&nodes[0], "127.0.0.1");
    node_init(&nodes[1], "127.0.0.2");
    node_init(&nodes[2], "127.0.0.3");
    node_peer(&nodes[0], "two.test");
    for (size_t i = 0; i < 3; i++)
        node_start(&nodes[i]);
    fixture_until(5000, nodes[0].links == 1 && nodes[1].links == 1 && nodes[2].links == 1);
}

START_TEST(named_peers_get_datagrams_once_resolved)
{
    struct glbp_addr answer[] = {net_addr("127.0.0.2", 0), net_addr("127.0.0.1", 0)};
    struct glbp_addr member = net_addr("127.0.0.3", net_port());
    start_three();
    node_send(&nodes[0], "nobody");
    glbp_net_resolved(nodes[0].net, "two.test", answer, 2);
    node_send(&nodes[0], "one");
    fixture_until(5000, node_heard(&nodes[1], "one"));
    glbp_net_learn(nodes[0].net, &member, 1);
    node_send(&nodes[0], "two");
    fixture_until(5000, node_heard(&nodes[1], "two") && node_heard(&nodes[2], "two"));
    ck_assert_uint_eq(nodes[0].heard, 0); /* its own resolved address is left out */
    ck_assert_uint_eq(nodes[2].heard, 1);
    ck_assert(glbp_net_known_source(nodes[0].net, &answer[0]));
    ck_assert(!glbp_net_known_source(nodes[0].net, &member)); /* proto/ recognises members */
}
END_TEST

START_TEST(having_no_peers_is_logged_once_and_enables_no_multicast)
{
    unsigned lines;
    node_init(&nodes[0], "127.0.0.1");
    if (_i == 1)
        node_peer(&nodes[0], "no.test");
    if (_i == 2)
        node_peer(&nodes[0], "127.0.0.1");
    node_init(&nodes[1], "127.0.0.2");
    node_multicast(&nodes[1], "239.255.32.22", "lo");
    node_start(&nodes[0]);
    node_start(&nodes[1]);
    fixture_until(5000, fixture_logged_n() > 0);
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "NOSOCKET no peers"));
    lines = fixture_logged_n();
    node_send(&nodes[0], "hello");
    fixture_run(500);
    ck_assert_uint_eq(fixture_logged_n(), lines);
    ck_assert_uint_eq(nodes[0].heard + nodes[1].heard, 0);
    ck_assert_int_eq(nodes[0].link, GLBP_LINK_UP); /* alone, not cut off */
}
END_TEST

START_TEST(a_reload_changes_peers_and_multicast)
{
    static struct glbp_config after; /* used until the loop is closed */
    start_three();
    glbp_net_reload(nodes[0].net, &nodes[0].config);
    fixture_run(150);
    struct glbp_net_counters counters;
    glbp_net_counters(nodes[0].net, &counters);
    ck_assert_uint_eq(counters.reopened, 0); /* nothing changed */
    ck_assert_uint_eq(nodes[0].links, 1);

    after = nodes[0].config;
    nodes[0].peers[0].host = (char *)(uintptr_t)"127.0.0.3";
    after.transport.multicast = true;
    after.transport.multicast_group = net_addr("239.255.32.22", net_port());
    glbp_net_reload(nodes[0].net, &after);
    fixture_run(150);
    node_send(&nodes[0], "hello");
    fixture_until(5000, node_heard(&nodes[2], "hello") && node_heard(&nodes[0], "hello"));
    ck_assert_uint_eq(nodes[1].heard, 0);
    ck_assert_uint_eq(nodes[0].links, 1); /* the link was up all the time */
}
END_TEST

Suite *net_unicast_suite(void)
{
    Suite *suite = suite_create("net unicast");
    TCase *pure = tcase_create("set");
    TCase *net = tcase_create("net");
    tcase_add_checked_fixture(pure, prepare, clean);
    tcase_add_test(pure, the_set_has_each_peer_and_member_once_but_not_this_agent);
    tcase_add_test(pure, without_peers_a_member_that_multicast_does_not_reach_gets_unicasts);
    tcase_add_test(pure, a_member_gets_every_datagram_by_unicast_until_its_multicasts_return);
    tcase_add_loop_test(pure, an_unauthenticated_address_gets_nothing_until_it_sends, 0, 2);
    tcase_add_test(pure, a_lookup_result_replaces_the_previous_one);
    tcase_add_test(pure, a_reload_keeps_the_addresses_of_remaining_names);
    tcase_add_test(pure, zones_become_scopes);
    tcase_add_test(pure, learning_the_same_addresses_reports_no_change);
    tcase_add_test(pure, each_destination_is_found_by_address_port_and_link);
    tcase_add_loop_test(pure,
                        a_silent_address_of_a_name_is_missed_unless_the_other_ip_version_answers, 0,
                        sizeof(names) / sizeof(names[0]));
    tcase_add_test(pure, a_listed_address_is_missed_despite_its_name_and_a_mere_member_is_not);
    suite_add_tcase(suite, pure);
    tcase_add_checked_fixture(net, open_loop, close_loop);
    tcase_set_timeout(net, 30);
    tcase_add_test(net, named_peers_get_datagrams_once_resolved);
    tcase_add_loop_test(net, having_no_peers_is_logged_once_and_enables_no_multicast, 0, 3);
    tcase_add_test(net, a_reload_changes_peers_and_multicast);
    suite_add_tcase(suite, net);

    TCase *sandbox = tcase_create("without IP_MULTICAST_ALL");
    tcase_add_checked_fixture(sandbox, use_old_kernel, NULL);
    tcase_add_checked_fixture(sandbox, open_loop, close_loop);
    tcase_set_timeout(sandbox, 30);
    tcase_add_test(sandbox, named_peers_get_datagrams_once_resolved);
    suite_add_tcase(suite, sandbox);
    return suite;
}
