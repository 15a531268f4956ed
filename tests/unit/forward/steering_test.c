/* Rule V11: the targets of a plan, and the map of buckets. */
#include "tests/protocol/sim/rng.h"
#include "tests/support/rounds.h"
#include "tests/unit/forward/forward_test.h"

static struct glbp_steering steering_for(struct glbp_roster *roster, size_t self)
{
    struct glbp_addresses addresses = virtual_addresses(1, 0);
    struct glbp_plan plan = {};
    plan_for(&plan, &addresses, roster, self);
    return plan.steering;
}

static struct glbp_roster random_weights(struct sim_rng *rng)
{
    struct glbp_roster roster = healthy_roster(sim_rng_range(rng, 2, 8));
    for (size_t i = 0; i < roster.n; i++)
        roster.hosts[i].weight = (uint32_t)sim_rng_range(rng, 1, 100);
    return roster;
}

START_TEST(v11_shares_are_within_three_points_of_the_weights)
{
    for (int seed = 1; seed <= rounds(500); seed++) {
        struct sim_rng rng = {(uint64_t)seed};
        struct glbp_roster roster = random_weights(&rng);
        struct glbp_steering steering = steering_for(&roster, 0);
        uint32_t buckets[GLBP_MEMBERS_MAX + 1];
        glbp_steering_count(&steering, buckets);
        double total = 0;
        for (size_t i = 0; i < roster.n; i++)
            total += roster.hosts[i].weight;
        for (size_t i = 0; i < roster.n; i++)
            ck_assert_double_eq_tol((double)buckets[i + 1] / GLBP_BUCKETS,
                                    roster.hosts[i].weight / total, 0.03);
    }
}
END_TEST

/* The two maps come from different hosts, which must agree on all other buckets. */
START_TEST(v11_a_lower_weight_moves_only_buckets_of_that_host)
{
    for (int seed = 1; seed <= rounds(100); seed++) {
        struct sim_rng rng = {(uint64_t)seed};
        struct glbp_roster roster = random_weights(&rng);
        struct glbp_steering before = steering_for(&roster, 0);
        struct glbp_roster_host *changed = &roster.hosts[sim_rng_below(&rng, roster.n)];
        changed->weight = seed % 2 == 0 ? 0 : changed->weight / 2;
        struct glbp_steering after = steering_for(&roster, 1);
        unsigned others_moved = 0;
        for (uint32_t bucket = 0; bucket < GLBP_BUCKETS; bucket++) {
            uint32_t slot = glbp_steering_pick(&before, bucket)->slot;
            others_moved +=
                slot != changed->slot && slot != glbp_steering_pick(&after, bucket)->slot;
        }
        ck_assert_uint_eq(others_moved, 0);
    }
}
END_TEST

START_TEST(v11_load_balancing_selects_the_method)
{
    struct glbp_roster roster = healthy_roster(2);
    roster.hosts[1].weight = 7;
    struct glbp_steering weighted = steering_for(&roster, 0);
    ck_assert(!weighted.by_address && glbp_steering_eq(&weighted, &weighted));
    roster.load_balancing = GLBP_LB_ROUND_ROBIN;
    struct glbp_steering equal = steering_for(&roster, 0);
    ck_assert_uint_eq(equal.targets[0].weight, equal.targets[1].weight);
    ck_assert(!glbp_steering_eq(&weighted, &equal));
    roster.load_balancing = GLBP_LB_HOST_DEPENDENT;
    ck_assert(steering_for(&roster, 0).by_address);
    roster.load_balancing = GLBP_LB_NONE;
    ck_assert_uint_eq(steering_for(&roster, 0).n, 0);
}
END_TEST

START_TEST(v11_a_host_without_weight_declines_unless_nobody_has_weight)
{
    struct glbp_roster roster = healthy_roster(2);
    set_state(&roster.hosts[0], GLBP_GATEWAY_DRAINING);
    ck_assert(steering_for(&roster, 0).declines && !steering_for(&roster, 1).declines);
    set_state(&roster.hosts[1], GLBP_GATEWAY_DOWN);
    ck_assert(!steering_for(&roster, 0).declines);
}
END_TEST

TCase *forward_steering_tests(void)
{
    TCase *tcase = tcase_create("steering");
    tcase_add_test(tcase, v11_shares_are_within_three_points_of_the_weights);
    tcase_add_test(tcase, v11_a_lower_weight_moves_only_buckets_of_that_host);
    tcase_add_test(tcase, v11_load_balancing_selects_the_method);
    tcase_add_test(tcase, v11_a_host_without_weight_declines_unless_nobody_has_weight);
    return tcase;
}
