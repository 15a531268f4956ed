/* Interfaces that fail and return. Each test has its own network namespace (root only). */
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "tests/support/rounds.h"
#include "tests/support/skip.h"
#include "tests/unit/net/wire.h"

START_TEST(multicast_is_rejoined_after_each_link_flap)
{
    unsigned long reopened = 0;
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_start(NULL, "d0");
    ck_assert(wire_is_up_at("10.9.0.1"));
    struct glbp_net_counters counters;
    for (int i = 0; i < rounds(20); i++) {
        wire_hear_self();
        wire_ip("link set d0 down");
        fixture_until(5000, node->link == GLBP_LINK_DOWN);
        wire_up("d0");
        fixture_until(5000, wire_is_up_at("10.9.0.1"));
        glbp_net_counters(node->net, &counters);
        ck_assert_uint_gt(counters.reopened, reopened);
        reopened = counters.reopened;
    }
    wire_hear_self();
}
END_TEST

START_TEST(multicast_is_rejoined_on_a_recreated_interface)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_start(NULL, "d0");
    for (int i = 0; i < rounds(10); i++) {
        wire_hear_self();
        wire_ip("link del d0"); /* recreated with a new index before the loop runs */
        wire_add("d0");
        wire_ip("addr add 10.9.0.1/24 dev d0");
        wire_up("d0");
        fixture_run(150);
        fixture_until(5000, wire_is_up_at("10.9.0.1"));
    }
    wire_hear_self();
}
END_TEST

START_TEST(multicast_is_rejoined_after_a_brief_outage)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_start(NULL, "d0");
    wire_ip("link set d0 down"); /* the loop does not run until it is up again */
    wire_up("d0");
    fixture_run(150);
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    struct glbp_net_counters counters;
    glbp_net_counters(node->net, &counters);
    ck_assert_uint_eq(counters.reopened, 1);
    ck_assert_uint_eq(node->links, 1); /* the outage is not reported */
    wire_hear_self();
}
END_TEST

START_TEST(the_link_is_down_until_the_interface_has_an_address)
{
    wire_up("d0");
    wire_start(NULL, "d0");
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "interface d0 has no IPv4 address"));
    fixture_run(300);
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    wire_ip("addr add 10.9.0.1/24 dev d0");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_hear_self();
    wire_ip("addr del 10.9.0.1/24 dev d0");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    ck_assert(!node->own_was_loopback);
}
END_TEST

START_TEST(the_agent_waits_for_its_listen_address)
{
    node_init(node, "10.9.0.1");
    node_peer(node, "10.9.0.2");
    wire_up("d0");
    node_start(node);
    fixture_until(5000, node->links == 1);
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    ck_assert_ptr_nonnull(
        strstr(fixture_logged(), "no interface of this host has the address 10.9.0.1"));
    for (int i = 0; i < 5; i++) {
        wire_ip("addr add 10.9.0.1/24 dev d0");
        fixture_until(5000, wire_is_up_at("10.9.0.1"));
        wire_ip("addr flush dev d0");
        fixture_until(5000, node->link == GLBP_LINK_DOWN);
    }
    wire_ip("addr add 10.9.0.1/24 dev d0");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_ip("link set d0 down");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "interface d0 is down"));
}
END_TEST

START_TEST(a_changed_address_is_reported)
{
    unsigned links;
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_start(NULL, "d0");
    wire_ip("addr add 10.9.0.7/24 dev d0");
    fixture_run(250);
    ck_assert(wire_is_up_at("10.9.0.1")); /* the one in use is kept */
    links = node->links;
    wire_sysctl("/proc/sys/net/ipv4/conf/all/promote_secondaries", "1");
    wire_ip("addr del 10.9.0.1/24 dev d0");
    fixture_until(5000, wire_is_up_at("10.9.0.7"));
    ck_assert_uint_gt(node->links, links);
    wire_hear_self();
}
END_TEST

START_TEST(loopback_and_bridges_do_not_replace_a_lost_interface)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    wire_ip("route add default via 10.9.0.2 dev d0");
    wire_add("docker0");
    wire_ip("addr add 172.17.0.1/16 dev docker0");
    wire_up("docker0");
    wire_start(NULL, NULL);
    ck_assert(wire_is_up_at("10.9.0.1"));
    wire_hear_self();
    wire_ip("link set d0 down");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    fixture_run(300);
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    wire_up("d0");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_ip("link del d0");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "this host has no interface d0"));
    ck_assert(!node->own_was_loopback);
}
END_TEST

