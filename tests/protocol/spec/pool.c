/* The pool: slots, weights and removal of entries (rules G1, G2, G6 to G8, G11, G13, G18). */
#include <string.h>

#include "fixture.h"

START_TEST(g1_a_new_member_gets_the_lowest_free_slot)
{
    lead_with(&b);
    ck_assert_uint_eq(slot_of("b"), 1);
    ck_assert_uint_eq(slot_of("m"), 2);
    join(&c);
    join(&a);
    ck_assert_uint_eq(slot_of("c"), 3);
    ck_assert_uint_eq(slot_of("a"), 4);
    ck_assert_str_eq(gateway("a")->url, a.msg.report.url);
    b.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)send_goodbye(&b);
    ck_assert_uint_eq(slot_of("b"), 0);
    ck_assert_uint_eq(slot_of("m"), 2);
    ck_assert_uint_eq(slot_of("a"), 4);
    struct peer d = peer_of("d", 4);
    join(&d);
    ck_assert_uint_eq(slot_of("d"), 1);
}
END_TEST

START_TEST(g1_one_hello_alone_changes_no_table)
{
    lead_with(&b);
    uint64_t version = current_table()->stamp.version;
    struct peer unknown = peer_of("z", 2); /* has the same URL as b */
    (void)send_hello(&unknown);
    ck_assert_uint_eq(current_table()->stamp.version, version);
    wait_with(3 * HOLD, &b);
    ck_assert_uint_eq(current_table()->stamp.version, version);
}
END_TEST

START_TEST(g1_the_second_hello_of_a_new_process_counts)
{
    a.msg.seq = fixture.hello.seq; /* the seq of a real process's first hello */
    lead_with(&b);
    join(&a);
    ck_assert_uint_ne(slot_of("a"), 0);
}
END_TEST

START_TEST(g1_slots_survive_a_change_of_leader)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 9, 3, 3);
    table.gateways[0].slot = 4;
    table.gateways[1].slot = 7;
    send_table(&a, &table);
    (void)send_goodbye(&a);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_eq(slot_of("n0"), 4);
    ck_assert_uint_eq(slot_of("n1"), 7);
    ck_assert_uint_eq(slot_of("n2"), 3);
    ck_assert_uint_eq(slot_of("m"), 1);
}
END_TEST

START_TEST(g2_a_gateway_gets_its_weight_only_while_healthy)
{
    b.msg.report.weight = 70;
    lead_with(&b);
    ck_assert_uint_eq(weight_of("b"), 70);
    b.msg.report.flags &= ~GLBP_FLAG_HEALTHY;
    (void)send_hello(&b);
    ck_assert_uint_eq(weight_of("b"), 0);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DOWN);
    ck_assert_str_eq(gateway("b")->url, b.msg.report.url);
    b.msg.report.flags |= GLBP_FLAG_HEALTHY;
    (void)send_hello(&b);
    ck_assert_uint_eq(weight_of("b"), 70);
}
END_TEST

START_TEST(g6_a_new_member_with_a_departed_members_url_inherits_its_slot)
{
    lead_with(&a, &b);
    ck_assert_uint_eq(slot_of("a"), 1);
    (void)send_goodbye(&a);
    struct peer next = peer_of("z", 1);
    next.msg.report.flags = GLBP_FLAG_UNCHECKED;
    next.msg.report.weight = 0;
    join(&next);
    ck_assert_uint_eq(slot_of("z"), 1);
    ck_assert_uint_eq(slot_of("a"), 0);
    ck_assert_int_eq(state_of("z"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("z"), 100);
}
END_TEST

START_TEST(g6_two_live_members_with_one_url_cause_a_warning)
{
    (void)strcpy(b.msg.report.url, fixture.config.url);
    (void)send_hello(&b);
    (void)send_hello(&b);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_CONFIG_DIFFERS], 1);
    ck_assert_int_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].reason, GLBP_WHY_URL);
    ck_assert_str_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].node, "b");
}
END_TEST

