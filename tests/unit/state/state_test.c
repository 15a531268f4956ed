/* Tests what the state store restores after a restart, and what it ignores. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "proto/err.h"
#include "tests/unit/state/state_test.h"

#define WALL_MS STATE_WALL_MS

/* ---- restored state ---- */

START_TEST(first_start_creates_file)
{
    struct glbp_table got = fixture_storage();
    fixture_capture_log();
    struct glbp_state_store *store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS);
    ck_assert_uint_eq(glbp_state_term(store, 10), 0);
    ck_assert(!glbp_state_table(store, 10, 8, &got));
    glbp_state_stop(store);
    ck_assert_uint_eq(fixture_log_count("\n"), 1);
    ck_assert_uint_eq(fixture_log_count("%GLBP-5-STATE: there is no state file"), 1);
    ck_assert_int_eq(access(fixture_file_path, F_OK), 0);
    ck_assert_int_ne(access(fixture_temp_path, F_OK), 0);
}
END_TEST

START_TEST(restart_restores_terms_and_tables)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    const struct glbp_group_status no_table = {.incarnation = WALL_MS + 5, .term = 9};
    struct glbp_table empty = {.stamp = {.term = 0}};
    struct glbp_table got = fixture_storage();
    fixture_put(store, 10, 7, 3);
    fixture_put(store, 11, 8, 4);
    glbp_state_put(store, 12, &no_table, &empty);
    glbp_state_stop(store);
    struct stat st;
    ck_assert_int_eq(stat(fixture_file_path, &st), 0);
    ck_assert_uint_eq(st.st_mode & 0777, 0600);

    fixture_capture_log();
    store = fixture_open(WALL_MS - 3600000); /* the clock went back */
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS + 6);
    ck_assert_uint_eq(glbp_state_term(store, 10), 7);
    ck_assert_uint_eq(glbp_state_term(store, 11), 8);
    ck_assert_uint_eq(glbp_state_term(store, 12), 9);
    ck_assert_uint_eq(glbp_state_term(store, 13), 0);
    ck_assert(glbp_state_table(store, 10, 8, &got));
    ck_assert_uint_eq(got.stamp.version, 3);
    ck_assert_str_eq(got.stamp.avg, "bff-1");
    ck_assert_uint_eq(got.n, 2);
    ck_assert_str_eq(got.gateways[1].node, "bff-2");
    ck_assert_uint_eq(got.gateways[1].slot, 2);
    ck_assert_uint_eq(fixture_loaded_version(store, 11), 4);
    ck_assert(!glbp_state_table(store, 12, 8, &got));
    ck_assert_uint_eq(fixture_log_count("\n"), 0);
    ck_assert(!glbp_state_table(store, 10, 1, &got)); /* max_members was lowered */
    ck_assert_uint_eq(fixture_log_count("the table of group 10 is not used"), 1);
    /* Groups that are not updated stay in the file. */
    fixture_put(store, 10, 20, 1);
    glbp_state_stop(store);
    store = fixture_open(WALL_MS + 100000);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS + 100000);
    ck_assert_uint_eq(glbp_state_term(store, 10), 20);
    ck_assert_uint_eq(fixture_loaded_version(store, 11), 4);
    ck_assert_uint_eq(glbp_state_term(store, 12), 9);
    glbp_state_stop(store);
}
END_TEST

/* An agent killed right after startup gets a new incarnation, even if the clock has not moved. */
START_TEST(incarnation_is_persisted_before_use)
{
    uint64_t begun_ms = glbp_clock_mono_ms();
    struct glbp_state_store *first = fixture_open(WALL_MS), *next;
    struct glbp_state_status status;
    glbp_state_status(first, &status);
    if (status.writes == 0) /* the wait for a busy disk timed out */
        ck_assert_uint_ge(glbp_clock_mono_ms() - begun_ms, 500);
    while (status.writes == 0) {
        usleep(1000);
        glbp_state_status(first, &status);
    }
    next = fixture_open(WALL_MS);
    ck_assert_uint_gt(glbp_state_incarnation(next), glbp_state_incarnation(first));
    glbp_state_stop(first);
    glbp_state_stop(next);
}
END_TEST

