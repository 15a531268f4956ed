/* Mistakes in the setup: what this host reports, and what it announces to the others. */
#include <stdio.h>
#include <string.h>

#include "tests/unit/diagnose/fixture.h"

START_TEST(a_member_that_announces_no_forwarder_is_named_while_it_is_alive)
{
    ck_assert_str_eq(diagnose(), "");
    world.members[1].report.flags |= GLBP_FLAG_NO_FORWARDER;
    ASSERT_HAS(diagnose(), "bff-3 runs no forwarder");
    ASSERT_HAS(diagnose(), "&& systemctl restart glbpd-forward there");
    ck_assert_uint_eq(glbp_conditions_flags(&world.active, "web"), 0);
    lose_agent(1, GLBP_GATEWAY_SUSPECT);
    ck_assert_ptr_null(strstr(diagnose(), "forwarder"));
}
END_TEST

static const struct {
    enum glbp_condition_code code;
    struct glbp_finding finding;
    uint32_t flags;
} announcements[] = {
    {GLBP_COND_NO_FORWARDER, {.group = "web"}, GLBP_FLAG_NO_FORWARDER},
    {GLBP_COND_NO_FORWARDER, {.group = "admin"}, 0},
    {GLBP_COND_LISTENER, {.group = NULL}, GLBP_FLAG_WARNS},
    {GLBP_COND_CHECK_GETS_PAGE, {.group = "web"}, GLBP_FLAG_WARNS},
    {GLBP_COND_PEER_UNRESOLVED, {.group = NULL}, GLBP_FLAG_WARNS},
    {GLBP_COND_PEER_NEVER_HEARD, {.secondary = true}, 0},
    {GLBP_COND_URL_FAILS, {.group = "web"}, 0},
    {GLBP_COND_DRAINED, {.group = "web"}, 0},
};

START_TEST(only_problems_that_others_cannot_see_are_announced)
{
    glbp_conditions_add(&world.active, announcements[_i].code, announcements[_i].finding);
    ck_assert_uint_eq(glbp_conditions_flags(&world.active, "web"), announcements[_i].flags);
}
END_TEST

static const struct {
    char *target;
    uint32_t status; /* 0: the connection is refused */
    bool other_passes;
    const char *remedy;
} refusals[] = {
    {"http://127.0.0.1:8008/health", 0, true, "nothing listens on port 8008, which nginx opens"},
    {"http://127.0.0.1:8008/health", 0, false, "and reload or start nginx"},
    {"http://127.0.0.1:8008/health", 502, true, "): start the gateway; if it runs"},
    {"http://10.0.0.1:8008/health", 0, false, "): start the gateway, and any server in front"},
    {"https://127.0.0.1/health", 0, true, "nothing listens on port 443 of that address"},
    {"https://127.0.0.1/health", 0, false, "): start the gateway, and any server in front"},
};

START_TEST(a_refused_check_names_its_port_unless_everything_has_stopped)
{
    struct glbp_check_config configs[] = {
        {.name = "health", .kind = GLBP_CHECK_HTTP, .target = refusals[_i].target},
        {.name = "port", .kind = GLBP_CHECK_TCP, .target = "tcp://127.0.0.1:80"}};
    struct glbp_check_view checks[] = {world.check, world.check};
    checks[0].up = checks[0].passed = false;
    checks[0].status = refusals[_i].status;
    checks[0].fault = refusals[_i].status == 0 ? GLBP_FAULT_REFUSED : GLBP_FAULT_OTHER;
    checks[1].passed = refusals[_i].other_passes;
    world.section.checks = configs;
    world.group.checks = checks;
    world.section.checks_n = world.group.checks_n = 2;
    ASSERT_HAS(diagnose(), refusals[_i].remedy);
}
END_TEST

START_TEST(an_agent_that_has_shut_down_may_have_restarted_behind_a_firewall)
{
    world.members[1].alive = false;
    world.members[1].resigned = true;
    world.gateways[2].agent = GLBP_AGENT_LEFT;
    world.gateways[2].state = _i == 0 ? GLBP_GATEWAY_SUSPECT : GLBP_GATEWAY_DOWN;
    ASSERT_HAS(diagnose(), "; if the agent runs again, open UDP port 3222 between the hosts");
}
END_TEST

START_TEST(a_peer_that_may_still_be_starting_is_a_finding_but_no_warning)
{
    world.facts.silent_n = 1;
    world.facts.silent[0] =
        (struct glbp_missing_peer){.addr = world.members[0].report.addr, .awaited = true};
    ck_assert_str_eq(diagnose(), "");
    world.facts.silent[0].addr.ip[15] = 9;
    ASSERT_HAS(diagnose(), "peer 10.0.0.9 port 3222 has not responded yet");
    ck_assert_uint_eq(world.active.warnings_n, 0);
}
END_TEST

