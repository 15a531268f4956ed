/* Rule V14: which sequences of claims count as a conflict. */
#include "agent/modes/forward/conflict.h"
#include "tests/unit/forward/forward_test.h"

static const struct {
    const char *claimants; /* a digit per claim; "-" is a change of the table */
    uint64_t gap_ms;
    bool outsider;
    const char *warning; /* a part of it, or NULL */
} cases[] = {
    {"111111222222111111", 1000, false, NULL},
    {"121212121212", 100, false, NULL},
    {"121212121212", 4000, false, NULL},
    {"12-12-12-12-12", 1000, false, NULL},
    {"111", 1000, true, NULL},
    {"121212121212", 500, false, "both 02:00:00:00:00:01 and 02:00:00:00:00:02"},
    {"3333333", 1000, true, "outside this pool (02:00:00:00:00:03)"},
};

START_TEST(v14_only_a_lasting_rivalry_is_reported)
{
    struct glbp_conflict conflict = {.streak = 0};
    uint64_t now_ms = 0;
    for (const char *at = cases[_i].claimants; *at != '\0'; at++, now_ms += cases[_i].gap_ms) {
        struct glbp_packet claim = {.reason = GLBP_HOLD_HOME,
                                    .mac = {2, [5] = (uint8_t)(*at - '0')}};
        if (*at == '-')
            glbp_conflict_expect_move(&conflict);
        else
            glbp_conflict_hear(&conflict, &claim, cases[_i].outsider, now_ms);
    }
    ck_assert_int_eq(now_ms < conflict.until_ms, cases[_i].warning != NULL);
    if (cases[_i].warning != NULL)
        ck_assert_ptr_nonnull(strstr(conflict.warning, cases[_i].warning));
}
END_TEST

START_TEST(v14_a_machine_without_a_forwarder_is_reported_at_once)
{
    struct glbp_conflict conflict = {.streak = 0};
    struct glbp_packet claim = {.reason = GLBP_HOLD_FOREIGN, .mac = {2, [5] = 7}};
    glbp_conflict_hear(&conflict, &claim, true, 1000);
    ck_assert_uint_eq(conflict.until_ms, 61000);
    ck_assert_ptr_nonnull(strstr(conflict.warning, "another machine (02:00:00:00:00:07)"));
}
END_TEST

TCase *forward_conflict_tests(void)
{
    TCase *tcase = tcase_create("conflict");
    tcase_add_loop_test(tcase, v14_only_a_lasting_rivalry_is_reported, 0,
                        sizeof(cases) / sizeof(*cases));
    tcase_add_test(tcase, v14_a_machine_without_a_forwarder_is_reported_at_once);
    return tcase;
}
