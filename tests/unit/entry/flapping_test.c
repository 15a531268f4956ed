/* A holder that keeps failing loses the entry, and an outage of all hosts does not move it. */
#include "tests/unit/entry/entry_test.h"

static void set_status(size_t host, int status)
{
    world.hosts[host].healthy = status == 200;
    world.hosts[host].responds = true;
}

/* The host returns 503 for 5 s, and is then healthy for 3 s. */
static void flap(size_t host)
{
    set_status(host, 503);
    run_ms(5000);
    set_status(host, 200);
    run_ms(3000);
}

START_TEST(e12_a_second_failure_moves_the_entry_with_one_write)
{
    start(2 + (size_t)_i % 4, GLBP_ENTRY_ONE, 1);
    world.api_delay_ms = _i < 4 ? 0 : 8000;
    flap(0);
    ck_assert_uint_eq(world.writes, 0);
    set_status(0, 503);
    run_ms(1000);
    ck_assert_uint_eq(world.writes, 1);
    for (int i = 0; i < 20; i++)
        flap(0);
    ck_assert_uint_eq(world.writes, 1);
    ck_assert_uint_eq(world.entry, 2);
}

START_TEST(e12_a_failure_is_remembered_for_a_minute)
{
    start(3, GLBP_ENTRY_ONE, 1);
    flap(0);
    run_ms(_i == 0 ? 50000 : 54000);
    flap(0);
    ck_assert_uint_eq(world.writes, _i == 0 ? 1 : 0);
}

/* Each host fails for `length_ms`, and they begin `gap_ms` apart, starting with host `first`. */
static void shared_outage(size_t first, uint64_t length_ms, uint64_t gap_ms, bool panics)
{
    for (uint64_t at_ms = 0; at_ms <= length_ms + world.n * gap_ms; at_ms += STEP_MS) {
        size_t healthy = 0;
        for (size_t i = 0; i < world.n; i++) {
            bool fails = at_ms >= i * gap_ms && at_ms < i * gap_ms + length_ms;
            set_status((first + i) % world.n, fails ? 503 : 200);
            healthy += !fails;
        }
        for (size_t i = 0; i < world.n; i++)
            world.hosts[i].reserve = panics && healthy == 0;
        run_ms(STEP_MS);
    }
}

START_TEST(e12_repeated_outages_of_all_hosts_move_nothing)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        start(2 + (size_t)_i, GLBP_ENTRY_ONE, seed);
        for (int round = 0; round < 3; round++) {
            shared_outage(draw(world.n), seed % 3 == 0 ? 1000 : 4500, 1500, seed % 2 == 0);
            run_ms(1000 + draw(20000));
        }
        ck_assert_msg(world.writes == 0, "seed %d", (int)seed);
    }
}

/* Host 1 never leaves rotation, since all gateways are in reserve while it fails. */
START_TEST(e12_a_gateway_in_reserve_has_not_stayed_healthy)
{
    start(2, GLBP_ENTRY_ONE, 1);
    set_status(0, 503);
    run_ms(1500);
    set_status(1, 503);
    world.hosts[0].reserve = world.hosts[1].reserve = true;
    run_ms(1500);
    set_status(1, 200);
    run_ms(1500);
    heal();
    run_ms(3000);
    flap(0);
    ck_assert_uint_eq(world.writes, 0);
}

START_TEST(e12_the_entry_goes_to_the_gateway_that_stayed_healthy)
{
    start(3, GLBP_ENTRY_ONE, 1);
    for (int i = 0; i < 20; i++) {
        flap(1);
        flap(0);
    }
    ck_assert_uint_eq(world.writes, 1);
    ck_assert_uint_eq(world.entry, 4);
}

START_TEST(e12_a_gateway_that_was_gone_meanwhile_has_not_stayed_healthy)
{
    start(2, GLBP_ENTRY_ONE, 1);
    flap(0);
    world.hosts[1].healthy = false;
    run_ms(2000);
    heal();
    run_ms(2000);
    flap(0);
    ck_assert_uint_eq(world.writes, 0);
}

START_TEST(e12_a_restart_of_the_holders_agent_is_no_failure)
{
    start(2, GLBP_ENTRY_ONE, 1);
    world.hosts[0].unchecked = true;
    for (int i = 0; i < 3; i++)
        flap(0);
    ck_assert_uint_eq(world.writes, 0);
}

START_TEST(e12_a_new_value_does_not_inherit_the_failures_of_another)
{
    start(4, GLBP_ENTRY_ONE, 1);
    world.entry = 2;
    flap(0);
    world.hosts[0].unlabelled = true;
    run_ms(2000);
    flap(1);
    ck_assert_uint_eq(world.writes, 0);
}

START_TEST(e12_a_restarted_runner_needs_to_see_two_failures)
{
    start(3, GLBP_ENTRY_ONE, 1);
    flap(0);
    start_runner(&world.hosts[1]);
    run_ms(1000);
    flap(0);
    ck_assert_uint_eq(world.writes, 0);
    flap(0);
    ck_assert_uint_eq(world.writes, 1);
}

/* The first in line writes after 7 s, so the second must not write after one turn already. */
START_TEST(e12_hosts_that_remember_differently_fail_over_with_one_write)
{
    start(3, GLBP_ENTRY_ONE, 1);
    world.api_delay_ms = 8000;
    flap(0);
    /* As after a restart of its runner. */
    struct glbp_entry_history *history = &world.hosts[1].entry.history;
    for (size_t i = 0; i < world.n; i++)
        history->records[i].failed_ms = GLBP_NEVER_MS;
    set_status(0, 503);
    run_ms(60000);
    ck_assert_uint_eq(world.writes, 1);
}

START_TEST(e12_a_set_keeps_a_flapping_gateway)
{
    start(3, GLBP_ENTRY_ALL, 1);
    for (int i = 0; i < 5; i++)
        flap(0);
    ck_assert_uint_eq(world.writes, 0);
}

TCase *entry_flapping_tests(void)
{
    TCase *tests = tcase_create("flapping");
    tcase_add_loop_test(tests, e12_a_second_failure_moves_the_entry_with_one_write, 0, 8);
    tcase_add_loop_test(tests, e12_a_failure_is_remembered_for_a_minute, 0, 2);
    tcase_add_loop_test(tests, e12_repeated_outages_of_all_hosts_move_nothing, 0, HOSTS - 1);
    tcase_add_test(tests, e12_a_gateway_in_reserve_has_not_stayed_healthy);
    tcase_add_test(tests, e12_the_entry_goes_to_the_gateway_that_stayed_healthy);
    tcase_add_test(tests, e12_a_gateway_that_was_gone_meanwhile_has_not_stayed_healthy);
    tcase_add_test(tests, e12_a_restart_of_the_holders_agent_is_no_failure);
    tcase_add_test(tests, e12_a_new_value_does_not_inherit_the_failures_of_another);
    tcase_add_test(tests, e12_a_restarted_runner_needs_to_see_two_failures);
    tcase_add_test(tests, e12_hosts_that_remember_differently_fail_over_with_one_write);
    tcase_add_test(tests, e12_a_set_keeps_a_flapping_gateway);
    return tests;
}
