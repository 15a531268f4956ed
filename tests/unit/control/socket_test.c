/* Tests the socket file's permissions, and the handling of existing files at its path. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "tests/unit/control/fixture.h"

static struct control_fixture fixture;

static mode_t mode_of(const char *path)
{
    struct stat st;
    ck_assert_int_eq(lstat(path, &st), 0);
    return st.st_mode & 07777;
}

static bool exists(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0;
}

/* Closes the socket but keeps the loop, so that another can be opened at the same path. */
static void close_socket(void)
{
    glbp_control_close(fixture.control, NULL, NULL);
    uv_run(&fixture.loop, UV_RUN_DEFAULT);
}

static void finish(void)
{
    ck_assert_int_eq(uv_loop_close(&fixture.loop), 0);
    fixture_remove(&fixture);
}

static void assert_open_fails(int error, const char *why)
{
    ck_assert_int_eq(fixture_try_open(&fixture, 0), error);
    ck_assert_ptr_null(fixture.control);
    ck_assert_msg(strstr(fixture.err, why) != NULL, "%s", fixture.err);
}

START_TEST(permissions_do_not_depend_on_umask)
{
    static const mode_t umasks[] = {0000, 0022, 0077, 0177};

    mode_t before = umask(umasks[_i]);
    fixture_open(&fixture, 0);
    ck_assert_uint_eq(umask(before), umasks[_i]); /* the umask was restored */
    char run[128];
    snprintf(run, sizeof(run), "%s/run", fixture.dir);
    ck_assert_uint_eq(mode_of(run), 0750);
    ck_assert_uint_eq(mode_of(fixture.path), 0660);
    ck_assert_uint_eq(fixture_mode_at_bind(), 0660); /* not set by a later chmod() */
    close_socket();
    ck_assert(!exists(fixture.path));
    finish();
}
END_TEST

START_TEST(existing_directory_keeps_its_mode)
{
    fixture_open(&fixture, 0);
    close_socket();
    char run[128];
    snprintf(run, sizeof(run), "%s/run", fixture.dir);
    ck_assert_int_eq(chmod(run, 0700), 0);
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0);
    ck_assert_uint_eq(mode_of(run), 0700);
    close_socket();
    finish();
}
END_TEST

START_TEST(locked_directory_does_not_hang_startup)
{
    fixture_open(&fixture, 0);
    close_socket();
    char run[128];
    snprintf(run, sizeof(run), "%s/run", fixture.dir);
    int fd = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    ck_assert_int_eq(flock(fd, LOCK_EX), 0);
    assert_open_fails(-EWOULDBLOCK, "another process holds its lock");
    close(fd);
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0);
    close_socket();
    finish();
}
END_TEST

START_TEST(a_stale_socket_is_replaced)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd, dead = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    fixture_open(&fixture, 0);
    close_socket();
    snprintf(address.sun_path, sizeof(address.sun_path), "%.107s", fixture.path);
    ck_assert_int_eq(bind(dead, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(dead, 1), 0);
    close(dead); /* as after kill -9 */
    ck_assert(exists(fixture.path));
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0);
    fd = fixture_connect(&fixture);
    ck_assert_ptr_nonnull(strstr(fixture_request(&fixture, fd, "{\"cmd\":\"status\"}"), "bff-1"));
    close(fd);
    ck_assert_uint_eq(mode_of(fixture.path), 0660);
    close_socket();
    finish();
}
END_TEST

START_TEST(a_live_agent_is_left_alone)
{
    fixture_open(&fixture, 0);
    struct glbp_control *first = fixture.control;
    assert_open_fails(UV_EADDRINUSE, "another agent uses this socket");
    fixture.control = first;
    int fd = fixture_connect(&fixture);
    ck_assert_ptr_nonnull(strstr(fixture_request(&fixture, fd, "{\"cmd\":\"status\"}"), "bff-1"));
    close(fd);
    close_socket();
    finish();
}
END_TEST

