/* Rules V3, V7 and V9: properties of the plans of all hosts, for seeded random rosters. */
#include "tests/protocol/sim/rng.h"
#include "tests/support/rounds.h"
#include "tests/unit/forward/forward_test.h"

#define HOSTS_MAX 10

struct sample {
    int seed;
    size_t v4_n, weighted_n;
    struct glbp_addresses addresses;
    struct glbp_roster roster;
    struct glbp_plan plans[HOSTS_MAX];
};

#define REQUIRE(what) ck_assert_msg(what, "seed %d: %s", sample->seed, #what)

static void draw(struct sample *sample, int seed)
{
    struct sim_rng rng = {(uint64_t)seed};
    *sample = (struct sample){.seed = seed, .v4_n = sim_rng_range(&rng, 0, 8)};
    sample->addresses = virtual_addresses(sample->v4_n, sim_rng_range(&rng, 0, 8));
    sample->roster = healthy_roster(sim_rng_range(&rng, 1, HOSTS_MAX));
    uint32_t slot = 0;
    for (size_t i = 0; i < sample->roster.n; i++) {
        struct glbp_roster_host *host = &sample->roster.hosts[i];
        slot += (uint32_t)sim_rng_range(&rng, 1, 2);
        host->slot = slot;
        set_state(host, (enum glbp_gateway_state)sim_rng_below(&rng, 4));
        sample->weighted_n += host->weight > 0;
    }
    for (size_t i = 0; i < sample->roster.n; i++)
        plan_for(&sample->plans[i], &sample->addresses, &sample->roster, i);
}

static void check_family(const struct sample *sample, size_t first, size_t n)
{
    size_t owners[GLBP_ADDRESSES_PER_FAMILY] = {};
    for (size_t i = 0; i < sample->roster.n; i++) {
        const struct glbp_roster_host *host = &sample->roster.hosts[i];
        const enum glbp_hold_reason *owned = sample->plans[i].owned + first;
        size_t share = 0;
        for (size_t k = 0; k < n; k++) {
            share += owned[k] != GLBP_HOLD_NONE;
            owners[k] += owned[k] != GLBP_HOLD_NONE;
        }
        if (host->weight == 0) {
            REQUIRE(share == 0);
            continue;
        }
        REQUIRE(host->slot > n || owned[host->slot - 1] == GLBP_HOLD_HOME);
        REQUIRE((share + 1) * sample->weighted_n > n);
        REQUIRE(share * sample->weighted_n < n + sample->weighted_n);
    }
    for (size_t k = 0; k < n; k++)
        REQUIRE(owners[k] == (sample->weighted_n > 0 ? 1 : 0));
}

static void check_owners(struct sample *sample)
{
    check_family(sample, 0, sample->v4_n);
    check_family(sample, sample->v4_n, sample->addresses.n - sample->v4_n);
}

static void check_laps(struct sample *sample)
{
    unsigned live = 0;
    for (size_t i = 0; i < sample->roster.n; i++)
        if (sample->roster.hosts[i].state != GLBP_GATEWAY_DOWN)
            live |= 1U << i;
    for (size_t start = 0, position = 0; start < sample->roster.n; start++) {
        if ((live & 1U << start) == 0)
            continue;
        unsigned visited = 0;
        size_t at = start;
        for (size_t hop = 0; hop < sample->plans[start].ring.size; hop++) {
            at = sample->plans[at].ring.next.ip[15] - 1U;
            visited ^= 1U << at;
        }
        REQUIRE(at == start && visited == live);
        REQUIRE(sample->plans[start].ring.position == position);
        position++;
    }
}

static void check_unreliable_tables(struct sample *sample)
{
    struct glbp_roster stale = sample->roster, minority = sample->roster, unlisted = sample->roster;
    stale.current = false;
    minority.quorate = false;
    unlisted.n--;
    const struct glbp_roster *rosters[] = {NULL, &stale, &minority, &unlisted};
    size_t self = sample->roster.n - 1;
    for (size_t i = 0; i < sizeof(rosters) / sizeof(*rosters); i++) {
        struct glbp_plan plan = sample->plans[self];
        glbp_plan_update(&plan, &sample->addresses, rosters[i]);
        for (size_t k = 0; k < sample->addresses.n; k++)
            REQUIRE(plan.owned[k] == GLBP_HOLD_NONE);
        REQUIRE(plan.willing == (sample->roster.hosts[self].weight > 0 || sample->weighted_n == 0));
    }
}

static void for_random_rosters(void (*check)(struct sample *))
{
    for (int seed = 1; seed <= rounds(1000); seed++) {
        struct sample sample;
        draw(&sample, seed);
        check(&sample);
    }
}