START_TEST(g7_an_agentless_entry_expires_while_most_gateways_have_agents)
{
    fixture.config.timeout_ms = 5000;
    restart();
    lead_with(&a, &b);
    (void)send_goodbye(&b);
    if (_i == 1) /* leaves one gateway in rotation with an agent, and one without */
        a.msg.report.flags = 0;
    wait_with(4999, &a);
    ck_assert_uint_ne(slot_of("b"), 0);
    wait_with(2, &a);
    ck_assert_int_eq(slot_of("b") != 0, _i == 1);
}
END_TEST

START_TEST(g7_a_new_leader_restarts_the_timeout)
{
    fixture.config.timeout_ms = 5000;
    restart();
    stand_by(&a);
    join(&b);
    struct glbp_table table = table_of("a", WALL + 1, 3, 3);
    (void)strcpy(table.gateways[0].node, "a");
    (void)strcpy(table.gateways[1].node, "b"); /* only peer a hears b */
    (void)strcpy(table.gateways[2].node, "m");
    send_table(&a, &table);
    join(&c);
    wait_with(6000, &a, &c);
    a.msg.report.flags = 0; /* so that b is the only agentless gateway in rotation */
    (void)send_hello(&a);
    (void)send_goodbye(&a);
    wait_with(4999, &c);
    ck_assert_uint_ne(slot_of("b"), 0);
    wait_with(HOLD, &c);
    ck_assert_uint_eq(slot_of("b"), 0);
}
END_TEST

