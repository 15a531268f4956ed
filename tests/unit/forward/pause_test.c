/* Rule V18: hosts that the leader's probes have taken down. */
#include <stdlib.h>

#include "tests/unit/forward/ring.h"

#define SEEDS  20
#define FAULTS 12

static void probe_down(size_t index, enum glbp_grace grace)
{
    roster.hosts[index].probed_grace = grace;
    lose(index);
}

static bool is_in_ring(size_t index)
{
    return glbp_plan_in_ring(&plan, &roster.hosts[index]);
}

START_TEST(v18_a_host_that_answers_pings_stays_for_the_period_that_the_probes_ask_for)
{
    bool is_paused = _i == 0;
    probe_down(0, is_paused ? GLBP_GRACE_LONG : GLBP_GRACE_SHORT);
    run_ticks((is_paused ? HANG_GRACE_TICKS : GRACE_TICKS) - 1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 3);
    run_ticks(1, BOTH);
    EXPECT(GLBP_HOLD_DOWN, 2, 2);
}
END_TEST

START_TEST(v18_a_drained_host_whose_agent_is_gone_for_good_leaves_too)
{
    set_state(&roster.hosts[0], GLBP_GATEWAY_DRAINING);
    roster.hosts[0].closing = true;
    publish(&roster);
    probe_down(0, GLBP_GRACE_SHORT);
    run_ticks(10000 / GLBP_TICK_MS, BOTH);
    ck_assert(is_in_ring(0));
    run_ticks(GRACE_TICKS + 1, BOTH);
    ck_assert(!is_in_ring(0));
}
END_TEST

START_TEST(v18_a_refusal_ends_the_period)
{
    probe_down(0, GLBP_GRACE_LONG);
    run_ticks(10, BOTH);
    probe_down(0, GLBP_GRACE_NONE);
    ck_assert(!is_in_ring(0));
}
END_TEST

START_TEST(v18_missing_pings_end_the_period)
{
    run_ticks(42, THIRD);
    probe_down(0, GLBP_GRACE_LONG);
    ck_assert(!is_in_ring(0));
}
END_TEST

START_TEST(v18_a_host_that_has_left_does_not_return_by_answering_pings)
{
    run_ticks(42, THIRD);
    probe_down(0, GLBP_GRACE_LONG);
    fail_checks(1, GLBP_GRACE_SHORT);
    fail_checks(2, GLBP_GRACE_SHORT);
    run_ticks(1, THIRD);
    run_ticks(100, BOTH);
    ck_assert(!is_in_ring(0));
}
END_TEST

/* After its own pause, a host may first get the table in which it is down. */
START_TEST(v18_a_host_keeps_its_own_connections_too)
{
    probe_down(1, GLBP_GRACE_LONG);
    run_ticks(2 * GRACE_TICKS, BOTH);
    ck_assert(is_in_ring(1));
}
END_TEST

enum fault { PAUSE, CRASH, POWER_CUT, FAULT_KINDS };

/* The probes fail first, the agent is declared lost later, and its next hello overtakes the table.
 */
static void run_fault(enum fault fault, unsigned *seed)
{
    struct glbp_roster_host *host = &roster.hosts[0];
    unsigned answering = fault == POWER_CUT ? THIRD : BOTH;
    run_ticks(42 + (unsigned)rand_r(seed) % 20, answering);
    set_state(host, GLBP_GATEWAY_DOWN);
    host->probed_grace = fault == CRASH ? GLBP_GRACE_NONE : GLBP_GRACE_LONG;
    for (int phase = 0; phase < 3; phase++) {
        host->agent_live = phase != 1;
        publish(&roster);
        for (int ticks = rand_r(seed) % (HANG_GRACE_TICKS / 3); ticks >= 0; ticks--) {
            ck_assert_msg(is_in_ring(0) == (fault == PAUSE), "fault %d, phase %d", fault, phase);
            unsigned rounds = run_ticks(1, phase == 2 ? BOTH : answering);
            ck_assert(rounds == 0 || fault == POWER_CUT);
        }
    }
    host->probed_grace = GLBP_GRACE_NONE;
    recover(0);
    run_ticks(100, BOTH);
    EXPECT(GLBP_HOLD_NONE, 3, 3);
}

START_TEST(v18_no_story_resets_a_paused_host_or_spares_a_dead_one)
{
    unsigned seed = (unsigned)_i;
    roster.hosts[0].direct = true;
    for (int i = 0; i < FAULTS; i++)
        run_fault((enum fault)(rand_r(&seed) % FAULT_KINDS), &seed);
}
END_TEST

TCase *forward_pause_tests(void)
{
    TCase *tcase = tcase_create("pause");
    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_loop_test(
        tcase, v18_a_host_that_answers_pings_stays_for_the_period_that_the_probes_ask_for, 0, 2);
    tcase_add_test(tcase, v18_a_drained_host_whose_agent_is_gone_for_good_leaves_too);
    tcase_add_test(tcase, v18_a_refusal_ends_the_period);
    tcase_add_test(tcase, v18_missing_pings_end_the_period);
    tcase_add_test(tcase, v18_a_host_that_has_left_does_not_return_by_answering_pings);
    tcase_add_test(tcase, v18_a_host_keeps_its_own_connections_too);
    tcase_add_loop_test(tcase, v18_no_story_resets_a_paused_host_or_spares_a_dead_one, 1,
                        SEEDS + 1);
    return tcase;
}