START_TEST(a_live_agent_with_a_full_backlog_is_left_alone)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int busy = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), waiting[8];
    fixture_open(&fixture, 0);
    close_socket();
    snprintf(address.sun_path, sizeof(address.sun_path), "%.107s", fixture.path);
    ck_assert_int_eq(bind(busy, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(busy, 1), 0);
    for (int i = 0; i < 8; i++) {
        waiting[i] = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (connect(waiting[i], (struct sockaddr *)&address, sizeof(address)) != 0)
            ck_assert_int_eq(errno, EAGAIN);
    }
    assert_open_fails(UV_EADDRINUSE, "another agent uses this socket");
    for (int i = 0; i < 8; i++)
        close(waiting[i]);
    close(busy);
    finish();
}
END_TEST

START_TEST(a_symbolic_link_is_refused)
{
    fixture_open(&fixture, 0);
    close_socket();
    char target[128];
    snprintf(target, sizeof(target), "%s/run/target", fixture.dir);
    ck_assert_int_eq(symlink(target, fixture.path), 0);
    assert_open_fails(UV_EEXIST,
                      "is a symbolic link"); /* dangling: its target must not be created */
    ck_assert(!exists(target));
    int fd = open(target, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    close(fd);
    assert_open_fails(UV_EEXIST, "is a symbolic link"); /* the target must survive */
    ck_assert(exists(target));
    ck_assert(exists(fixture.path));
    unlink(target);
    finish();
}
END_TEST

START_TEST(a_plain_file_is_refused)
{
    fixture_open(&fixture, 0);
    close_socket();
    int fd = open(fixture.path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    ck_assert_int_ge(fd, 0);
    close(fd);
    assert_open_fails(UV_EEXIST, "is not a socket");
    ck_assert(exists(fixture.path));
    finish();
}
END_TEST

START_TEST(close_keeps_socket_of_another_agent)
{
    fixture_open(&fixture, 0);
    struct glbp_control *first = fixture.control;
    ck_assert_int_eq(unlink(fixture.path), 0); /* the file is deleted, and another agent starts */
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0);
    glbp_control_close(first, NULL, NULL);
    ck_assert(exists(fixture.path));
    close_socket();
    ck_assert(!exists(fixture.path));
    finish();
}
END_TEST

START_TEST(invalid_paths_are_rejected)
{
    char good[sizeof(fixture.path)];
    fixture_open(&fixture, 0);
    close_socket();
    memcpy(good, fixture.path, sizeof(good));
    memset(fixture.path, 'x', 108);
    fixture.path[108] = '\0';
    assert_open_fails(UV_ENAMETOOLONG, "the path has 108 bytes, a Unix socket allows 1 to 107");
    fixture.path[0] = '\0';
    assert_open_fails(UV_ENAMETOOLONG, "the path has 0 bytes");
    snprintf(fixture.path, sizeof(fixture.path), "%s/no/such/control.sock", fixture.dir);
    assert_open_fails(UV_ENOENT, "cannot be created: No such file or directory");
    memcpy(fixture.path, good, sizeof(good));
    finish();
}
END_TEST

Suite *control_socket_suite(void)
{
    Suite *suite = suite_create("control socket file");
    TCase *tcase = tcase_create("file");
    tcase_add_loop_test(tcase, permissions_do_not_depend_on_umask, 0, 4);
    tcase_add_test(tcase, existing_directory_keeps_its_mode);
    tcase_add_test(tcase, locked_directory_does_not_hang_startup);
    tcase_add_test(tcase, a_stale_socket_is_replaced);
    tcase_add_test(tcase, a_live_agent_is_left_alone);
    tcase_add_test(tcase, a_live_agent_with_a_full_backlog_is_left_alone);
    tcase_add_test(tcase, a_symbolic_link_is_refused);
    tcase_add_test(tcase, a_plain_file_is_refused);
    tcase_add_test(tcase, close_keeps_socket_of_another_agent);
    tcase_add_test(tcase, invalid_paths_are_rejected);
    suite_add_tcase(suite, tcase);
    return suite;
}
