/* Addresses and interfaces that change while the agent runs (root only). */
#include <net/if.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/net/local_address.h"
#include "tests/support/skip.h"
#include "tests/unit/net/wire.h"

static bool has_reopened(void)
{
    struct glbp_net_counters counters;
    glbp_net_counters(node->net, &counters);
    return counters.reopened > 0;
}

START_TEST(a_brief_loss_of_the_address_is_not_reported)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_start(NULL, "d0");
    ck_assert(!has_reopened());
    wire_ip("addr del 10.9.0.1/24 dev d0");
    fixture_run(30);
    wire_ip("addr add 10.9.0.1/24 dev d0");
    fixture_until(5000, has_reopened()); /* so it has noticed the loss */
    fixture_run(300);
    ck_assert_uint_eq(node->links, 1);
    wire_hear_self();
}
END_TEST

START_TEST(an_interface_comes_back_under_another_name)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_ip("route add default via 10.9.0.2 dev d0");
    wire_start(NULL, NULL);
    wire_ip("link del d0");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    wire_add("d1");
    wire_ip("addr add 10.9.0.7/24 dev d1");
    wire_up("d1");
    wire_ip("route add default via 10.9.0.2 dev d1");
    fixture_until(5000, wire_is_up_at("10.9.0.7"));
    wire_hear_self();
}
END_TEST

START_TEST(two_links_may_have_one_link_local_address)
{
    wire_add("d1");
    for (int i = 0; i < 2; i++) {
        const char *name = i == 0 ? "d0" : "d1";
        wire_up(name);
        char arguments[64];
        snprintf(arguments, sizeof(arguments), "addr add fe80::77/64 dev %s nodad", name);
        wire_ip(arguments);
    }
    node_init(node, "::");
    node_peer(node, "fe80::78%d1");
    node_start(node);
    fixture_until(5000, wire_is_up_at("fe80::77"));
    ck_assert_uint_eq(node->own.scope, if_nametoindex("d1"));
    wire_ip("link set d0 down");
    fixture_run(300);
    ck_assert_uint_eq(node->links, 1);
}
END_TEST

START_TEST(a_short_lived_ipv6_address_is_not_used)
{
    wire_sysctl("/proc/sys/net/ipv6/conf/d0/use_tempaddr", "2");
    wire_up("d0");
    wire_ip("addr add fd00::1:77/64 dev d0 nodad mngtmpaddr valid_lft 3600 preferred_lft 3600");
    fixture_run(100);
    node_init(node, "::");
    node_peer(node, "fd00::1:78");
    node_start(node);
    fixture_until(5000, node->links == 1);
    ck_assert(wire_is_up_at("fd00::1:77"));
}
END_TEST

static void add_two_networks(void)
{
    wire_ip("addr add 192.168.5.1/24 dev d0");
    wire_up("d0");
    wire_add("d1");
    wire_ip("addr add 10.9.0.1/24 dev d1");
    wire_up("d1");
}

START_TEST(the_address_follows_the_default_route)
{
    add_two_networks();
    wire_start(NULL, NULL);
    ck_assert(wire_is_up_at("192.168.5.1"));
    fixture_run(100);
    wire_ip("route add default via 10.9.0.2");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_hear_self();
    wire_ip("route del default");
    fixture_run(300);
    ck_assert(wire_is_up_at("10.9.0.1"));
    wire_ip("route add default via 192.168.5.2");
    fixture_until(5000, wire_is_up_at("192.168.5.1"));
}
END_TEST

START_TEST(the_subnet_of_a_peer_outranks_the_default_route)
{
    add_two_networks();
    wire_ip("route add default via 192.168.5.2");
    wire_ip("link set d1 down");
    node_init(node, "0.0.0.0");
    node_peer(node, "10.9.0.2");
    node_start(node);
    fixture_until(5000, wire_is_up_at("192.168.5.1"));
    wire_up("d1");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_ip("link set d1 down");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
}
END_TEST

/* The destinations with which chooses() decides. */
static struct glbp_unicast destinations;

static bool chooses(struct glbp_local_address_memory *memory, const char *address)
{
    struct glbp_ifaces ifaces = {.n = 0};
    ck_assert_int_eq(glbp_ifaces_read(&ifaces), 0);
    struct glbp_local_address chosen;
    glbp_local_address_find(memory, &node->config, &ifaces, &destinations, &chosen);
    glbp_ifaces_fini(&ifaces);
    struct glbp_addr expected = net_addr(address, net_port());
    return glbp_addr_eq(&chosen.own, &expected);
}

