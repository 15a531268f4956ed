/* The decisions of one runner, to the millisecond. */
#include <string.h>

#include "tests/unit/entry/entry_test.h"

#define EVERY_MS 60000
#define HELLO_MS 250

static struct glbp_entry entry;
static struct glbp_entry_view view;
static uint64_t now_ms;

static void see(void)
{
    glbp_entry_see(&entry, &view, now_ms);
}

/* The runner of host b. Host a is out of rotation, and b and c are in it. */
static void begin(enum glbp_entry_standing standing, uint32_t hosts_ahead)
{
    glbp_entry_init(&entry, &(struct glbp_entry_options){GLBP_ENTRY_ONE, TURN_MS, EVERY_MS});
    glbp_entry_view_block(GLBP_OBSTACLE_NONE, &view);
    view.standing = standing;
    view.hosts_ahead = hosts_ahead;
    view.hello_ms = HELLO_MS;
    view.drain = 1;
    view.in_rotation = true;
    view.own[0] = 'b';
    view.first[0] = hosts_ahead == 0 ? 'b' : 'c';
    glbp_values_add(&view.rotation, "b");
    glbp_values_add(&view.rotation, "c");
    glbp_values_copy(&view.rotation, &view.listed);
    glbp_values_add(&view.listed, "a");
    now_ms = 0;
    see();
}

/* Waits for the next `get`, which prints `holder`, or fails if that is NULL. True if `set` follows.
 */
static bool get(const char *holder)
{
    static struct glbp_values have;
    uint64_t due_ms = glbp_entry_deadline_ms(&entry);
    ck_assert_uint_ne(due_ms, GLBP_NEVER_MS);
    now_ms = due_ms > now_ms ? due_ms : now_ms;
    ck_assert(glbp_entry_poll(&entry, now_ms));
    have.n = 0;
    if (holder != NULL)
        glbp_values_add(&have, holder);
    return glbp_entry_read(&entry, holder != NULL ? &have : NULL, now_ms);
}

/* Returns how long the runner reads `holder` before it writes. The write succeeds. */
static uint64_t ms_until_write(const char *holder)
{
    uint64_t begun_ms = now_ms;
    while (!get(holder))
        ck_assert_uint_lt(now_ms, begun_ms + 3600000);
    glbp_entry_wrote(&entry, true, now_ms);
    return now_ms - begun_ms;
}

START_TEST(e1_a_host_names_itself_or_else_the_first_in_line)
{
    begin(GLBP_STANDING_QUORUM, 1);
    view.in_rotation = _i == 0;
    see();
    ms_until_write("a");
    ck_assert_str_eq(entry.written.items[0], _i == 0 ? "b" : "c");
}

START_TEST(e2_an_obstacle_stops_all_calls)
{
    static struct glbp_values have = {.n = 1, .items = {"a"}};
    begin(GLBP_STANDING_QUORUM, 0);
    ck_assert(glbp_entry_poll(&entry, 0));
    glbp_entry_view_block(GLBP_OBSTACLE_STALE, &view);
    see();
    ck_assert(!glbp_entry_read(&entry, &have, 0));
    ck_assert_int_eq(entry.reading, GLBP_READING_UNKNOWN);
    ck_assert(!glbp_entry_poll(&entry, 3600000));
}

START_TEST(e3_a_host_waits_one_turn_for_each_host_ahead)
{
    begin(GLBP_STANDING_QUORUM, (uint32_t)_i);
    ck_assert_uint_eq(ms_until_write("a"), (uint64_t)_i * TURN_MS);
}

START_TEST(e3_the_turn_restarts_when_the_entry_or_the_standing_changes)
{
    begin(GLBP_STANDING_QUORUM, 1);
    ck_assert(!get("a"));
    now_ms = 5000;
    view.standing = _i == 0 ? GLBP_STANDING_QUORUM : GLBP_STANDING_HALF;
    see();
    ck_assert_uint_eq(ms_until_write(_i == 0 ? "x" : "a"), TURN_MS);
}

START_TEST(e3_the_turn_pauses_while_reads_fail)
{
    begin(GLBP_STANDING_QUORUM, 1);
    ck_assert(!get("a"));
    while (now_ms < 60000)
        ck_assert(!get(NULL));
    ck_assert(!get("a"));
    ck_assert_uint_eq(ms_until_write("a"), TURN_MS - 1000);
}