START_TEST(a_silent_peer_with_another_port_may_have_the_wrong_one)
{
    world.facts.silent_n = 1;
    world.facts.silent[0] =
        (struct glbp_missing_peer){.addr = world.members[0].report.addr, .awaited = _i == 0};
    world.facts.silent[0].addr.port = 8080;
    ASSERT_HAS(diagnose(), "correct the port in transport.peers: it must be that agent's UDP port, "
                           "and this agent's is 3222; if the port is right");
    ASSERT_HAS(diagnose(), "run glbpd there");

    world.config.transport.listen.port = 8080;
    ASSERT_HAS(diagnose(), "run glbpd there");
    ck_assert_ptr_null(strstr(diagnose(), "correct the port"));
}
END_TEST

/* Each variant of the warnings about a missing peer, and both IP versions. */
static const struct {
    const char *ip, *node, *label, *wording;
    uint16_t port;
    uint64_t heard_ms, gone_wall_ms;
} absentees[] = {
    {"10.0.0.9", "", "10.0.0.9 port 3222", "has never responded", .port = 3222},
    {"fd00::9", "", "fd00::9 port 8080", "correct the port", .port = 8080},
    {"10.0.0.9", "", "10.0.0.9 port 3222", "is missing", .port = 3222, .heard_ms = 1},
    {"fd00::9", "bff-9", "fd00::9 port 3222", "bff-9 at", .port = 3222, .heard_ms = 1},
    {"10.0.0.9", "bff-9", "10.0.0.9 port 3222", "last heard", .port = 3222, .heard_ms = 1,
     .gone_wall_ms = 1},
};

START_TEST(the_warning_about_a_missing_peer_has_the_label_of_its_gauge)
{
    struct glbp_addr addr;
    ck_assert(glbp_addr_parse(absentees[_i].ip, strlen(absentees[_i].ip), &addr));
    addr.port = absentees[_i].port;
    pass_ms(2 * HOLD_MS);
    world.facts.silent_n = 1;
    world.facts.silent[0] =
        (struct glbp_missing_peer){.addr = addr, .heard_ms = absentees[_i].heard_ms};
    if (absentees[_i].node[0] != '\0') {
        struct glbp_node_history *former = &world.history.nodes[world.history.n++];
        *former =
            (struct glbp_node_history){.addr = addr, .gone_wall_ms = absentees[_i].gone_wall_ms};
        snprintf(former->node, sizeof(former->node), "%s", absentees[_i].node);
    }
    const char *warning = diagnose();
    ASSERT_HAS(warning, absentees[_i].wording);
    ASSERT_HAS(warning, absentees[_i].label);
    char label[GLBP_PEER_LABEL_SIZE];
    ck_assert_str_eq(glbp_peer_label(&addr, label), absentees[_i].label);
}
END_TEST

static void reject_unproven_for(uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += 250) {
        pass_ms(250);
        glbp_rejections_note(&world.rejections, GLBP_REJECT_UNPROVEN,
                             (struct glbp_rejected_sender){.addr = world.gateways[2].addr,
                                                           .at_ms = world.facts.now.mono_ms});
    }
}