START_TEST(an_address_stays_until_peers_reach_only_another)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    struct glbp_addr first = net_addr("192.168.5.1", 0);
    struct glbp_addr second = net_addr("10.9.0.1", 0);
    add_two_networks();
    node_init(node, NULL);
    wire_ip("route add default via 192.168.5.2");
    ck_assert(chooses(&memory, "192.168.5.1"));
    glbp_local_address_reached(&memory, &first, 1000);
    wire_ip("route replace default via 10.9.0.2");
    glbp_local_address_reload(&memory);
    glbp_local_address_reached(&memory, &second, 60000);
    glbp_local_address_reached(&memory, &second, 69999);
    ck_assert(chooses(&memory, "192.168.5.1"));
    glbp_local_address_reached(&memory, &second, 70000);
    ck_assert(chooses(&memory, "10.9.0.1"));
}
END_TEST

START_TEST(a_guess_that_peers_reach_yields_to_a_route_outside_a_tunnel)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    struct glbp_addr first = net_addr("192.168.5.1", 0);
    add_two_networks();
    node_init(node, NULL);
    ck_assert(chooses(&memory, "192.168.5.1"));
    glbp_local_address_reached(&memory, &first, 1000);
    wire_ip("link set d1 arp off");
    wire_ip("route add default via 10.9.0.2");
    ck_assert(chooses(&memory, "192.168.5.1"));
    wire_ip("link set d1 arp on");
    ck_assert(chooses(&memory, "10.9.0.1"));
}
END_TEST

START_TEST(the_subnet_of_a_named_peer_outranks_a_tunnel)
{
    add_two_networks();
    wire_ip("link set d1 arp off");
    wire_ip("route add 128.0.0.0/1 dev d1");
    node_init(node, NULL);
    node_peer(node, "bff-2.test");
    node_start(node);
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    struct glbp_addr peer = net_addr("192.168.5.2", 0);
    glbp_net_resolved(node->net, "bff-2.test", &peer, 1);
    fixture_until(5000, wire_is_up_at("192.168.5.1"));
}
END_TEST

/* ---- Guesses, on a host without a default route. ---- */

static void add_container_bridge(void)
{
    wire_ip("link add docker0 type bridge");
    wire_add("veth0");
    wire_ip("link set veth0 up master docker0");
    wire_ip("addr add 172.17.0.1/16 dev docker0");
    wire_up("docker0");
}

static void connect_lan(void)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
}

START_TEST(a_container_bridge_yields_to_a_lan_that_comes_up_after_it)
{
    add_container_bridge();
    wire_start(NULL, NULL);
    ck_assert(wire_is_up_at("172.17.0.1"));
    connect_lan();
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_hear_self();
}
END_TEST

static const struct {
    const char *name;
    bool yields;
} bridges[] = {
    {"docker0", true}, {"br-3fa85f64b717", true}, {"podman1", true},
    {"br0", false},    {"br-100", false},         {"br-datacenter01", false},
};

/* A bond or a VLAN may be created after the bridge, and so have the higher index. */
START_TEST(only_a_container_bridge_yields_to_a_newer_interface)
{
    struct glbp_local_address_memory memory = {.newest = 0}, restarted = memory;
    char rename[64];
    snprintf(rename, sizeof(rename), "link set docker0 name %s", bridges[_i].name);
    add_container_bridge();
    wire_ip("link set docker0 down");
    wire_ip(rename);
    wire_up(bridges[_i].name);
    node_init(node, NULL);
    ck_assert(chooses(&memory, "172.17.0.1"));

    wire_add("bond0");
    wire_ip("addr add 10.9.0.1/24 dev bond0");
    wire_up("bond0");
    const char *expected = bridges[_i].yields ? "10.9.0.1" : "172.17.0.1";
    ck_assert(chooses(&memory, expected));
    ck_assert(chooses(&restarted, expected));
}
END_TEST

static void start_on_a_container_bridge(struct glbp_local_address_memory *memory)
{
    add_container_bridge();
    node_init(node, NULL);
    ck_assert(chooses(memory, "172.17.0.1"));
}

START_TEST(a_container_bridge_that_has_gone_yields_to_the_lan)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    start_on_a_container_bridge(&memory);
    wire_ip(_i == 0 ? "link set docker0 down" : "link del docker0");
    ck_assert(!chooses(&memory, "172.17.0.1"));
    connect_lan();
    ck_assert(chooses(&memory, "10.9.0.1"));
}
END_TEST

