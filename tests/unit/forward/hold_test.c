/* Rules V4 to V6: their timing, and convergence on a simulated link after seeded random faults. */
#include "tests/protocol/sim/rng.h"
#include "tests/support/rounds.h"
#include "tests/unit/forward/forward_test.h"

#define HOSTS_MAX 8
#define TICK_MS   10

struct host {
    struct glbp_plan plan;
    struct glbp_hold hold;
    bool frozen, agentless, side;
    bool probes, announces, by_silence; /* sent in this tick, and delivered in the next */
    unsigned responds_to;               /* likewise: the set of hosts whose probes it answers */
};

struct lan {
    struct sim_rng rng;
    struct glbp_addresses addresses;
    struct glbp_roster roster;
    struct host hosts[HOSTS_MAX];
    uint32_t loss_permille;
    uint64_t now_ms;
};

static void deliver(struct lan *lan)
{
    unsigned responses[HOSTS_MAX] = {};
    for (size_t from = 0; from < lan->roster.n; from++) {
        const struct host *sender = &lan->hosts[from];
        if (!sender->probes && !sender->announces && sender->responds_to == 0)
            continue;
        for (size_t to = 0; to < lan->roster.n; to++) {
            bool claims = sender->announces || (sender->responds_to & 1U << to) != 0;
            struct host *host = &lan->hosts[to];
            if ((!claims && !sender->probes) || to == from || host->frozen ||
                host->side != sender->side || sim_rng_permille(&lan->rng, lan->loss_permille))
                continue;
            bool outranked = sender->by_silence && to < from;
            if (claims)
                glbp_hold_hear(&host->hold, &host->plan, 0,
                               outranked ? GLBP_RIVAL_OUTRANKED : GLBP_RIVAL_ORDINARY, lan->now_ms);
            if (sender->probes && host->hold.reason != GLBP_HOLD_NONE)
                responses[to] |= 1U << from;
        }
    }
    for (size_t i = 0; i < lan->roster.n; i++) {
        lan->hosts[i].responds_to = responses[i];
        lan->hosts[i].announces = false;
        lan->hosts[i].probes = false;
    }
}

/* Returns the set of hosts that announced the address. */
static unsigned run_for(struct lan *lan, uint64_t duration_ms)
{
    unsigned announcers = 0;
    for (uint64_t end_ms = lan->now_ms + duration_ms; lan->now_ms < end_ms;
         lan->now_ms += TICK_MS) {
        deliver(lan);
        for (size_t i = 0; i < lan->roster.n; i++) {
            struct host *host = &lan->hosts[i];
            if (host->frozen)
                continue;
            enum glbp_hold_action action =
                glbp_hold_step(&host->hold, &host->plan, 0, true, lan->now_ms);
            host->probes = action == GLBP_HOLD_PROBE;
            host->announces = action == GLBP_HOLD_ANNOUNCE;
            if (host->hold.reason != GLBP_HOLD_NONE)
                host->by_silence = host->hold.reason == GLBP_HOLD_SILENCE;
            announcers |= (unsigned)host->announces << i;
        }
    }
    return announcers;
}

static void publish(struct lan *lan)
{
    for (size_t i = 0; i < lan->roster.n; i++) {
        lan->roster.current = !lan->hosts[i].agentless;
        plan_for(&lan->hosts[i].plan, &lan->addresses, &lan->roster, i);
    }
}

static void inject_fault(struct lan *lan)
{
    size_t i = sim_rng_below(&lan->rng, lan->roster.n);
    struct host *host = &lan->hosts[i];
    host->frozen = sim_rng_permille(&lan->rng, 300);
    host->agentless = sim_rng_permille(&lan->rng, 400);
    host->side = sim_rng_permille(&lan->rng, 500);
    set_state(&lan->roster.hosts[i], (enum glbp_gateway_state)sim_rng_below(&lan->rng, 4));
    lan->loss_permille = (uint32_t)sim_rng_below(&lan->rng, 600);
    publish(lan);
}

