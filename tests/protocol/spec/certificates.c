/* Expired certificates (rule G19). */
#include <string.h>

#include "fixture.h"

#define WAIT 3000

static void set_flags(struct peer *peer, uint32_t flags)
{
    peer->msg.report.flags = flags;
    wait_with(HELLO, &a, &b);
}

static void set_own(struct glbp_health health)
{
    struct glbp_input in = {.kind = GLBP_IN_HEALTH, .as.health = health};
    ck_assert_int_eq(step(&in), 0);
}

/* Only a and b can take traffic, and the certificate of a has expired. */
static void lead_with_a_expired(void)
{
    lead_with(&a, &b);
    set_health(100, 0);
    set_flags(&a, GLBP_FLAG_HEALTHY | GLBP_FLAG_EXPIRED);
    wait_with(WAIT, &a, &b);
}

START_TEST(g19_an_agent_advertises_expiry_and_stays_healthy)
{
    set_own((struct glbp_health){.expired = true});
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.flags & (4096 | GLBP_FLAG_HEALTHY), 4096 + 8);
    ck_assert_uint_eq(fixture.hello.report.weight, 100);
    set_own((struct glbp_health){.expired = false});
    wait_hello();
    ck_assert_uint_eq(fixture.hello.report.flags & 4096, 0);
}
END_TEST

START_TEST(g19_an_expired_gateway_has_no_weight_until_it_is_renewed)
{
    lead_with_a_expired();
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_ACTIVE);
    ck_assert_uint_eq(gateway("a")->reported_flags, 16 + GLBP_FLAG_HEALTHY);
    ck_assert_uint_eq(weight_of("b"), 100);
    set_flags(&a, GLBP_FLAG_HEALTHY);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g19_a_shared_certificate_ends_without_moving_traffic)
{
    lead_with(&a, &b);
    set_health(100, 0);
    set_flags(&a, GLBP_FLAG_HEALTHY | GLBP_FLAG_EXPIRED);
    wait_with(WAIT - 2 * HELLO, &a, &b);
    ck_assert_uint_eq(weight_of("a"), 100);
    set_flags(&b, GLBP_FLAG_HEALTHY | GLBP_FLAG_EXPIRED);
    wait_with(WAIT, &a, &b);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g19_a_gateway_that_recovers_with_an_expired_certificate_gets_no_traffic)
{
    lead_with(&a, &b);
    set_flags(&a, 0);
    set_flags(&a, GLBP_FLAG_HEALTHY | GLBP_FLAG_EXPIRED);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g19_nothing_changes_if_all_have_expired)
{
    lead_with_a_expired();
    set_flags(&b, GLBP_FLAG_HEALTHY | GLBP_FLAG_EXPIRED);
    ck_assert_uint_eq(weight_of("a"), 100);
    ck_assert_uint_eq(weight_of("b"), 100);
    set_flags(&a, GLBP_FLAG_EXPIRED);
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_uint_eq(weight_of("b"), 100);
}
END_TEST