START_TEST(loopback_is_used_only_until_an_address_appears)
{
    wire_start(NULL, NULL);
    ck_assert(wire_is_up_at("127.0.0.1"));
    wire_hear_self();
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    wire_hear_self();
    wire_ip("link set d0 down");
    fixture_until(5000, node->link == GLBP_LINK_DOWN); /* not back to loopback */
}
END_TEST

START_TEST(only_the_configured_interface_is_heard_and_used)
{
    wire_add("d1");
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_ip("addr add 10.8.0.1/24 dev d1");
    wire_up("d0");
    wire_up("d1");
    wire_ip("route add default dev d1");
    node_init(&nodes[0], "10.9.0.1");
    node_init(&nodes[1], "10.8.0.1");
    node_multicast(&nodes[0], GROUP, "d0");
    node_multicast(&nodes[1], GROUP, "d1");
    node_start(&nodes[0]);
    node_start(&nodes[1]);
    fixture_until(5000, nodes[0].links == 1 && nodes[1].links == 1);
    node_send(&nodes[0], "zero");
    fixture_until(5000, node_heard(&nodes[0], "zero"));
    node_send(&nodes[1], "one");
    fixture_until(5000, node_heard(&nodes[1], "one"));
    fixture_run(50);
    ck_assert_uint_eq(nodes[0].heard, 1);
    ck_assert_uint_eq(nodes[1].heard, 1);
    ck_assert_uint_eq(nodes[0].heard_from.ip[13], 9);
}
END_TEST

START_TEST(the_link_is_cut_off_when_all_sends_fail_for_a_hello)
{
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    node_init(node, "10.9.0.1");
    node_peer(node, "10.8.0.1"); /* no route */
    node_start(node);
    fixture_until(5000, node->link == GLBP_LINK_UP);
    uint64_t begun_ms = fixture_now_ms();
    node_send(node, "hello");
    ck_assert_int_eq(node->link, GLBP_LINK_UP);
    fixture_until(5000, node->link == GLBP_LINK_CUT_OFF);
    ck_assert_uint_ge(fixture_now_ms() - begun_ms, 100);
    struct glbp_net_counters counters;
    glbp_net_counters(node->net, &counters);
    ck_assert_uint_eq(counters.sent, 0);
    ck_assert_uint_ge(counters.send_errors, 1);
    wire_ip("route add 10.8.0.0/24 dev d0");
    node_send(node, "hello");
    fixture_until(5000, node->link == GLBP_LINK_UP);
    ck_assert_uint_eq(node->links, 3);
}
END_TEST

START_TEST(a_port_taken_during_an_outage_is_logged_and_retried)
{
    struct sockaddr_in any = {.sin_family = AF_INET};
    int other = socket(AF_INET, SOCK_DGRAM, 0);
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    node_init(node, "0.0.0.0");
    node_multicast(node, "239.255.32.22", "d0");
    node_start(node);
    fixture_until(5000, node->link == GLBP_LINK_UP);
    any.sin_port = htons(node->own.port);
    wire_ip("link set d0 down");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    ck_assert_int_eq(bind(other, (struct sockaddr *)&any, sizeof(any)), 0);
    wire_up("d0");
    fixture_until(5000,
                  strstr(fixture_logged(), "no socket can be opened: address already in use"));
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    close(other);
    fixture_until(5000, node->link == GLBP_LINK_UP);
}
END_TEST

START_TEST(ipv6_multicast_on_a_named_interface)
{
    wire_up("d0");
    node_init(node, "::");
    node_multicast(node, "ff02::3222", "d0");
    node_start(node);
    fixture_until(5000, node->link == GLBP_LINK_UP);
    ck_assert_uint_eq(node->own.ip[0], 0xfe);
    ck_assert_uint_eq(node->own.ip[1], 0x80);
    wire_hear_self();
    ck_assert_uint_ne(node->heard_from.scope, 0);
    wire_ip("link del d0");
    fixture_until(5000, node->link == GLBP_LINK_DOWN);
    wire_add("d9"); /* so that d0 gets a different index */
    wire_add("d0");
    wire_up("d0");
    fixture_until(5000, node->link == GLBP_LINK_UP);
    wire_hear_self();
}
END_TEST

START_TEST(an_address_behind_nat_needs_any_usable_interface)
{
    node_init(node, NULL);
    node_peer(node, "10.9.0.2");
    node->config.transport.advertise_set = true;
    node->config.transport.advertise = net_addr("198.51.100.7", 0);
    node_start(node);
    fixture_until(5000, node->links == 1);
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN);
    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    fixture_until(5000, wire_is_up_at("198.51.100.7"));
}
END_TEST

static bool reaches(struct node *sender, const struct node *receiver)
{
    node_send(sender, "hello");
    return node_heard(receiver, "hello");
}