/* Only the link recovers: frozen forwarders stay frozen, and dead agents stay dead. */
static void check_convergence(int seed)
{
    struct lan lan = {.rng = {(uint64_t)seed}, .addresses = virtual_addresses(1, 0)};
    lan.roster = healthy_roster(sim_rng_range(&lan.rng, 2, HOSTS_MAX));
    publish(&lan);
    for (int i = 0; i < 12; i++) {
        inject_fault(&lan);
        run_for(&lan, sim_rng_below(&lan.rng, 5000));
    }
    lan.loss_permille = 0;
    unsigned willing = 0, owners = 0;
    for (size_t i = 0; i < lan.roster.n; i++) {
        struct host *host = &lan.hosts[i];
        host->side = false;
        willing |= (unsigned)(!host->frozen && host->plan.willing) << i;
        owners |= (unsigned)(!host->frozen && host->plan.owned[0] != GLBP_HOLD_NONE) << i;
    }
    run_for(&lan, GLBP_ANNOUNCE_MS + GLBP_SILENCE_MS + HOSTS_MAX * GLBP_STAGGER_MS);
    unsigned holders = run_for(&lan, GLBP_ANNOUNCE_MS);
    ck_assert_msg(__builtin_popcount(holders) == (willing != 0) && (holders & ~willing) == 0 &&
                      (owners == 0 || holders == owners),
                  "seed %d: holders %x, owners %x, willing %x", seed, holders, owners, willing);
    for (int i = 0; i < 5; i++)
        ck_assert_msg(run_for(&lan, GLBP_ANNOUNCE_MS) == holders, "seed %d: it moved again", seed);
}

START_TEST(v6_one_stable_holder_remains_after_any_faults)
{
    for (int seed = 1; seed <= rounds(2000); seed++)
        check_convergence(seed);
}
END_TEST

/* The deadline is at_ms, nothing happens before it, and `action` happens then. */
static void expect(struct glbp_hold *hold, const struct glbp_plan *plan, uint64_t at_ms,
                   enum glbp_hold_action action)
{
    ck_assert_uint_eq(glbp_hold_deadline_ms(hold, plan), at_ms);
    ck_assert_int_eq(glbp_hold_step(hold, plan, 0, true, at_ms - 1), GLBP_HOLD_WAIT);
    ck_assert_int_eq(glbp_hold_step(hold, plan, 0, true, at_ms), action);
}

START_TEST(v4_an_owner_announces_in_a_burst_and_defends_once_a_second)
{
    struct glbp_plan plan = {.willing = true, .owned = {GLBP_HOLD_HOME}};
    struct glbp_hold hold;
    glbp_hold_reset(&hold, 0);
    ck_assert_int_eq(glbp_hold_step(&hold, &plan, 0, true, 0), GLBP_HOLD_ANNOUNCE);
    expect(&hold, &plan, 100, GLBP_HOLD_ANNOUNCE);
    expect(&hold, &plan, 300, GLBP_HOLD_ANNOUNCE);
    expect(&hold, &plan, 1300, GLBP_HOLD_ANNOUNCE);
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_ORDINARY, 1400);
    expect(&hold, &plan, 1400, GLBP_HOLD_ANNOUNCE);
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_ORDINARY, 1500);
    expect(&hold, &plan, 2400, GLBP_HOLD_ANNOUNCE);
}
END_TEST

START_TEST(v6_silence_counts_only_after_all_packets_were_read)
{
    struct glbp_plan plan = {.willing = true, .ring.position = 2};
    struct glbp_hold hold;
    glbp_hold_reset(&hold, 0);
    ck_assert_int_eq(glbp_hold_step(&hold, &plan, 0, false, 9000), GLBP_HOLD_WAIT);
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_ORDINARY, 9000);
    expect(&hold, &plan, 12400, GLBP_HOLD_PROBE);
    expect(&hold, &plan, 12450, GLBP_HOLD_ANNOUNCE);
    ck_assert_int_eq(hold.reason, GLBP_HOLD_SILENCE);
}
END_TEST