START_TEST(g7_a_draining_entry_stays_while_no_other_is_in_rotation)
{
    fixture.config.timeout_ms = 5000;
    restart();
    lead_with(&b);
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    (void)send_hello(&b);
    set_health(100, 0);
    (void)send_goodbye(&b);
    wait_ms(6000);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(g7_a_leaving_gateway_is_removed_unless_it_is_the_last)
{
    lead_with(&b);
    if (_i == 1)
        set_health(100, 0); /* m's gateway is unhealthy */
    b.msg.report.flags |= GLBP_FLAG_LEAVES;
    (void)send_goodbye(&b);
    ck_assert_uint_eq(slot_of("b") != 0, _i == 1);
    set_health(0, 0);
    ck_assert_uint_eq(slot_of("b"), 0);
}
END_TEST

static int forget_node(const char *node)
{
    struct glbp_input in = {.kind = GLBP_IN_COMMAND, .now = fixture.now};
    in.as.command.command = GLBP_CMD_FORGET;
    in.as.command.node = node;
    return glbp_group_step(fixture.group, &in, &fixture.out);
}

START_TEST(g7_the_leader_forgets_a_node_on_command)
{
    lead_with(&b, &c);
    ck_assert_int_eq(forget_node("b"), GLBP_E_REFUSED); /* its agent is alive */
    wait_with(2 * HOLD, &c);
    ck_assert_uint_ne(slot_of("b"), 0);
    ck_assert_int_eq(forget_node("b"), 0);
    ck_assert_uint_eq(slot_of("b"), 0);
    wait_with(HOLD, &b, &c); /* b returns */
    ck_assert_uint_ne(slot_of("b"), 0);
    wait_with(2 * HOLD, &c); /* lost again; the earlier command no longer applies */
    ck_assert_uint_ne(slot_of("b"), 0);
}
END_TEST

START_TEST(g7_a_full_group_drops_the_member_lost_first)
{
    struct peer peers[7];
    for (uint8_t i = 0; i < 7; i++)
        peers[i] = peer_of((char[]){(char)('n' + i), '\0'}, i + 1);
    lead_with(&peers[0], &peers[1], &peers[2], &peers[3], &peers[4], &peers[5], &peers[6]);
    wait_with(HELLO, &peers[0], &peers[1], &peers[2], &peers[4], &peers[5], &peers[6]);
    wait_with(HOLD, &peers[0], &peers[4], &peers[5], &peers[6]); /* q, then o and p are lost */
    join(&a);
    ck_assert_uint_ne(slot_of("a"), 0);
    ck_assert_uint_eq(slot_of("q"), 0);
    ck_assert_uint_eq(current_table()->n, 8);
}
END_TEST

START_TEST(g7_a_full_group_drops_unlisted_members_first)
{
    struct peer peers[7];
    for (uint8_t i = 0; i < 7; i++)
        peers[i] = peer_of((char[]){(char)('n' + i), '\0'}, i + 1);
    lead_with(&peers[0], &peers[1], &peers[2], &peers[3], &peers[4], &peers[5], &peers[6]);
    wait_with(HELLO, &peers[0], &peers[1], &peers[2], &peers[4], &peers[5], &peers[6]);
    wait_with(HOLD, &peers[0], &peers[1], &peers[4], &peers[5], &peers[6]); /* q, then p is lost */
    ck_assert_int_eq(forget_node("p"), 0);
    join(&a);
    ck_assert_uint_ne(slot_of("a"), 0);
    ck_assert_int_eq(state_of("q"), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g8_a_draining_gateway_gets_traffic_only_as_a_last_resort)
{
    lead_with(&b);
    b.msg.report.flags |= GLBP_FLAG_DRAINING;
    (void)send_hello(&b);
    ck_assert_int_eq(state_of("b"), GLBP_GATEWAY_DRAINING);
    ck_assert_uint_eq(weight_of("b"), 0);
    set_health(100, 0);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(g11_a_table_is_marked_minority_while_most_agents_are_lost)
{
    lead_with(&a, &b, &c);
    wait_with(HOLD, &a);
    ck_assert(current_table()->head.flags & GLBP_HEAD_MAJORITY); /* two of four are lost */
    wait_ms(HOLD);
    ck_assert(!(current_table()->head.flags & GLBP_HEAD_MAJORITY));
    (void)send_hello(&c);
    ck_assert(current_table()->head.flags & GLBP_HEAD_MAJORITY);
}
END_TEST

START_TEST(g11_agents_that_shut_down_do_not_count)
{
    struct peer d = peer_of("d", 4), e = peer_of("e", 5);
    lead_with(&a, &b, &c, &d, &e);
    wait_with(HOLD, &a, &b, &c, &d, &e); /* a new leader waits for one hold */
    (void)send_goodbye(&a);
    (void)send_goodbye(&b);
    (void)send_goodbye(&c);
    ck_assert(current_table()->head.flags & GLBP_HEAD_MAJORITY);
    wait_ms(HOLD); /* two of three are lost */
    ck_assert(!(current_table()->head.flags & GLBP_HEAD_MAJORITY));
}
END_TEST

START_TEST(g13_a_url_that_is_not_allowed_enters_no_table)
{
    fixture.config.url_allow_n = 1;
    (void)strcpy(fixture.config.url_allow[0].pattern, "http://10.0.0.*:3000");
    restart();
    (void)strcpy(b.msg.report.url, _i == 0 ? "http://evil.example:3000" : "javascript:alert(1)");
    lead_with(&a, &b);
    ck_assert(is_alive("b"));
    ck_assert_uint_eq(slot_of("b"), 0);
    ck_assert_uint_ne(slot_of("a"), 0);
    ck_assert_int_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].reason, GLBP_WHY_URL_FORBIDDEN);
    (void)strcpy(a.msg.report.url, b.msg.report.url);
    (void)send_hello(&a);
    ck_assert_uint_eq(slot_of("a"), 0);
}
END_TEST

START_TEST(g13_a_url_that_is_not_allowed_is_not_probed)
{
    fixture.config.url_allow_n = 1;
    (void)strcpy(fixture.config.url_allow[0].pattern, "http://10.0.0.*:3000");
    restart();
    (void)strcpy(b.msg.report.url, "http://evil.example:3000");
    wait_with(60000, &b);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_eq(fixture.probes, 0);
}
END_TEST

START_TEST(g11_agents_that_shut_down_do_not_count_for_the_next_leader)
{
    stand_by(&a);
    struct glbp_table table = table_of("a", WALL + 9, 3, 4);
    for (size_t i = 0; i < 4; i++)
        table.gateways[i].agent = GLBP_AGENT_LEFT;
    send_table(&a, &table);
    (void)send_goodbye(&a);
    wait_ms(2 * HOLD);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert(current_table()->head.flags & GLBP_HEAD_MAJORITY);
}
END_TEST

START_TEST(g18_a_result_for_another_url_is_not_inherited)
{
    stand_by(&a);
    send_hello(&b);
    wait_with(HOLD, &a, &b);
    struct glbp_table table = table_of("a", WALL + 1, 2, 1);
    strcpy(table.gateways[0].node, "b");
    strcpy(table.gateways[0].url, _i == 0 ? b.msg.report.url : "https://former.example.com");
    table.gateways[0].reach = GLBP_REACH_RESPONDED;
    send_table(&a, &table);
    send_goodbye(&a);
    wait_with(1, &b);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_eq(gateway("b")->reach, _i == 0 ? GLBP_REACH_RESPONDED : 0);
}
END_TEST

/* Ends b's membership by a cut or by a restart with a goodbye, and lets it return. */
static void leave_and_return(bool restarts)
{
    if (restarts) {
        (void)send_goodbye(&b);
        b.msg.incarnation++;
    } else {
        wait_ms(2 * HOLD);
    }
    ck_assert(!is_alive("b"));
    reset_counters();
    wait_with(HOLD, &b);
}

static void assert_one_warning_about(const char *node, enum glbp_reason reason)
{
    ck_assert_uint_eq(fixture.seen[GLBP_EV_CONFIG_DIFFERS], 1);
    ck_assert_int_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].reason, reason);
    ck_assert_str_eq(fixture.last[GLBP_EV_CONFIG_DIFFERS].node, node);
}

