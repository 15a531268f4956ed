/* Tests the state store on failing, full, read-only and hung disks. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/writer.h"
#include "tests/support/libcheck/stopwatch.h"
#include "tests/support/skip.h"
#include "tests/unit/state/state_test.h"

#define WALL_MS STATE_WALL_MS

/* The failure and the recovery are each logged once, and the retry writes the latest state. */
START_TEST(write_is_retried_until_directory_is_usable)
{
    ck_assert_int_eq(rmdir(fixture_dir), 0);
    close(open(fixture_dir, O_CREAT | O_WRONLY, 0600));
    fixture_capture_log();
    struct glbp_state_store *store = fixture_open(WALL_MS);
    fixture_await(store, 0, 1, ENOTDIR);
    fixture_put(store, 10, 7, 3);
    unlink(fixture_dir);
    ck_assert_int_eq(mkdir(fixture_dir, 0700), 0);
    fixture_await(store, 1, 1, 0);
    ck_assert_uint_eq(fixture_log_count("cannot be written: Not a directory"), 1);
    ck_assert_uint_eq(fixture_log_count("is writable again"), 1);
    glbp_state_stop(store);
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_term(store, 10), 7);
    glbp_state_stop(store);
}
END_TEST

/* Asserts that writes fail with `error`, are logged once and leave no temporary file. */
static void assert_write_fails(int error)
{
    fixture_capture_log();
    struct glbp_state_store *store = fixture_open(WALL_MS + 10);
    fixture_await(store, 0, 1, error);
    fixture_put(store, 10, 9, 9);
    struct glbp_state_status status;
    glbp_state_status(store, &status);
    ck_assert_uint_eq(status.writes, 0);
    glbp_state_stop(store);
    ck_assert_uint_eq(fixture_log_count("cannot be written"), 1);
    ck_assert_int_ne(access(fixture_temp_path, F_OK), 0);
}

static void check_old_file(void)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    ck_assert_uint_eq(glbp_state_incarnation(store), WALL_MS + 1);
    ck_assert_uint_eq(glbp_state_term(store, 10), 7);
    ck_assert_uint_eq(fixture_loaded_version(store, 10), 3);
    glbp_state_stop(store);
}

static void write_old_file(void)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    fixture_put(store, 10, 7, 3);
    glbp_state_stop(store);
}

/* Uses a real tmpfs in a private mount namespace. */
START_TEST(full_or_read_only_disk_keeps_old_file)
{
    char block[4096] = {1};
    if (unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount("none", fixture_dir, "tmpfs", 0, "size=32k,mode=700") != 0) {
        report_skip("mounting a file system needs root");
        return;
    }
    write_old_file();
    char filler[128];
    snprintf(filler, sizeof(filler), "%s/filler", fixture_dir);
    int fd = open(filler, O_WRONLY | O_CREAT, 0600);
    while (write(fd, block, sizeof(block)) > 0)
        ;
    close(fd);
    assert_write_fails(ENOSPC);
    unlink(filler);
    ck_assert_int_eq(mount("none", fixture_dir, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    assert_write_fails(EROFS);
    ck_assert_int_eq(mount("none", fixture_dir, NULL, MS_REMOUNT, NULL), 0);
    check_old_file();
    ck_assert_int_eq(umount2(fixture_dir, MNT_DETACH), 0);
}
END_TEST

/*
 * A FIFO without a reader simulates a hung disk. Updates and status queries must not block, and
 * stopping may take only a second.
 */
START_TEST(hung_disk_does_not_block_caller)
{
    write_old_file();
    ck_assert_int_eq(mkfifo(fixture_temp_path, 0600), 0);
    fixture_capture_log();
    stopwatch_start();
    struct glbp_state_store *store = fixture_open(WALL_MS + 10);
    usleep(100000);
    for (uint64_t version = 1; version <= 100; version++)
        fixture_put(store, 10, 9, version);
    struct glbp_state_status status;
    glbp_state_status(store, &status);
    ck_assert_uint_eq(status.writes, 0);
    glbp_state_stop(store);
    ck_assert_uint_lt(stopwatch_stop_ms(), 3000);
    ck_assert_uint_eq(fixture_log_count("the write timed out"), 1);
}
END_TEST

/* ---- an abandoned writer thread ---- */

static pthread_key_t at_end;
static atomic_bool is_abandoned, has_ended;

static void on_end(void *value)
{
    (void)value;
    has_ended = true;
}

static void write_slowly(struct glbp_writer *writer)
{
    pthread_setspecific(at_end, writer);
    pthread_mutex_unlock(&writer->lock);
    while (!is_abandoned)
        usleep(1000);
    pthread_mutex_lock(&writer->lock);
}

/* A thread's exit runs library destructors, which is unsafe once the process is shutting down. */
START_TEST(abandoned_writer_thread_never_exits)
{
    static struct glbp_writer writer = {.lock = PTHREAD_MUTEX_INITIALIZER};
    ck_assert_int_eq(pthread_key_create(&at_end, on_end), 0);
    ck_assert_int_eq(glbp_writer_start(&writer, write_slowly), 0);
    ck_assert(!glbp_writer_stop(&writer));
    is_abandoned = true;
    stopwatch_sleep_ms(500);
    ck_assert(!has_ended);
}
END_TEST

/* A thousand updates cause a few writes, ending with the newest. Identical updates cause none. */
START_TEST(updates_are_coalesced)
{
    struct glbp_state_store *store = fixture_open(WALL_MS);
    for (uint64_t version = 1; version <= 1000; version++)
        fixture_put(store, 10, 7, version);
    fixture_await(store, 2, 0, 0);
    stopwatch_sleep_ms(300);
    struct glbp_state_status status;
    glbp_state_status(store, &status);
    ck_assert_uint_le(status.writes, 20);
    for (int i = 0; i < 100; i++)
        fixture_put(store, 10, 7, 1000);
    stopwatch_sleep_ms(300);
    struct glbp_state_status later;
    glbp_state_status(store, &later);
    ck_assert_uint_eq(later.writes, status.writes);
    glbp_state_stop(store);
    store = fixture_open(WALL_MS);
    ck_assert_uint_eq(fixture_loaded_version(store, 10), 1000);
    glbp_state_stop(store);
}
END_TEST

TCase *state_disk_tests(void)
{
    TCase *tcase = tcase_create("disk");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, fixture_make_dir, fixture_remove_dir);
    tcase_add_test(tcase, write_is_retried_until_directory_is_usable);
    tcase_add_test(tcase, full_or_read_only_disk_keeps_old_file);
    tcase_add_test(tcase, hung_disk_does_not_block_caller);
    tcase_add_test(tcase, abandoned_writer_thread_never_exits);
    tcase_add_test(tcase, updates_are_coalesced);
    return tcase;
}