START_TEST(e3_a_route_of_its_own_needs_no_turn)
{
    begin(GLBP_STANDING_MINORITY, 2);
    entry.options.mode = GLBP_ENTRY_SELF;
    view.rotation.n = 0;
    glbp_values_add(&view.rotation, "in");
    see();
    ck_assert_uint_eq(ms_until_write("out"), 0);
}

START_TEST(e4_the_standing_delays_a_write)
{
    static const unsigned delays_ms[] = {[GLBP_STANDING_LONE] = 3 * TURN_MS,
                                         [GLBP_STANDING_MINORITY] = 3 * TURN_MS,
                                         [GLBP_STANDING_HALF] = 2 * HELLO_MS,
                                         [GLBP_STANDING_QUORUM] = 0};
    begin((enum glbp_entry_standing)_i, 0);
    ck_assert_uint_eq(ms_until_write("a"), delays_ms[_i]);
}

START_TEST(e4_a_failed_read_or_a_new_pool_discards_the_first_read)
{
    begin(GLBP_STANDING_HALF, 0);
    ck_assert(!get("a"));
    if (_i == 0) {
        ck_assert(!get(NULL));
    } else {
        now_ms += 2 * (uint64_t)HELLO_MS;
        glbp_values_add(&view.rotation, "d");
        see();
    }
    ck_assert(!get("a"));
    ck_assert_int_eq(entry.delay, GLBP_DELAY_SECOND_READ);
}

START_TEST(e5_an_undone_write_waits_unless_the_partition_has_healed_since)
{
    begin(GLBP_STANDING_HALF, 0);
    ms_until_write("a");
    uint64_t written_ms = now_ms;
    ck_assert(!get("b"));
    if (_i == 1) {
        view.standing = GLBP_STANDING_QUORUM;
        see();
        view.standing = GLBP_STANDING_HALF;
        see();
    }
    ms_until_write("a");
    ck_assert_uint_eq(now_ms - written_ms, _i == 0 ? 5 * EVERY_MS : 1000 + 2 * HELLO_MS);
}

START_TEST(e7_the_pause_between_reads_doubles_up_to_a_limit)
{
    static const uint64_t times_s[][7] = {{0, 10, 30, 70, 130, 190, 250}, {0, 1, 3, 7, 15, 25, 35}};
    begin(GLBP_STANDING_QUORUM, 0);
    for (size_t i = 0; i < 7; i++) {
        ck_assert(!get(_i == 0 ? "c" : NULL));
        ck_assert_uint_eq(now_ms, 1000 * times_s[_i][i]);
    }
}

START_TEST(e7_a_drain_command_causes_a_read_and_one_call_runs_at_a_time)
{
    begin(GLBP_STANDING_QUORUM, 0);
    ck_assert(!get("c"));
    ck_assert(!glbp_entry_poll(&entry, 1));
    view.drain++;
    see();
    ck_assert(glbp_entry_poll(&entry, 1));
    ck_assert(!glbp_entry_poll(&entry, 3600000));
}

START_TEST(e7_a_write_without_effect_is_repeated_or_names_the_first_in_line)
{
    begin(GLBP_STANDING_QUORUM, (uint32_t)_i);
    ms_until_write("a");
    ck_assert_uint_eq(ms_until_write("a"), _i == 0 ? TURN_MS : 3 * TURN_MS);
    ck_assert_str_eq(entry.written.items[0], view.first);
}

START_TEST(e8_only_valid_values_are_read)
{
    static const char *const bad[] = {"", " \n", "1 2", "1 1", "-f", "\"1\"", "::1", "$(id)"};
    static struct glbp_values values;
    char err[GLBP_VALUES_ERROR_SIZE], text[GLBP_VALUES_TEXT_SIZE];
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
        ck_assert(!glbp_values_parse(GLBP_ENTRY_ONE, bad[i], strlen(bad[i]), &values, err));
    ck_assert(!glbp_values_parse(GLBP_ENTRY_ONE, "1\0", 2, &values, err));
    ck_assert(!glbp_values_parse(GLBP_ENTRY_SELF, "up", 2, &values, err));
    ck_assert(glbp_values_parse(GLBP_ENTRY_ALL, "b\r\na b\n", 7, &values, err));
    ck_assert_str_eq(glbp_values_text(&values, text), "a b");
}

START_TEST(e8_an_empty_output_is_an_error_that_says_what_to_print)
{
    static struct glbp_values values;
    char err[GLBP_VALUES_ERROR_SIZE];
    ck_assert(!glbp_values_parse(GLBP_ENTRY_ONE, "\n", 1, &values, err));
    ck_assert_ptr_nonnull(strstr(err, "none is only for a free address"));
}