START_TEST(a_sender_that_stays_unproven_does_not_hear_this_host)
{
    reject_unproven_for(4000);
    ck_assert_str_eq(diagnose(), ""); /* it has joined */
    world.members[1].report.addr.ip[15] = 9;
    for (int restarts = 0; restarts < 3; restarts++) {
        pass_ms(3000);
        reject_unproven_for(1000);
        ck_assert_str_eq(diagnose(), "");
    }
    reject_unproven_for(3000);
    ASSERT_HAS(diagnose(), "the agent at 10.0.0.3 cannot join, because it does not hear this host");
    pass_ms(2 * HOLD_MS);
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

START_TEST(slow_hellos_add_up_unless_a_pause_exceeds_the_hold_time)
{
    world.members[1].report.addr.ip[15] = 9; /* no live member has the sender's address */
    world.section.core.hello_ms = 3000;
    world.section.core.hold_ms = 12000;
    struct glbp_rejected_sender sender = {.addr = world.gateways[2].addr, .hold_ms = 12000};
    for (int hellos = 0; hellos < 12; hellos++) {
        ck_assert_str_eq(diagnose(), "");
        pass_ms(hellos < 4 ? 13000 : 3000);
        sender.at_ms = world.facts.now.mono_ms;
        glbp_rejections_note(&world.rejections, GLBP_REJECT_UNPROVEN, sender);
    }
    ASSERT_HAS(diagnose(), "the agent at 10.0.0.3 cannot join");
}
END_TEST

START_TEST(restarts_do_not_add_up_if_each_process_is_accepted)
{
    world.members[1].report.addr.ip[15] = 9; /* no live member has the sender's address */
    for (int restarts = 0; restarts < 8; restarts++) {
        reject_unproven_for(250);
        ck_assert_str_eq(diagnose(), "");
        glbp_rejections_note_accepted(&world.rejections, &world.gateways[2].addr);
        pass_ms(1000);
    }
    reject_unproven_for(3000);
    ck_assert_str_eq(diagnose(), "");
    reject_unproven_for(250);
    ASSERT_HAS(diagnose(), "the agent at 10.0.0.3 cannot join");
}
END_TEST

START_TEST(only_an_accepted_datagram_of_that_sender_ends_its_series)
{
    world.members[1].report.addr.ip[15] = 9;
    struct glbp_addr other_port = world.gateways[2].addr;
    other_port.port++;
    reject_unproven_for(4000);
    glbp_rejections_note_accepted(&world.rejections, &world.gateways[1].addr);
    glbp_rejections_note_accepted(&world.rejections, &other_port);
    ASSERT_HAS(diagnose(), "the agent at 10.0.0.3 cannot join");
    glbp_rejections_note_accepted(&world.rejections, &world.gateways[2].addr);
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

START_TEST(an_accepted_datagram_does_not_hide_other_rejections)
{
    glbp_rejections_note(&world.rejections, GLBP_REJECT_URL,
                         (struct glbp_rejected_sender){.addr = world.gateways[2].addr,
                                                       .at_ms = world.facts.now.mono_ms});
    glbp_rejections_note_accepted(&world.rejections, &world.gateways[2].addr);
    ASSERT_HAS(diagnose(), "url_allow");
}
END_TEST

static bool is_asked_for_key(const char *node)
{
    (void)diagnose();
    for (size_t i = 0; i < world.active.n; i++)
        if (world.active.items[i].code == GLBP_COND_KEY_PENDING &&
            strcmp(world.active.items[i].node, node) == 0)
            return true;
    return false;
}

START_TEST(a_host_that_has_left_the_pool_needs_no_new_key)
{
    world.config.auth.keys[0] = (struct glbp_key){.id = 2, .send_until_ms = UINT64_MAX};
    world.facts.keys.send_id = 1;
    world.facts.has_live_peer = true;
    lose_agent(1, GLBP_GATEWAY_DOWN);
    ck_assert(is_asked_for_key("bff-3"));

    world.table.n = 2;
    ck_assert(is_asked_for_key("bff-2"));
    ck_assert(!is_asked_for_key("bff-3"));
}
END_TEST

#define ROWS(table) (sizeof(table) / sizeof(*(table)))

TCase *setup_tests(void)
{
    TCase *tcase = tcase_create("setup");
    tcase_add_test(tcase, a_member_that_announces_no_forwarder_is_named_while_it_is_alive);
    tcase_add_loop_test(tcase, only_problems_that_others_cannot_see_are_announced, 0,
                        ROWS(announcements));
    tcase_add_loop_test(tcase, a_refused_check_names_its_port_unless_everything_has_stopped, 0,
                        ROWS(refusals));
    tcase_add_loop_test(tcase, an_agent_that_has_shut_down_may_have_restarted_behind_a_firewall, 0,
                        2);
    tcase_add_test(tcase, a_peer_that_may_still_be_starting_is_a_finding_but_no_warning);
    tcase_add_loop_test(tcase, a_silent_peer_with_another_port_may_have_the_wrong_one, 0, 2);
    tcase_add_loop_test(tcase, the_warning_about_a_missing_peer_has_the_label_of_its_gauge, 0,
                        ROWS(absentees));
    tcase_add_test(tcase, a_sender_that_stays_unproven_does_not_hear_this_host);
    tcase_add_test(tcase, slow_hellos_add_up_unless_a_pause_exceeds_the_hold_time);
    tcase_add_test(tcase, restarts_do_not_add_up_if_each_process_is_accepted);
    tcase_add_test(tcase, only_an_accepted_datagram_of_that_sender_ends_its_series);
    tcase_add_test(tcase, an_accepted_datagram_does_not_hide_other_rejections);
    tcase_add_test(tcase, a_host_that_has_left_the_pool_needs_no_new_key);
    return tcase;
}
