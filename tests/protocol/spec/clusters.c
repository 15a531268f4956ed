/* Keeping clusters apart: by name (rules T11 and T13), and when an address is reused (rule T12). */
#include "fixture.h"

static void lead_prod(void)
{
    fixture.config.cluster = a.msg.cluster = glbp_name_tag("prod");
    restart();
    lead_with(&a);
}

static void lead_with_short_timeout(bool is_signed)
{
    fixture.config.timeout_ms = 5000;
    fixture.is_signed = is_signed;
    restart();
    lead_with(&a, &b);
}

static bool is_expired(const char *node)
{
    struct glbp_member_view view;
    return view_of(node, &view) && view.expired;
}

START_TEST(t11_another_cluster_is_ignored)
{
    lead_prod();
    ck_assert_uint_eq(fixture.hello.cluster, glbp_name_tag("prod"));
    b.msg.cluster = glbp_name_tag("staging");
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_CLUSTER);
    send_relay(&a, &b, 0);
    ck_assert(!is_alive("b"));
    fixture.is_foreign = true;
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_CLUSTER);
}
END_TEST

START_TEST(t11_another_cluster_may_use_the_same_node_names)
{
    lead_prod();
    b = peer_of("m", 2);
    b.msg.cluster = glbp_name_tag("");
    wait_with(HOLD, &a, &b);
    ck_assert(!status().duplicate);
}
END_TEST

START_TEST(t11_an_agent_that_sends_no_tag_is_accepted)
{
    lead_prod();
    join(&b);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(t11_a_gateway_leaves_when_its_agent_joins_another_cluster)
{
    lead_prod();
    send_goodbye(&a);
    b = peer_of("a", _i ? 1 : 2); /* the same gateway, or only the same name */
    b.msg.cluster = glbp_name_tag("staging");
    wait_with(HOLD, &b);
    ck_assert_int_eq(gateway("a") == NULL, _i);
}
END_TEST

START_TEST(t12_after_the_timeout_a_member_gets_only_seeks)
{
    lead_with_short_timeout(true);
    wait_with(4000, &b);
    ck_assert(!is_expired("a"));
    ck_assert_uint_eq(fixture.seeks, 0);
    wait_with(2000, &b);
    ck_assert(is_expired("a"));
    ck_assert_uint_eq(fixture.sought, id_of(&a));
    send_hello(&a);
    ck_assert(!is_expired("a"));
}
END_TEST

START_TEST(t12_expired_members_are_sought_in_turn)
{
    lead_with_short_timeout(true);
    wait_ms(6000);
    uint64_t first = fixture.sought;
    wait_hello();
    ck_assert_uint_eq(fixture.sought, first == id_of(&a) ? id_of(&b) : id_of(&a));
}
END_TEST

START_TEST(t12_unsigned_and_replaced_members_are_not_sought)
{
    lead_with_short_timeout(_i);
    c = peer_of("c", _i ? 1 : 3);
    wait_with(6000, &b, &c);
    ck_assert_uint_eq(fixture.seeks, 0);
}
END_TEST

START_TEST(t12_only_the_process_named_responds_to_a_seek)
{
    a.msg.kind = GLBP_SEEK;
    a.msg.ask_n = 1;
    a.msg.ask[0] = glbp_node_id("m", fixture.identity.incarnation);
    ck_assert_int_eq(hear_message(&a.msg), GLBP_REJECT_UNPROVEN);
    a.msg.ask[0] = glbp_node_id("m", fixture.identity.incarnation - 1);
    ck_assert_int_eq(hear_message(&a.msg), GLBP_REJECT_RECIPIENT);
    ck_assert_uint_eq(status().members_n, 0);
}
END_TEST

static void lead_web(bool has_default_id)
{
    memcpy(fixture.config.name, "web", sizeof("web"));
    fixture.config.has_default_id = has_default_id;
    a.msg.group_tag = glbp_name_tag("web");
    restart();
    lead_with(&a);
}

START_TEST(t13_a_group_with_another_name_is_ignored)
{
    lead_web(true);
    ck_assert_uint_eq(fixture.hello.group_tag, glbp_name_tag("web"));
    b.msg.group_tag = glbp_name_tag("admin");
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_GROUP_NAME);
    send_relay(&a, &b, 0);
    ck_assert(!is_alive("b"));
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(t13_an_agent_that_sends_no_tag_is_accepted)
{
    lead_web(true);
    join(&b);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(t13_a_chosen_id_identifies_the_group_alone)
{
    lead_web(false);
    ck_assert_uint_eq(fixture.hello.group_tag, 0);
    b.msg.group_tag = glbp_name_tag("shop");
    join(&b);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(t13_the_gateway_of_another_group_leaves_a_mixed_pool)
{
    lead_web(true);
    send_goodbye(&a);
    b = peer_of("a", 1);
    b.msg.group_tag = glbp_name_tag("admin");
    wait_with(HOLD, &b);
    ck_assert_ptr_null(gateway("a"));
}
END_TEST

TCase *clusters_case(void)
{
    TCase *tcase = spec_case("clusters");
    tcase_add_test(tcase, t11_another_cluster_is_ignored);
    tcase_add_test(tcase, t11_another_cluster_may_use_the_same_node_names);
    tcase_add_test(tcase, t11_an_agent_that_sends_no_tag_is_accepted);
    tcase_add_loop_test(tcase, t11_a_gateway_leaves_when_its_agent_joins_another_cluster, 0, 2);
    tcase_add_test(tcase, t12_after_the_timeout_a_member_gets_only_seeks);
    tcase_add_test(tcase, t12_expired_members_are_sought_in_turn);
    tcase_add_loop_test(tcase, t12_unsigned_and_replaced_members_are_not_sought, 0, 2);
    tcase_add_test(tcase, t12_only_the_process_named_responds_to_a_seek);
    tcase_add_test(tcase, t13_a_group_with_another_name_is_ignored);
    tcase_add_test(tcase, t13_an_agent_that_sends_no_tag_is_accepted);
    tcase_add_test(tcase, t13_a_chosen_id_identifies_the_group_alone);
    tcase_add_test(tcase, t13_the_gateway_of_another_group_leaves_a_mixed_pool);
    return tcase;
}