static void allow_only_the_subnet(void)
{
    fixture.config.url_allow_n = 1;
    (void)strcpy(fixture.config.url_allow[0].pattern, "http://10.0.0.*:3000");
    restart();
}

START_TEST(g6_the_warning_about_one_url_returns_with_the_member)
{
    (void)strcpy(b.msg.report.url, fixture.config.url);
    lead_with(&b);
    leave_and_return(_i == 1);
    assert_one_warning_about("b", GLBP_WHY_URL);
}
END_TEST

START_TEST(l4_the_warning_about_timers_returns_with_the_member)
{
    b.msg.report.hold_ms = HOLD + HELLO;
    lead_with(&b);
    leave_and_return(_i == 1);
    assert_one_warning_about("b", GLBP_WHY_TIMERS);
}
END_TEST

START_TEST(g13_the_warning_returns_with_the_member)
{
    allow_only_the_subnet();
    (void)strcpy(b.msg.report.url, "http://evil.example:3000");
    wait_with(HOLD, &b);
    assert_one_warning_about("b", GLBP_WHY_URL_FORBIDDEN);
    leave_and_return(_i == 1);
    assert_one_warning_about("b", GLBP_WHY_URL_FORBIDDEN);
    ck_assert_uint_eq(slot_of("b"), 0);

    ck_assert_int_eq(reconfigure(), 0);
    assert_one_warning_about("b", GLBP_WHY_URL_FORBIDDEN);
}
END_TEST

START_TEST(g13_a_member_that_returns_corrected_causes_no_warning)
{
    allow_only_the_subnet();
    (void)strcpy(b.msg.report.url, "http://evil.example:3000");
    lead_with(&b);
    (void)strcpy(b.msg.report.url, "http://10.0.0.2:3000");
    leave_and_return(true);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_CONFIG_DIFFERS], 0);
    ck_assert_uint_ne(slot_of("b"), 0);
}
END_TEST

