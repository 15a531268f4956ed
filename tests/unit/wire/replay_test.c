/* The replay window over sequence numbers (rule T1). */
#include <string.h>

#include "proto/wire/replay.h"
#include "tests/unit/wire/packet.h"

#define LAST 63 /* how far the window reaches below the highest seq */

static bool take(struct glbp_window *window, uint64_t seq)
{
    if (!glbp_window_fresh(window, seq))
        return false;
    glbp_window_take(window, seq);
    require(!glbp_window_fresh(window, seq));
    return true;
}

START_TEST(an_empty_window_accepts_any_seq)
{
    static const uint64_t firsts[] = {0, 1, LAST, LAST + 1, GLBP_UINT53_MAX, UINT64_MAX};
    for (size_t i = 0; i < sizeof(firsts) / sizeof(*firsts); i++) {
        struct glbp_window window = {1000000, 0}; /* empty, so `highest` must be ignored */
        require(take(&window, firsts[i]));
        require(!take(&window, firsts[i]));
        ck_assert_uint_eq(window.highest, firsts[i]);
    }
}
END_TEST

START_TEST(a_late_seq_within_the_window_is_accepted_once)
{
    struct glbp_window window = {0, 0};
    require(take(&window, 1000));
    for (uint64_t behind = LAST; behind > 0; behind--)
        require(take(&window, 1000 - behind));
    for (uint64_t behind = 0; behind <= LAST; behind++)
        require(!take(&window, 1000 - behind));
    require(!take(&window, 1000 - LAST - 1));
    require(!take(&window, 0));
    ck_assert_uint_eq(window.highest, 1000);
}
END_TEST

START_TEST(advancing_the_window_remembers_accepted_seqs)
{
    /* However far the window moves, seq 1000 must not be accepted again. */
    for (uint64_t ahead = 1; ahead < 130; ahead++) {
        struct glbp_window window = {0, 0};
        require(take(&window, 1000));
        require(take(&window, 1000 + ahead));
        require(!take(&window, 1000));
        ck_assert_int_eq(take(&window, 999), ahead < LAST);
        ck_assert_int_eq(take(&window, 1000 + ahead - 1), ahead > 1);
    }
}
END_TEST

START_TEST(the_window_does_not_wrap_around_at_zero)
{
    struct glbp_window window = {0, 0};
    require(take(&window, 5));
    for (uint64_t seq = 0; seq < 5; seq++)
        require(take(&window, seq));
    /* This is far ahead of the window, not 7 below its highest seq. */
    require(take(&window, UINT64_MAX - 1));
    ck_assert_uint_eq(window.highest, UINT64_MAX - 1);
    require(!take(&window, 6));
}
END_TEST

/* Compares the window with a complete list of the accepted seqs. */
START_TEST(random_orders_agree_with_a_list)
{
    static bool taken[2000];
    uint64_t state = 4;
    struct glbp_window window = {0, 0};
    uint64_t highest = 0;
    bool any = false;
    memset(taken, 0, sizeof(taken));
    for (int round = 0; round < 20000; round++) {
        uint64_t base = (uint64_t)round / 11, seq = base + random_below(&state, 100);
        bool want = !any || seq > highest || (highest - seq <= LAST && !taken[seq]);
        require(take(&window, seq) == want);
        if (want) {
            taken[seq] = true;
            any = true;
            highest = seq > highest ? seq : highest;
        }
    }
}
END_TEST

Suite *replay_suite(void)
{
    Suite *suite = suite_create("replay");
    TCase *tcase = tcase_create("replay");
    tcase_add_test(tcase, an_empty_window_accepts_any_seq);
    tcase_add_test(tcase, a_late_seq_within_the_window_is_accepted_once);
    tcase_add_test(tcase, advancing_the_window_remembers_accepted_seqs);
    tcase_add_test(tcase, the_window_does_not_wrap_around_at_zero);
    tcase_add_test(tcase, random_orders_agree_with_a_list);
    suite_add_tcase(suite, tcase);
    return suite;
}
