/* Rule V4: how many ARP packets a host with many addresses sends, in simulated time. */
#include "tests/unit/forward/forward_test.h"

#define TICK_MS       10
#define SECOND_TICKS  (1000 / TICK_MS)
#define ADDRESSES_MAX 12
#define TICKS_MAX     3000

struct holder {
    struct glbp_plan plan; /* its first address stands for all */
    size_t n;
    struct glbp_hold holds[ADDRESSES_MAX];
    struct glbp_arp_budget budget;
    size_t ticks;
    unsigned sent[TICKS_MAX]; /* in each tick */
};

static struct holder new_holder(size_t n, bool owns)
{
    struct holder holder = {
        .plan = {.willing = true, .owned = {owns ? GLBP_HOLD_HOME : GLBP_HOLD_NONE}}, .n = n};
    for (size_t i = 0; i < n; i++)
        holder.holds[i].reason = GLBP_HOLD_HOME;
    return holder;
}

static void tick(struct holder *holder)
{
    uint64_t now_ms = holder->ticks * TICK_MS;
    for (size_t i = 0; i < holder->n; i++) {
        struct glbp_hold *hold = &holder->holds[i];
        enum glbp_hold_action action = glbp_hold_step(hold, &holder->plan, 0, true, now_ms);
        holder->sent[holder->ticks] += action != GLBP_HOLD_WAIT;
        if (action != GLBP_HOLD_ANNOUNCE)
            continue;
        glbp_hold_pace(hold, &holder->plan, 0, &holder->budget, now_ms);
        ck_assert_uint_le(hold->due_ms, now_ms + 2500);
    }
    holder->ticks++;
}

/* Returns the most packets in any one second of that time. */
static unsigned run_seconds(struct holder *holder, size_t seconds)
{
    size_t first = holder->ticks;
    unsigned peak = 0, in_second = 0;
    while (holder->ticks < first + seconds * SECOND_TICKS) {
        size_t now = holder->ticks;
        tick(holder);
        in_second += holder->sent[now];
        if (now >= first + SECOND_TICKS)
            in_second -= holder->sent[now - SECOND_TICKS];
        peak = in_second > peak ? in_second : peak;
    }
    return peak;
}

/* The loop index gives the number of addresses, and whether the host owns them or has to probe. */
START_TEST(v4_the_steady_arp_rate_stays_below_15_a_second)
{
    struct holder holder = new_holder((size_t)_i / 2 + 1, _i % 2 == 1);
    run_seconds(&holder, 4);
    ck_assert_uint_lt(run_seconds(&holder, 16), 15);
}
END_TEST

START_TEST(v4_a_takeover_has_at_most_four_early_repeats)
{
    struct holder holder = new_holder(8, true);
    ck_assert_uint_eq(run_seconds(&holder, 1), 8 + 4);
}
END_TEST

/* The announcements that were already scheduled each gain a probe. The loop index is the number of
 * addresses. */
START_TEST(v4_the_rate_settles_after_a_holder_has_lost_its_agent)
{
    struct holder holder = new_holder((size_t)_i, true);
    run_seconds(&holder, 5);
    holder.plan.owned[0] = GLBP_HOLD_NONE;
    ck_assert_uint_le(run_seconds(&holder, 2), 2 * holder.n);
    ck_assert_uint_le(run_seconds(&holder, 10), 12);
}
END_TEST

START_TEST(v4_addresses_that_nobody_has_announced_are_taken_one_by_one)
{
    bool owned = _i == 1; /* otherwise they are taken after silence, with probes */
    struct glbp_plan lone = {.willing = true};
    struct glbp_hold holds[8] = {{.reason = GLBP_HOLD_NONE}};
    struct glbp_arp_budget budget = {.free_ms = 0};
    bool announced[8] = {false};
    uint64_t sent_ms[200] = {};
    size_t sent_n = 0;
    for (size_t i = 0; i < 8 && owned; i++)
        lone.owned[i] = GLBP_HOLD_HOME;
    for (uint64_t step = 8; step < 8 * 8000; step++) {
        uint64_t at_ms = step / 8;
        size_t i = step % 8;
        if (!announced[i])
            glbp_hold_queue(&holds[i], &lone, i, &budget, at_ms);
        enum glbp_hold_action action = glbp_hold_step(&holds[i], &lone, i, true, at_ms);
        if (action != GLBP_HOLD_WAIT)
            sent_ms[sent_n++] = at_ms;
        if (action == GLBP_HOLD_ANNOUNCE)
            glbp_hold_pace(&holds[i], &lone, i, &budget, at_ms);
        announced[i] |= action == GLBP_HOLD_ANNOUNCE;
    }
    for (size_t i = 0; i < 8; i++)
        ck_assert(announced[i]);
    for (size_t k = 12; k < sent_n; k++)
        ck_assert_uint_ge(sent_ms[k] - sent_ms[k - 12], 1000);
}
END_TEST

TCase *forward_arp_tests(void)
{
    TCase *tcase = tcase_create("arp");
    tcase_add_loop_test(tcase, v4_the_steady_arp_rate_stays_below_15_a_second, 0,
                        2 * ADDRESSES_MAX);
    tcase_add_loop_test(tcase, v4_addresses_that_nobody_has_announced_are_taken_one_by_one, 0, 2);
    tcase_add_test(tcase, v4_a_takeover_has_at_most_four_early_repeats);
    tcase_add_loop_test(tcase, v4_the_rate_settles_after_a_holder_has_lost_its_agent, 1,
                        ADDRESSES_MAX + 1);
    return tcase;
}