START_TEST(g13_a_member_from_the_state_file_causes_a_warning_once_it_is_heard)
{
    struct glbp_table stored = table_of("m", WALL, 1, 1);
    struct peer n0 = peer_of("n0", 40);
    (void)strcpy(n0.msg.report.url, stored.gateways[0].url);
    fixture.identity.table = &stored;
    allow_only_the_subnet();
    wait_with(HOLD, &n0);
    assert_one_warning_about("n0", GLBP_WHY_URL_FORBIDDEN);
}
END_TEST

START_TEST(r5_the_warning_about_max_members_returns_with_its_cause)
{
    fixture.config.max_members = 4;
    restart();
    stand_by(&b);
    struct glbp_table table = table_of("b", WALL + 100 * HOLD, 2, 5);
    send_table(&b, &table);
    join(&a);
    send_table(&b, &table);
    assert_one_warning_about("b", GLBP_WHY_MAX_MEMBERS);

    if (_i == 0) {
        leave_and_return(false);
    } else {
        table = table_of("b", table.stamp.term, 3, 1);
        send_table(&b, &table);
        ck_assert_uint_eq(current_table()->n, 1);
        reset_counters();
    }
    table = table_of("b", table.stamp.term, 4, 5);
    send_table(&b, &table);
    assert_one_warning_about("b", GLBP_WHY_MAX_MEMBERS);
}
END_TEST

TCase *pool_case(void)
{
    TCase *tcase = spec_case("pool");
    tcase_add_test(tcase, g1_a_new_member_gets_the_lowest_free_slot);
    tcase_add_test(tcase, g1_one_hello_alone_changes_no_table);
    tcase_add_test(tcase, g1_the_second_hello_of_a_new_process_counts);
    tcase_add_test(tcase, g1_slots_survive_a_change_of_leader);
    tcase_add_test(tcase, g2_a_gateway_gets_its_weight_only_while_healthy);
    tcase_add_test(tcase, g6_a_new_member_with_a_departed_members_url_inherits_its_slot);
    tcase_add_test(tcase, g6_two_live_members_with_one_url_cause_a_warning);
    tcase_add_loop_test(tcase, g7_an_agentless_entry_expires_while_most_gateways_have_agents, 0, 2);
    tcase_add_test(tcase, g7_a_new_leader_restarts_the_timeout);
    tcase_add_test(tcase, g7_a_draining_entry_stays_while_no_other_is_in_rotation);
    tcase_add_loop_test(tcase, g7_a_leaving_gateway_is_removed_unless_it_is_the_last, 0, 2);
    tcase_add_test(tcase, g7_the_leader_forgets_a_node_on_command);
    tcase_add_test(tcase, g7_a_full_group_drops_the_member_lost_first);
    tcase_add_test(tcase, g7_a_full_group_drops_unlisted_members_first);
    tcase_add_test(tcase, g8_a_draining_gateway_gets_traffic_only_as_a_last_resort);
    tcase_add_test(tcase, g11_a_table_is_marked_minority_while_most_agents_are_lost);
    tcase_add_test(tcase, g11_agents_that_shut_down_do_not_count);
    tcase_add_loop_test(tcase, g13_a_url_that_is_not_allowed_enters_no_table, 0, 2);
    tcase_add_test(tcase, g13_a_url_that_is_not_allowed_is_not_probed);
    tcase_add_test(tcase, g11_agents_that_shut_down_do_not_count_for_the_next_leader);
    tcase_add_loop_test(tcase, g18_a_result_for_another_url_is_not_inherited, 0, 2);
    tcase_add_loop_test(tcase, g6_the_warning_about_one_url_returns_with_the_member, 0, 2);
    tcase_add_loop_test(tcase, l4_the_warning_about_timers_returns_with_the_member, 0, 2);
    tcase_add_loop_test(tcase, g13_the_warning_returns_with_the_member, 0, 2);
    tcase_add_test(tcase, g13_a_member_that_returns_corrected_causes_no_warning);
    tcase_add_test(tcase, g13_a_member_from_the_state_file_causes_a_warning_once_it_is_heard);
    tcase_add_loop_test(tcase, r5_the_warning_about_max_members_returns_with_its_cause, 0, 2);
    return tcase;
}