START_TEST(g19_an_expired_gateway_returns_when_no_other_can_take_traffic)
{
    lead_with_a_expired();
    b.msg.report.weight = _i == 0 ? 100 : 0;
    set_flags(&b, _i == 0 ? 0 : GLBP_FLAG_HEALTHY);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

/* In the second round, the expired gateway drains later than the valid one. */
START_TEST(g19_the_last_valid_gateway_keeps_the_traffic_while_it_drains)
{
    lead_with_a_expired();
    set_flags(&b, GLBP_FLAG_HEALTHY | GLBP_FLAG_DRAINING);
    if (_i == 1)
        set_flags(&a, GLBP_FLAG_HEALTHY | GLBP_FLAG_DRAINING | GLBP_FLAG_EXPIRED);
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_uint_eq(gateway("a")->withheld_weight, 100);
    ck_assert_uint_eq(weight_of("b"), 100);
    set_flags(&b, GLBP_FLAG_DRAINING);
    ck_assert_uint_eq(weight_of("a"), 100);
}
END_TEST

START_TEST(g19_expiry_outlasts_a_restart_of_the_agent)
{
    lead_with_a_expired();
    set_flags(&a, GLBP_FLAG_UNCHECKED);
    ck_assert_int_eq(state_of("a"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("a"), 0);
}
END_TEST

START_TEST(g19_expiry_outlasts_a_new_name_of_the_agent)
{
    lead_with_a_expired();
    send_goodbye(&a);
    memcpy(c.msg.report.url, a.msg.report.url, sizeof(c.msg.report.url));
    c.msg.report.flags = GLBP_FLAG_UNCHECKED;
    wait_with(HELLO * 2, &b, &c);
    ck_assert_int_eq(state_of("c"), GLBP_GATEWAY_SUSPECT);
    ck_assert_uint_eq(weight_of("c"), 0);
}
END_TEST

START_TEST(g19_the_next_leader_knows_expiry_from_the_table)
{
    stand_by(&a);
    set_health(100, 0);
    struct glbp_table table = table_of("a", WALL + 1, 2, 2);
    table.gateways[1].reported_flags |= GLBP_REPORTED_EXPIRED;
    table.gateways[1].weight = 0;
    table.gateways[1].withheld_weight = 70;
    send_table(&a, &table);
    send_goodbye(&a);
    wait_ms(0);
    ck_assert_int_eq(state(), GLBP_ACTIVE);
    ck_assert_uint_eq(weight_of("n1"), 0);
    probe_result("n0", GLBP_PROBE_REFUSED, 0);
    ck_assert_uint_eq(weight_of("n1"), 70);
}
END_TEST

/* m is unhealthy throughout, and offers a panic weight. */
START_TEST(g19_expiry_causes_no_panic_and_applies_during_one)
{
    fixture.config.panic_threshold = 50;
    restart();
    lead_with_a_expired();
    ck_assert_uint_eq(current_table()->head.flags & GLBP_HEAD_PANIC, 0);
    ck_assert_uint_eq(weight_of("m"), 0);
    b.msg.report.panic_weight = 100;
    set_flags(&b, GLBP_FLAG_EXPIRED);
    wait_with(WAIT, &a, &b);
    ck_assert_uint_ne(current_table()->head.flags & GLBP_HEAD_PANIC, 0);
    ck_assert_uint_eq(weight_of("m"), 100);
    ck_assert_uint_eq(weight_of("a"), 0);
    ck_assert_uint_eq(weight_of("b"), 0);
}
END_TEST

TCase *certificates_case(void)
{
    TCase *tcase = spec_case("certificates");
    tcase_add_test(tcase, g19_an_agent_advertises_expiry_and_stays_healthy);
    tcase_add_test(tcase, g19_an_expired_gateway_has_no_weight_until_it_is_renewed);
    tcase_add_test(tcase, g19_a_shared_certificate_ends_without_moving_traffic);
    tcase_add_test(tcase, g19_a_gateway_that_recovers_with_an_expired_certificate_gets_no_traffic);
    tcase_add_test(tcase, g19_nothing_changes_if_all_have_expired);
    tcase_add_loop_test(tcase, g19_an_expired_gateway_returns_when_no_other_can_take_traffic, 0, 2);
    tcase_add_loop_test(tcase, g19_the_last_valid_gateway_keeps_the_traffic_while_it_drains, 0, 2);
    tcase_add_test(tcase, g19_expiry_outlasts_a_restart_of_the_agent);
    tcase_add_test(tcase, g19_expiry_outlasts_a_new_name_of_the_agent);
    tcase_add_test(tcase, g19_the_next_leader_knows_expiry_from_the_table);
    tcase_add_test(tcase, g19_expiry_causes_no_panic_and_applies_during_one);
    return tcase;
}