START_TEST(v5_a_former_owner_holds_until_it_is_replaced_or_has_no_weight)
{
    struct glbp_plan plan = {.willing = true};
    struct glbp_hold replaced = {.reason = GLBP_HOLD_DOWN, .due_ms = 1000};
    expect(&replaced, &plan, 1000, GLBP_HOLD_PROBE);
    struct glbp_hold drained = replaced;
    glbp_hold_hear(&replaced, &plan, 0, GLBP_RIVAL_ORDINARY, 1010);
    ck_assert_int_eq(replaced.reason, GLBP_HOLD_NONE);
    plan.willing = false;
    ck_assert_int_eq(glbp_hold_step(&drained, &plan, 0, true, 1050), GLBP_HOLD_WAIT);
    ck_assert_int_eq(drained.reason, GLBP_HOLD_NONE);
    ck_assert_uint_eq(glbp_hold_deadline_ms(&drained, &plan), GLBP_NEVER_MS);
}
END_TEST

START_TEST(v7_an_owner_that_may_be_cut_off_stays_quiet_while_a_lost_host_responds)
{
    struct glbp_plan plan = {.willing = true, .maybe_cut_off = true, .owned = {GLBP_HOLD_HOME}};
    struct glbp_hold hold = {.reason = GLBP_HOLD_HOME, .due_ms = 1000};
    expect(&hold, &plan, 1000, GLBP_HOLD_PROBE);
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_LOST, 1001);
    expect(&hold, &plan, 2001, GLBP_HOLD_PROBE);
    expect(&hold, &plan, 2051, GLBP_HOLD_ANNOUNCE);
}
END_TEST

START_TEST(v5_a_holder_yields_to_a_lost_host_only_without_a_quorum)
{
    struct glbp_plan plan = {.willing = true, .quorate = true};
    struct glbp_hold hold = {.reason = GLBP_HOLD_DOWN};
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_LOST, 1000);
    ck_assert_int_eq(hold.reason, GLBP_HOLD_DOWN);
    plan.quorate = false;
    glbp_hold_hear(&hold, &plan, 0, GLBP_RIVAL_LOST, 2000);
    ck_assert_int_eq(hold.reason, GLBP_HOLD_NONE);
}
END_TEST

START_TEST(v5_a_probe_precedes_each_announcement_by_50_ms)
{
    struct glbp_plan plan = {.willing = true};
    struct glbp_hold hold = {.reason = GLBP_HOLD_DOWN, .announcements = 2, .due_ms = 1000};
    for (uint64_t at_ms = 1000; at_ms <= 3000; at_ms += 1000) {
        expect(&hold, &plan, at_ms, GLBP_HOLD_PROBE);
        expect(&hold, &plan, at_ms + 50, GLBP_HOLD_ANNOUNCE);
    }
}
END_TEST

START_TEST(v6_of_two_hosts_that_took_an_address_together_the_better_ranked_keeps_it)
{
    struct glbp_plan plan = {.willing = true};
    struct glbp_hold winner = {.reason = GLBP_HOLD_SILENCE}, loser = winner;
    glbp_hold_hear(&winner, &plan, 0, GLBP_RIVAL_OUTRANKED, 1000);
    glbp_hold_hear(&loser, &plan, 0, GLBP_RIVAL_ORDINARY, 1000);
    ck_assert_int_eq(winner.reason, GLBP_HOLD_SILENCE);
    ck_assert_int_eq(loser.reason, GLBP_HOLD_NONE);
    glbp_hold_hear(&loser, &plan, 0, GLBP_RIVAL_OUTRANKED, 2000);
    expect(&loser, &plan, 5000, GLBP_HOLD_PROBE);
}
END_TEST

TCase *forward_hold_tests(void)
{
    TCase *tcase = tcase_create("hold");
    tcase_add_test(tcase, v6_one_stable_holder_remains_after_any_faults);
    tcase_add_test(tcase, v4_an_owner_announces_in_a_burst_and_defends_once_a_second);
    tcase_add_test(tcase, v6_silence_counts_only_after_all_packets_were_read);
    tcase_add_test(tcase, v5_a_former_owner_holds_until_it_is_replaced_or_has_no_weight);
    tcase_add_test(tcase, v7_an_owner_that_may_be_cut_off_stays_quiet_while_a_lost_host_responds);
    tcase_add_test(tcase, v5_a_holder_yields_to_a_lost_host_only_without_a_quorum);
    tcase_add_test(tcase, v5_a_probe_precedes_each_announcement_by_50_ms);
    tcase_add_test(tcase, v6_of_two_hosts_that_took_an_address_together_the_better_ranked_keeps_it);
    return tcase;
}