START_TEST(the_socket_of_the_other_ip_version_opens_once_its_port_is_free)
{
    struct node *occupant = &nodes[1], *peer = &nodes[2];
    node_init(occupant, "::1");
    node_start(occupant);
    node_init(peer, "::1");
    peer->config.transport.listen.port++;
    node_start(peer);

    wire_ip("addr add 10.9.0.1/24 dev d0");
    wire_up("d0");
    node_init(node, NULL);
    node_peer(node, "::1");
    node->peers[0].port++;
    node_start(node);
    fixture_until(5000, wire_is_up_at("10.9.0.1"));
    node_send(node, "hello");
    fixture_until(5000, node->link == GLBP_LINK_CUT_OFF);

    node_stop(occupant);
    fixture_until(5000, reaches(node, peer));
}
END_TEST

/* ---- Two hosts on a veth pair. ---- */

/* Forks the host at the other end, which sends "other" every 20 ms until it is killed. */
static pid_t other_host(void)
{
    (void)net_port(); /* chosen before the fork, so both use it */
    int ready[2];
    ck_assert_int_eq(pipe(ready), 0);
    pid_t pid = fork();
    ck_assert_int_ge(pid, 0);
    char byte;
    if (pid > 0) {
        ck_assert_int_eq(read(ready[0], &byte, 1), 1);
        close(ready[0]);
        close(ready[1]);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* in case the test fails */
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    ck_assert_int_eq(write(ready[1], "x", 1), 1);
    fixture_open();
    node_init(node, NULL);
    node_multicast(node, GROUP, "v1");
    node_start(node);
    for (;;) {
        fixture_run(20);
        node_send(node, "other");
    }
}

START_TEST(another_host_is_heard_again_after_each_outage)
{
    wire_ip("link add v0 type veth peer name v1");
    wire_ip("addr add 10.7.0.1/24 dev v0");
    wire_ip("link set v0 up");
    pid_t other = other_host();
    char command[64];
    snprintf(command, sizeof(command), "link set v1 netns %d", (int)other);
    wire_ip(command);
    wire_start(NULL, "v0");
    ck_assert_int_eq(node->link, GLBP_LINK_DOWN); /* no carrier */
    snprintf(command, sizeof(command), "nsenter -t %d -n ip addr add 10.7.0.2/24 dev v1",
             (int)other);
    wire_run(command);
    snprintf(command, sizeof(command), "nsenter -t %d -n ip link set v1 up", (int)other);
    for (int i = 0; i < 3; i++) {
        unsigned before;
        wire_run(command);
        fixture_until(5000, wire_is_up_at("10.7.0.1"));
        before = node->heard;
        fixture_until(5000, node->heard > before && node_heard(node, "other"));
        ck_assert_uint_eq(node->heard_from.ip[15], 2);
        wire_ip("link set v0 down");
        fixture_until(5000, node->link == GLBP_LINK_DOWN);
        wire_ip("link set v0 up");
    }
    kill(other, SIGKILL);
    waitpid(other, NULL, 0);
    fixture_until(5000, node->link == GLBP_LINK_DOWN); /* the other end is gone, and v0 with it */
}
END_TEST

Suite *net_link_suite(void)
{
    Suite *suite = suite_create("net link");
    TCase *tcase = tcase_create("link");
    tcase_add_checked_fixture(tcase, wire_open, wire_close);
    tcase_set_timeout(tcase, 300);
    add_namespace_test(tcase, multicast_is_rejoined_after_each_link_flap);
    add_namespace_test(tcase, multicast_is_rejoined_on_a_recreated_interface);
    add_namespace_test(tcase, multicast_is_rejoined_after_a_brief_outage);
    add_namespace_test(tcase, the_link_is_down_until_the_interface_has_an_address);
    add_namespace_test(tcase, the_agent_waits_for_its_listen_address);
    add_namespace_test(tcase, a_changed_address_is_reported);
    add_namespace_test(tcase, loopback_and_bridges_do_not_replace_a_lost_interface);
    add_namespace_test(tcase, loopback_is_used_only_until_an_address_appears);
    add_namespace_test(tcase, only_the_configured_interface_is_heard_and_used);
    add_namespace_test(tcase, the_link_is_cut_off_when_all_sends_fail_for_a_hello);
    add_namespace_test(tcase, a_port_taken_during_an_outage_is_logged_and_retried);
    add_namespace_test(tcase, ipv6_multicast_on_a_named_interface);
    add_namespace_test(tcase, an_address_behind_nat_needs_any_usable_interface);
    add_namespace_test(tcase, the_socket_of_the_other_ip_version_opens_once_its_port_is_free);
    add_namespace_test(tcase, another_host_is_heard_again_after_each_outage);
    suite_add_tcase(suite, tcase);
    return suite;
}