static void command(struct glbp_state_store *store, struct glbp_commands commands)
{
    const struct glbp_group_status status = {
        .incarnation = WALL_MS, .term = 7, .commands = commands};
    struct glbp_table table = fixture_table(7, 3);
    glbp_state_put(store, 10, &status, &table);
}

/* A command alone triggers a write, and persists until it is cleared (rule G3). */
START_TEST(g3_commands_outlive_a_restart)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    command(store, (struct glbp_commands){});
    fixture_await(store, 2, 0, 0);
    command(store, (struct glbp_commands){.drain = true});
    fixture_await(store, 3, 0, 0);
    command(store, (struct glbp_commands){.drain = true, .has_weight = true, .weight = 40});
    fixture_await(store, 4, 0, 0);
    command(store, (struct glbp_commands){.drain = true, .has_weight = true, .weight = 41});
    glbp_state_stop(store);
    for (int restart = 0; restart < 2; restart++) { /* also survives a run without any update */
        store = fixture_open(WALL_MS);
        ck_assert(glbp_state_commands(store, 10).drain);
        ck_assert(glbp_state_commands(store, 10).has_weight);
        ck_assert_uint_eq(glbp_state_commands(store, 10).weight, 41);
        ck_assert(!glbp_state_commands(store, 11).drain);
        glbp_state_stop(store);
    }
    store = fixture_open(WALL_MS);
    command(store, (struct glbp_commands){});
    glbp_state_stop(store);
    store = fixture_open(WALL_MS);
    ck_assert(!glbp_state_commands(store, 10).drain && !glbp_state_commands(store, 10).has_weight);
    glbp_state_stop(store);
}
END_TEST

/* Times from a broken clock are ignored and removed from the file (rule T9). */
START_TEST(t9_times_too_far_ahead_are_not_used)
{
    const uint64_t limit = WALL_MS + GLBP_AHEAD_MAX_MS;
    const struct glbp_group_status status = {.incarnation = limit + 1, .term = limit + 1};
    struct glbp_table table = fixture_table(7, 3);
    struct glbp_state_store *store = fixture_open(WALL_MS);
    fixture_put(store, 10, limit, 3);
    glbp_state_put(store, 11, &status, &table);
    glbp_state_stop(store);
    fixture_capture_log();
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS);
    ck_assert_uint_eq(glbp_state_term(store, 10), limit);
    ck_assert_uint_eq(glbp_state_term(store, 11), 0);
    ck_assert_uint_eq(fixture_loaded_version(store, 11), 3);
    ck_assert_uint_eq(fixture_log_count("more than 100 years ahead of the clock"), 1);
    fixture_put(store, 11, 8, 4);
    glbp_state_stop(store);
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_term(store, 11), 8);
    ck_assert_uint_eq(fixture_log_count("\n"), 1);
    glbp_state_stop(store);
}
END_TEST

START_TEST(term_never_decreases)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    fixture_put(store, 10, 7, 3);
    fixture_put(store, 10, 5, 4);
    glbp_state_stop(store);
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_term(store, 10), 7);
    glbp_state_stop(store);
}
END_TEST

START_TEST(store_works_without_directory)
{
    struct glbp_state_store *store = glbp_state_open(NULL, "bff-1", WALL_MS);
    struct glbp_state_status status = {.error = 1};
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS);
    fixture_put(store, 10, 7, 3);
    glbp_state_status(store, &status);
    ck_assert_int_eq(status.error, 0);
    glbp_state_stop(store);
    glbp_state_stop(NULL);
}
END_TEST