START_TEST(v3_addresses_have_one_owner_and_even_shares)
{
    for_random_rosters(check_owners);
}
END_TEST

START_TEST(v9_one_lap_visits_every_live_host)
{
    for_random_rosters(check_laps);
}
END_TEST

START_TEST(v7_an_unreliable_table_gives_no_ownership)
{
    for_random_rosters(check_unreliable_tables);
}
END_TEST

START_TEST(v3_the_lowest_slot_wins_a_tie_and_reports_the_reason)
{
    struct glbp_addresses addresses = virtual_addresses(5, 0);
    struct glbp_roster roster = healthy_roster(4);
    set_state(&roster.hosts[0], GLBP_GATEWAY_DOWN);
    set_state(&roster.hosts[2], GLBP_GATEWAY_DRAINING);
    struct glbp_plan plan = {};
    plan_for(&plan, &addresses, &roster, 1);
    ck_assert_int_eq(plan.owned[0], GLBP_HOLD_DOWN);
    ck_assert_int_eq(plan.owned[4], GLBP_HOLD_VACANT);
    plan_for(&plan, &addresses, &roster, 3);
    ck_assert_int_eq(plan.owned[2], GLBP_HOLD_DRAIN);
}
END_TEST

START_TEST(v9_a_down_gateway_leaves_the_ring_until_its_agent_returns)
{
    static const struct {
        enum glbp_gateway_state state;
        bool closing;
        size_t size;
    } steps[] = {
        {GLBP_GATEWAY_SUSPECT, false, 3}, {GLBP_GATEWAY_DOWN, false, 2},
        {GLBP_GATEWAY_SUSPECT, false, 2}, {GLBP_GATEWAY_SUSPECT, false, 2},
        {GLBP_GATEWAY_ACTIVE, false, 3},  {GLBP_GATEWAY_DOWN, true, 3},
    };
    struct glbp_addresses addresses = virtual_addresses(3, 0);
    struct glbp_roster roster = healthy_roster(3);
    struct glbp_plan plan = {};
    for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
        set_state(&roster.hosts[1], steps[i].state);
        roster.hosts[1].closing = steps[i].closing;
        plan_for(&plan, &addresses, &roster, 0);
        ck_assert_uint_eq(plan.ring.size, steps[i].size);
    }
}
END_TEST

START_TEST(v6_a_host_without_weight_takes_addresses_only_if_none_has_weight)
{
    struct glbp_addresses addresses = virtual_addresses(1, 0);
    struct glbp_roster roster = healthy_roster(2);
    struct glbp_plan plan = {};
    set_state(&roster.hosts[0], GLBP_GATEWAY_DOWN);
    plan_for(&plan, &addresses, &roster, 0);
    ck_assert(!plan.willing);
    set_state(&roster.hosts[1], GLBP_GATEWAY_DOWN);
    plan_for(&plan, &addresses, &roster, 0);
    ck_assert(plan.willing);
}
END_TEST

START_TEST(v7_a_host_may_be_cut_off_once_half_of_the_hosts_are_lost)
{
    struct glbp_addresses addresses = virtual_addresses(1, 0);
    struct glbp_roster roster = healthy_roster(4);
    struct glbp_plan plan = {};
    set_state(&roster.hosts[1], GLBP_GATEWAY_DOWN);
    set_state(&roster.hosts[2], GLBP_GATEWAY_DOWN);
    roster.hosts[1].agent_live = false;
    plan_for(&plan, &addresses, &roster, 0);
    ck_assert(!plan.maybe_cut_off);
    roster.hosts[2].agent_live = false;
    plan_for(&plan, &addresses, &roster, 0);
    ck_assert(plan.maybe_cut_off);
}
END_TEST

TCase *forward_plan_tests(void)
{
    TCase *tcase = tcase_create("plan");
    tcase_add_test(tcase, v3_addresses_have_one_owner_and_even_shares);
    tcase_add_test(tcase, v9_one_lap_visits_every_live_host);
    tcase_add_test(tcase, v7_an_unreliable_table_gives_no_ownership);
    tcase_add_test(tcase, v3_the_lowest_slot_wins_a_tie_and_reports_the_reason);
    tcase_add_test(tcase, v9_a_down_gateway_leaves_the_ring_until_its_agent_returns);
    tcase_add_test(tcase, v6_a_host_without_weight_takes_addresses_only_if_none_has_weight);
    tcase_add_test(tcase, v7_a_host_may_be_cut_off_once_half_of_the_hosts_are_lost);
    return tcase;
}
