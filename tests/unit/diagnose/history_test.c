/* What counts as an outage, whose it is, and when a series of them is flapping. */
#include <string.h>

#include "tests/unit/diagnose/fixture.h"

/* index: of the gateway, so bff-2 is 1. */
static void change(size_t index, enum glbp_gateway_state to)
{
    struct glbp_gateway *gateway = &world.gateways[index];
    struct glbp_event event = {.kind = GLBP_EV_GATEWAY, .from = gateway->state, .to = (uint8_t)to};
    memcpy(event.node, gateway->node, sizeof(event.node));
    gateway->state = (uint8_t)to;
    happen(event);
}

static void fail_once(void)
{
    change(1, GLBP_GATEWAY_DOWN);
    change(1, GLBP_GATEWAY_ACTIVE);
}

static void set_contact(size_t index, bool alive)
{
    struct glbp_member_view *member = &world.members[index - 1];
    struct glbp_event event = {.kind = alive ? GLBP_EV_MEMBER_BACK : GLBP_EV_MEMBER_LOST};
    memcpy(event.node, member->node, sizeof(event.node));
    member->alive = member->direct = alive;
    member->age_ms = alive ? 0 : HOLD_MS;
    happen(event);
    change(index, alive ? GLBP_GATEWAY_ACTIVE : GLBP_GATEWAY_DOWN);
}

static struct glbp_outages outages(void)
{
    return glbp_history_outages(&world.history, "bff-2");
}

START_TEST(a_drained_stop_is_no_outage)
{
    change(1, GLBP_GATEWAY_DRAINING);
    fail_once();
    ck_assert_uint_eq(outages().total, 0);
    fail_once();
    ck_assert_uint_eq(outages().total, 1);
}
END_TEST

