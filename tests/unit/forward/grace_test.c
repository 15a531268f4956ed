/* Rules V9 and V16: the length of the grace period, from a check's settings and from the agent's
 * roster. */
#include "agent/modes/forward/grace.h"
#include "tests/unit/forward/forward_test.h"

static const struct {
    const char *settings;
    uint32_t period_ms;
} checks[] = {
    {"", 7000},
    {", \"interval_ms\": 1001", 7001}, /* fails if the defaults change, but grace.c does not */
    {", \"interval_ms\": 100, \"rise\": 1", 7000},
    {", \"fall\": 10, \"timeout_ms\": 10000", 7000},
    {", \"rise\": 6", 8000},
    {", \"interval_ms\": 5000", 12000},
    {", \"interval_ms\": 5000, \"fast_interval_ms\": 5000, \"fall\": 3", 15750},
    {", \"interval_ms\": 14249, \"rise\": 1", 19999},
    {", \"interval_ms\": 14251, \"rise\": 1", 20000},
    {", \"interval_ms\": 3600000, \"fast_interval_ms\": 3600000, \"rise\": 100", 20000},
};

START_TEST(v9_the_grace_period_grows_with_the_time_to_pass_again_from_7_to_20_s)
{
    char text[256];
    int len =
        snprintf(text, sizeof(text),
                 "{\"node\": \"bff-1\", \"auth\": {\"keys\": []}, \"groups\": [{\"name\": \"web\", "
                 "\"url\": \"http://10.0.0.1:3000\", \"checks\": [{\"url\": \"/health\"%s}]}]}",
                 checks[_i].settings);
    struct glbp_config *config;
    ck_assert_int_eq(glbp_config_parse(text, (size_t)len, "gateway.json", stderr, &config), 0);
    uint32_t recovery_ms = glbp_grace_recovery_ms(&config->groups[0].checks[0]);
    glbp_config_unref(config);
    ck_assert_uint_eq(glbp_grace_period_ms(recovery_ms), checks[_i].period_ms);
}
END_TEST

START_TEST(h9_the_wait_outlasts_a_recovery_and_leaves_nginx_5_s_of_the_grace_period)
{
    ck_assert_uint_eq(glbp_grace_reload_wait_ms(0), 1500);
    ck_assert_uint_eq(glbp_grace_reload_wait_ms(1250), 1500);
    ck_assert_uint_eq(glbp_grace_reload_wait_ms(125), 375);
    ck_assert_uint_eq(glbp_grace_reload_wait_ms(6250), 6500);
    ck_assert_uint_eq(glbp_grace_reload_wait_ms(UINT32_MAX), 14500);
    for (uint32_t ms = 0; ms < 30000; ms += 50)
        ck_assert_uint_lt(glbp_grace_reload_wait_ms(ms) + 5000, glbp_grace_period_ms(ms));
}
END_TEST

/* Takes over the reference to `recovery`. Returns 0 for an invalid roster. */
static uint32_t period_from_roster_ms(json_t *recovery)
{
    struct glbp_roster roster;
    bool ok = decode_roster_with("recovery_ms", recovery, &roster);
    return ok ? glbp_grace_period_ms(roster.recovery_ms) : 0;
}

START_TEST(v9_the_agent_can_set_the_grace_period_only_within_its_limits)
{
    ck_assert_uint_eq(period_from_roster_ms(json_integer(10000)), 15750);
    ck_assert_uint_eq(period_from_roster_ms(json_integer(0)), 7000);
    ck_assert_uint_eq(period_from_roster_ms(json_integer(INT32_MAX)), 20000);
    ck_assert_uint_eq(period_from_roster_ms(json_integer(-1)), 0);
    ck_assert_uint_eq(period_from_roster_ms(json_string("10000")), 0);
}
END_TEST

/* Takes over the reference to `setting`. Returns -1 for an invalid roster. */
static int64_t hang_grace_from_roster_ms(json_t *setting)
{
    struct glbp_roster roster;
    bool ok = decode_roster_with("hang_grace_ms", setting, &roster);
    return ok ? (int64_t)roster.hang_grace_ms : -1;
}

START_TEST(v16_the_agent_sets_hang_grace_ms_within_its_limits)
{
    ck_assert_int_eq(hang_grace_from_roster_ms(json_integer(3600000)), 3600000);
    ck_assert_int_eq(hang_grace_from_roster_ms(json_integer(3600001)), -1);
    ck_assert_int_eq(hang_grace_from_roster_ms(json_integer(-1)), -1);
}
END_TEST

/* Takes over the reference to `flags`. */
static enum glbp_grace probed_grace_from_roster(json_t *flags)
{
    struct glbp_roster roster;
    ck_assert(decode_roster_with("entry_flags", flags, &roster));
    return roster.hosts[0].probed_grace;
}

START_TEST(v18_the_agent_passes_on_what_the_probes_ask_for)
{
    ck_assert_int_eq(probed_grace_from_roster(json_integer(8 + 32)), GLBP_GRACE_LONG);
    ck_assert_int_eq(probed_grace_from_roster(json_integer(8 + 1)), GLBP_GRACE_SHORT);
    ck_assert_int_eq(probed_grace_from_roster(json_integer(8)), GLBP_GRACE_NONE);
}
END_TEST

TCase *forward_grace_tests(void)
{
    TCase *tcase = tcase_create("grace");
    tcase_add_loop_test(tcase, v9_the_grace_period_grows_with_the_time_to_pass_again_from_7_to_20_s,
                        0, sizeof(checks) / sizeof(*checks));
    tcase_add_test(tcase, v9_the_agent_can_set_the_grace_period_only_within_its_limits);
    tcase_add_test(tcase, v16_the_agent_sets_hang_grace_ms_within_its_limits);
    tcase_add_test(tcase, h9_the_wait_outlasts_a_recovery_and_leaves_nginx_5_s_of_the_grace_period);
    tcase_add_test(tcase, v18_the_agent_passes_on_what_the_probes_ask_for);
    return tcase;
}