START_TEST(file_of_another_node_is_ignored)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    fixture_put(store, 10, 7, 3);
    glbp_state_stop(store);
    fixture_capture_log();
    store = glbp_state_open(fixture_dir, "bff-2", 5);
    ck_assert_uint_eq(glbp_state_incarnation(store), 5);
    ck_assert_uint_eq(glbp_state_term(store, 10), 0);
    ck_assert_uint_eq(fixture_log_count("\n"), 1);
    ck_assert_uint_eq(fixture_log_count("was written by node bff-1, this one is bff-2"), 1);
    glbp_state_stop(store);
}
END_TEST

START_TEST(missing_directory_is_created)
{
    char inner[64];
    snprintf(inner, sizeof(inner), "%s/inner", fixture_dir);
    struct glbp_state_store *store = glbp_state_open(inner, "bff-1", WALL_MS);
    glbp_state_stop(store);
    struct stat st;
    ck_assert_int_eq(stat(inner, &st), 0);
    ck_assert_uint_eq(st.st_mode & 0777, 0750);
    char path[80];
    snprintf(path, sizeof(path), "%s/state", inner);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(inner), 0);
}
END_TEST

/* ---- damage ---- */

static void write_state(const void *bytes, size_t len)
{
    int fd = open(fixture_file_path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, bytes, len), (ssize_t)len);
    close(fd);
}

/* Damage is logged once, and the file is valid again afterwards. */
START_TEST(damaged_file_is_replaced)
{
    static const size_t cuts[] = {0, 3, 11, 43, 44, 60};
    size_t len;
    uint8_t *bytes = state_sealed(&len);
    write_state(bytes, _i < 6 ? cuts[_i] : len);
    if (_i == 6) {
        unlink(fixture_file_path);
        ck_assert_int_eq(mkdir(fixture_file_path, 0700), 0);
    }
    if (_i == 7) {
        unlink(fixture_file_path);
        ck_assert_int_eq(mkfifo(fixture_file_path, 0600), 0);
    }
    free(bytes);
    fixture_capture_log();
    struct glbp_state_store *store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS);
    ck_assert_uint_eq(fixture_log_count("\n"),
                      _i == 6 ? 2 : 1); /* writing over a directory fails too */
    ck_assert_uint_eq(fixture_log_count("%GLBP-4-STATE: state file"), _i == 6 ? 2 : 1);
    glbp_state_stop(store);
    rmdir(fixture_file_path);
    if (_i == 6)
        return;
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS + 1);
    glbp_state_stop(store);
}
END_TEST

/* A file from a newer glbpd is reported as such, not as damaged. */
START_TEST(newer_format_is_reported)
{
    size_t len;
    uint8_t *bytes = state_sealed(&len);
    bytes[7]++;
    write_state(bytes, len);
    free(bytes);
    fixture_capture_log();
    glbp_state_stop(fixture_open(WALL_MS));
    ck_assert_uint_eq(fixture_log_count("\n"), 1);
    ck_assert_uint_eq(fixture_log_count("has format 3, this version of glbpd reads format 2"), 1);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("state");
    TCase *tcase = tcase_create("state");
    SRunner *runner = srunner_create(suite);
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, fixture_make_dir, fixture_remove_dir);
    tcase_add_test(tcase, first_start_creates_file);
    tcase_add_test(tcase, restart_restores_terms_and_tables);
    tcase_add_test(tcase, incarnation_is_persisted_before_use);
    tcase_add_test(tcase, g3_commands_outlive_a_restart);
    tcase_add_test(tcase, t9_times_too_far_ahead_are_not_used);
    tcase_add_test(tcase, term_never_decreases);
    tcase_add_test(tcase, store_works_without_directory);
    tcase_add_test(tcase, file_of_another_node_is_ignored);
    tcase_add_test(tcase, missing_directory_is_created);
    tcase_add_loop_test(tcase, damaged_file_is_replaced, 0, 8);
    tcase_add_test(tcase, newer_format_is_reported);
    suite_add_tcase(suite, tcase);
    suite_add_tcase(suite, state_disk_tests());
    suite_add_tcase(suite, state_file_tests());
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