START_TEST(a_container_bridge_that_peers_reach_stays)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    start_on_a_container_bridge(&memory);
    glbp_local_address_reached(&memory, &memory.address, 1000);
    connect_lan();
    ck_assert(chooses(&memory, "172.17.0.1"));
}
END_TEST

START_TEST(a_second_guess_is_awaited_only_once_peers_have_reached_it)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    start_on_a_container_bridge(&memory);
    connect_lan();
    ck_assert(chooses(&memory, "10.9.0.1"));
    wire_ip("link set d0 down");
    ck_assert(chooses(&memory, "172.17.0.1"));
    wire_up("d0");
    ck_assert(chooses(&memory, "10.9.0.1"));

    glbp_local_address_reached(&memory, &memory.address, 1000);
    wire_ip("link set d0 down");
    ck_assert(!chooses(&memory, "172.17.0.1"));
}
END_TEST

/* The bridge's address has the better grade, so a new guess would choose it. */
START_TEST(a_lan_does_not_yield_to_a_container_bridge)
{
    struct glbp_local_address_memory memory = {.newest = 0}, restarted = memory;
    wire_ip("addr add 10.9.0.1/32 dev d0");
    wire_up("d0");
    node_init(node, NULL);
    ck_assert(chooses(&memory, "10.9.0.1"));
    add_container_bridge();
    ck_assert(chooses(&restarted, "172.17.0.1"));
    ck_assert(chooses(&memory, "10.9.0.1"));
    wire_ip("link set d0 down");
    ck_assert(!chooses(&memory, "172.17.0.1"));
}
END_TEST

static void start_beside_a_spare_card(struct glbp_local_address_memory *memory)
{
    add_two_networks();
    wire_ip("link set d0 down");
    node_init(node, NULL);
    ck_assert(chooses(memory, "10.9.0.1"));
}

static void connect_spare_card(void)
{
    struct glbp_local_address_memory restarted = {.newest = 0};
    wire_up("d0");
    ck_assert(chooses(&restarted, "192.168.5.1"));
}

START_TEST(a_single_host_stays_when_a_spare_card_briefly_gets_a_cable)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    start_beside_a_spare_card(&memory);
    connect_spare_card();
    ck_assert(chooses(&memory, "10.9.0.1"));
    wire_ip("link set d0 down");
    ck_assert(chooses(&memory, "10.9.0.1"));
}
END_TEST

START_TEST(a_guess_yields_to_the_subnet_of_a_member_unless_peers_reach_it)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    static struct glbp_destination member;
    member.addr = net_addr("192.168.5.2", net_port());
    destinations = (struct glbp_unicast){.set_n = 1, .set = &member};
    start_beside_a_spare_card(&memory);
    struct glbp_local_address_memory reached = memory;
    glbp_local_address_reached(&reached, &reached.address, 1000);
    connect_spare_card();
    ck_assert(chooses(&memory, "192.168.5.1"));
    ck_assert(chooses(&reached, "10.9.0.1"));

    destinations.set_n = 0;
    wire_ip("link set d0 down");
    ck_assert(chooses(&memory, "10.9.0.1"));
    connect_spare_card();
    ck_assert(chooses(&memory, "10.9.0.1"));
}
END_TEST

/* ---- Reloads of `advertise`. ---- */

static bool is_usable_after_reload(struct glbp_local_address_memory *memory, const char *advertise)
{
    node->config.transport.advertise_set = true;
    node->config.transport.advertise = net_addr(advertise, 0);
    glbp_local_address_reload(memory);
    return chooses(memory, advertise);
}

START_TEST(a_reload_may_change_advertise_to_an_address_outside_a_nat)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    add_two_networks();
    node_init(node, NULL);
    ck_assert(is_usable_after_reload(&memory, "10.9.0.1"));
    ck_assert(is_usable_after_reload(&memory, "198.51.100.7"));
    wire_ip("addr del 10.9.0.1/24 dev d1");
    ck_assert(is_usable_after_reload(&memory, "10.9.0.1"));
}
END_TEST

START_TEST(a_reload_does_not_take_a_lost_address_for_one_outside_a_nat)
{
    struct glbp_local_address_memory memory = {.newest = 0};
    add_two_networks();
    node_init(node, NULL);
    ck_assert(is_usable_after_reload(&memory, "10.9.0.1"));
    wire_ip("addr del 10.9.0.1/24 dev d1");
    ck_assert(!is_usable_after_reload(&memory, "10.9.0.1"));
}
END_TEST

/* ---- Floating and temporary addresses. ---- */