START_TEST(a_quiet_period_ends_a_series_of_outages)
{
    fail_once();
    fail_once();
    pass_ms(GLBP_STABLE_MS);
    fail_once();
    ck_assert_uint_eq(outages().total, 3);
    ck_assert_uint_eq(outages().recent, 1);
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

START_TEST(three_outages_are_flapping_until_a_quiet_period_has_passed)
{
    for (int i = 0; i < 3; i++) {
        fail_once();
        pass_ms(GLBP_STABLE_MS - 1);
        glbp_history_expire(&world.history, world.facts.now.mono_ms, &sink);
    }
    ASSERT_HAS(diagnose(), "bff-2 is flapping (3 outages, the last 14 min 59 s ago)");
    pass_ms(1);
    glbp_history_expire(&world.history, world.facts.now.mono_ms, &sink);
    ASSERT_HAS(world.log, "bff-2 stopped flapping");
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

START_TEST(the_age_of_the_last_outage_is_in_whole_seconds)
{
    for (int i = 0; i < 3; i++)
        fail_once();
    ASSERT_HAS(diagnose(), "the last 1 s ago");
    pass_ms(6914);
    ASSERT_HAS(diagnose(), "the last 7 s ago");
    pass_ms(3086);
    ASSERT_HAS(diagnose(), "the last 10 s ago");
}
END_TEST

START_TEST(a_host_that_loses_all_peers_at_once_blames_its_own_link)
{
    for (int i = 0; i < 3; i++) {
        world.members[1].age_ms = HOLD_MS - 250; /* its last hello came later */
        set_contact(1, false);
        set_contact(2, false);
        set_contact(1, true);
        set_contact(2, true);
    }
    ck_assert_str_eq(diagnose(),
                     "group web: this host's link is flapping: it lost contact with the other "
                     "agents 3 times; check its cable, switch port and firewall\n");
    ck_assert_uint_eq(outages().total, 0);
    ck_assert_uint_eq(glbp_history_outages(&world.history, "bff-3").total, 0);
    pass_ms(GLBP_STABLE_MS);
    glbp_history_expire(&world.history, world.facts.now.mono_ms, &sink);
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

START_TEST(a_peer_that_is_lost_on_its_own_flaps)
{
    enum { THIRD_IS_HEALTHY, NO_THIRD, THIRD_IS_LONG_DEAD };
    if (_i == NO_THIRD)
        world.group.status.members_n = 1;
    if (_i == THIRD_IS_LONG_DEAD) {
        set_contact(2, false);
        world.members[1].age_ms = 60000;
    }
    for (int i = 0; i < 3; i++) {
        set_contact(1, false);
        set_contact(1, true);
    }
    ASSERT_HAS(diagnose(), "the gateway of bff-2 is flapping");
    ck_assert_ptr_null(strstr(diagnose(), "link"));
}
END_TEST

START_TEST(of_two_hosts_the_one_that_cannot_send_blames_its_own_link)
{
    world.group.status.members_n = 1;
    world.group.status.cut_off = true;
    for (int i = 0; i < 3; i++) {
        set_contact(1, false);
        set_contact(1, true);
    }
    ASSERT_HAS(diagnose(), "this host's link is flapping");
    ck_assert_uint_eq(outages().total, 0);
}
END_TEST

START_TEST(only_a_majority_that_was_lost_is_regained)
{
    happen((struct glbp_event){.kind = GLBP_EV_MINORITY, .to = 0});
    ck_assert_str_eq(world.log, "");
    happen((struct glbp_event){.kind = GLBP_EV_MINORITY, .to = 1});
    happen((struct glbp_event){.kind = GLBP_EV_MINORITY, .to = 0});
    ASSERT_HAS(world.log, "in the majority again");
}
END_TEST

/* Both peers fall silent together. first_status: of the first probe of each gateway. */
static void lose_both(uint32_t first_status, enum glbp_reason on_return)
{
    world.members[1].age_ms = HOLD_MS - 250;
    for (size_t i = 0; i < 2; i++) {
        set_contact(i + 1, false);
        const char *node = world.members[i].node;
        uint64_t now_ms = world.facts.now.mono_ms;
        glbp_history_probe(&world.history, node, first_status, GLBP_FAULT_OTHER, "result", now_ms,
                           &sink);
        glbp_history_probe(&world.history, node, 200, GLBP_FAULT_OTHER, "result", now_ms, &sink);
    }
    for (size_t i = 0; i < 2; i++) {
        struct glbp_event event = {.kind = GLBP_EV_MEMBER_BACK, .reason = on_return};
        memcpy(event.node, world.members[i].node, sizeof(event.node));
        world.members[i].alive = world.members[i].direct = true;
        world.members[i].age_ms = 0;
        happen(event);
        change(i + 1, GLBP_GATEWAY_ACTIVE);
    }
}

START_TEST(peers_that_restarted_together_had_their_own_outages)
{
    for (int i = 0; i < 3; i++)
        lose_both(0, GLBP_WHY_RESTARTED);
    ck_assert_uint_eq(world.history.link.outages.total, 0);
    ck_assert_uint_eq(outages().total, 3);
    ASSERT_HAS(diagnose(), "the gateway of bff-3 is flapping");
}
END_TEST

START_TEST(a_gateway_that_responds_throughout_shows_that_the_link_works)
{
    for (int i = 0; i < 3; i++)
        lose_both(200, GLBP_WHY_KEPT_RUNNING);
    ck_assert_uint_eq(world.history.link.outages.total, 0);
    lose_both(0, GLBP_WHY_KEPT_RUNNING);
    ck_assert_uint_eq(world.history.link.outages.total, 1);
}
END_TEST

TCase *history_tests(void)
{
    TCase *tcase = tcase_create("history");
    tcase_add_test(tcase, a_drained_stop_is_no_outage);
    tcase_add_test(tcase, a_quiet_period_ends_a_series_of_outages);
    tcase_add_test(tcase, three_outages_are_flapping_until_a_quiet_period_has_passed);
    tcase_add_test(tcase, the_age_of_the_last_outage_is_in_whole_seconds);
    tcase_add_test(tcase, a_host_that_loses_all_peers_at_once_blames_its_own_link);
    tcase_add_loop_test(tcase, a_peer_that_is_lost_on_its_own_flaps, 0, 3);
    tcase_add_test(tcase, of_two_hosts_the_one_that_cannot_send_blames_its_own_link);
    tcase_add_test(tcase, only_a_majority_that_was_lost_is_regained);
    tcase_add_test(tcase, peers_that_restarted_together_had_their_own_outages);
    tcase_add_test(tcase, a_gateway_that_responds_throughout_shows_that_the_link_works);
    return tcase;
}