START_TEST(e9_only_a_read_that_began_after_the_drain_and_lacks_this_host_counts)
{
    static struct glbp_values have = {.n = 1, .items = {"c"}};
    begin(GLBP_STANDING_QUORUM, 1);
    ck_assert(glbp_entry_poll(&entry, 0));
    view.in_rotation = false;
    view.drain = 2;
    view.rotation.n = 0;
    glbp_values_add(&view.rotation, "c");
    see();
    ck_assert(!glbp_entry_read(&entry, &have, 0));
    ck_assert_uint_eq(entry.vacated_for, 0);
    ck_assert(!get("b"));
    ck_assert_uint_eq(entry.vacated_for, 0);
    ck_assert(!get("c"));
    ck_assert_uint_eq(entry.vacated_for, 2);
}

START_TEST(e9_writes_for_other_hosts_do_not_prolong_the_wait_for_its_own)
{
    begin(GLBP_STANDING_QUORUM, 0);
    ck_assert(get("a"));
    glbp_entry_wrote(&entry, false, now_ms);
    view.in_rotation = false;
    view.first[0] = 'c';
    view.rotation.n = 0;
    glbp_values_add(&view.rotation, "c");
    see();
    while (now_ms < 3 * (uint64_t)TURN_MS) {
        ck_assert_uint_eq(entry.vacated_for, 0);
        ck_assert(get("a"));
        glbp_entry_wrote(&entry, false, now_ms);
    }
    ck_assert_uint_eq(entry.vacated_for, view.drain);
}

START_TEST(e10_a_wrong_entry_is_overdue_after_three_turns)
{
    begin(GLBP_STANDING_QUORUM, 5);
    ck_assert(!get("a"));
    ck_assert(!glbp_entry_is_overdue(&entry, 3 * TURN_MS - 1));
    ck_assert(glbp_entry_is_overdue(&entry, 3 * (uint64_t)TURN_MS));
}

START_TEST(e11_the_turns_begin_when_the_grace_ends)
{
    begin(GLBP_STANDING_QUORUM, 1);
    glbp_values_add(&view.failing, "a");
    see();
    ck_assert(!get("a"));
    now_ms = 4000;
    view.failing.n = _i == 0 ? 1 : 0;
    see();
    ms_until_write("a");
    ck_assert_uint_eq(now_ms - TURN_MS, _i == 0 ? GLBP_GRACE_MS : 4000);
}

TCase *entry_runner_tests(void)
{
    TCase *tests = tcase_create("runner");
    tcase_add_loop_test(tests, e1_a_host_names_itself_or_else_the_first_in_line, 0, 2);
    tcase_add_test(tests, e2_an_obstacle_stops_all_calls);
    tcase_add_loop_test(tests, e3_a_host_waits_one_turn_for_each_host_ahead, 0, 3);
    tcase_add_loop_test(tests, e3_the_turn_restarts_when_the_entry_or_the_standing_changes, 0, 2);
    tcase_add_test(tests, e3_the_turn_pauses_while_reads_fail);
    tcase_add_test(tests, e3_a_route_of_its_own_needs_no_turn);
    tcase_add_loop_test(tests, e4_the_standing_delays_a_write, 0, 4);
    tcase_add_loop_test(tests, e4_a_failed_read_or_a_new_pool_discards_the_first_read, 0, 2);
    tcase_add_loop_test(tests, e5_an_undone_write_waits_unless_the_partition_has_healed_since, 0,
                        2);
    tcase_add_loop_test(tests, e7_the_pause_between_reads_doubles_up_to_a_limit, 0, 2);
    tcase_add_test(tests, e7_a_drain_command_causes_a_read_and_one_call_runs_at_a_time);
    tcase_add_loop_test(tests, e7_a_write_without_effect_is_repeated_or_names_the_first_in_line, 0,
                        2);
    tcase_add_test(tests, e8_only_valid_values_are_read);
    tcase_add_test(tests, e8_an_empty_output_is_an_error_that_says_what_to_print);
    tcase_add_test(tests, e9_writes_for_other_hosts_do_not_prolong_the_wait_for_its_own);
    tcase_add_test(tests, e9_only_a_read_that_began_after_the_drain_and_lacks_this_host_counts);
    tcase_add_test(tests, e10_a_wrong_entry_is_overdue_after_three_turns);
    tcase_add_loop_test(tests, e11_the_turns_begin_when_the_grace_ends, 0, 2);
    return tests;
}