static const struct {
    const char *own, *prefix, *floating;
} floating[] = {
    {"10.9.0.1", "/24", "addr add 10.9.0.100/32 dev d0"},
    {"10.9.0.1", "/24", "addr add 10.9.0.100/32 dev d0 label d0:vip"},
    {"fd00::1", "/64 nodad", "addr add fd00::100/128 dev d0 nodad"},
    {"fd00::1", "/64 nodad", "addr add fd00::100/64 dev d0 nodad preferred_lft 0"},
};

static void change_own_address(const char *verb, int row)
{
    char arguments[80];
    snprintf(arguments, sizeof(arguments), "addr %s %s%s dev d0", verb, floating[row].own,
             floating[row].prefix);
    wire_ip(arguments);
}

START_TEST(a_floating_address_is_neither_chosen_nor_a_fallback)
{
    bool v6 = floating[_i].own[0] == 'f';
    wire_up("d0");
    wire_ip(floating[_i].floating);
    change_own_address("add", _i);
    wire_ip(v6 ? "-6 route add default dev d0" : "route add default dev d0");
    node_init(node, "::");
    node_peer(node, v6 ? "fd00::101" : "10.8.0.1");
    node_start(node);
    fixture_until(5000, node->links == 1);
    ck_assert(wire_is_up_at(floating[_i].own));
    change_own_address("del", _i);
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    change_own_address("add", _i);
    fixture_until(5000, wire_is_up_at(floating[_i].own));
}
END_TEST

START_TEST(a_temporary_address_is_not_chosen_without_a_route)
{
    wire_sysctl("/proc/sys/net/ipv6/conf/d0/use_tempaddr", "2");
    wire_up("d0");
    wire_ip("addr add fd00::1:77/64 dev d0 nodad mngtmpaddr valid_lft 3600 preferred_lft 3600");
    fixture_run(100);
    node_init(node, "::");
    node_peer(node, "bff-2.test");
    node_start(node);
    fixture_until(5000, node->links == 1);
    ck_assert(wire_is_up_at("fd00::1:77"));
}
END_TEST

Suite *net_address_suite(void)
{
    Suite *suite = suite_create("net address");
    TCase *tcase = tcase_create("address");
    tcase_add_checked_fixture(tcase, wire_open, wire_close);
    tcase_set_timeout(tcase, 60);
    add_namespace_test(tcase, a_brief_loss_of_the_address_is_not_reported);
    add_namespace_test(tcase, an_interface_comes_back_under_another_name);
    add_namespace_test(tcase, two_links_may_have_one_link_local_address);
    add_namespace_test(tcase, a_short_lived_ipv6_address_is_not_used);
    add_namespace_test(tcase, the_address_follows_the_default_route);
    add_namespace_test(tcase, the_subnet_of_a_peer_outranks_the_default_route);
    add_namespace_test(tcase, an_address_stays_until_peers_reach_only_another);
    add_namespace_test(tcase, a_guess_that_peers_reach_yields_to_a_route_outside_a_tunnel);
    add_namespace_test(tcase, the_subnet_of_a_named_peer_outranks_a_tunnel);
    add_namespace_test(tcase, a_container_bridge_yields_to_a_lan_that_comes_up_after_it);
    add_namespace_loop_test(tcase, only_a_container_bridge_yields_to_a_newer_interface, 0,
                            (int)(sizeof(bridges) / sizeof(*bridges)));
    add_namespace_loop_test(tcase, a_container_bridge_that_has_gone_yields_to_the_lan, 0, 2);
    add_namespace_test(tcase, a_container_bridge_that_peers_reach_stays);
    add_namespace_test(tcase, a_second_guess_is_awaited_only_once_peers_have_reached_it);
    add_namespace_test(tcase, a_lan_does_not_yield_to_a_container_bridge);
    add_namespace_test(tcase, a_single_host_stays_when_a_spare_card_briefly_gets_a_cable);
    add_namespace_test(tcase, a_guess_yields_to_the_subnet_of_a_member_unless_peers_reach_it);
    add_namespace_test(tcase, a_reload_may_change_advertise_to_an_address_outside_a_nat);
    add_namespace_test(tcase, a_reload_does_not_take_a_lost_address_for_one_outside_a_nat);
    add_namespace_loop_test(tcase, a_floating_address_is_neither_chosen_nor_a_fallback, 0,
                            (int)(sizeof(floating) / sizeof(*floating)));
    add_namespace_test(tcase, a_temporary_address_is_not_chosen_without_a_route);
    suite_add_tcase(suite, tcase);
    return suite;
}
