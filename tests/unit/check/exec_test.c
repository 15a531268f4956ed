/* Tests exec checks: exit codes, output, timeouts and the cleanup of child processes. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/program.h"
#include "tests/support/libcheck/stopwatch.h"
#include "tests/support/old_kernel.h"
#include "tests/unit/check/fixture.h"

#define ENDLESS "timed out"

static char dir[] = "/tmp/glbp-exec-XXXXXX";
static char path[64];
static char *argv[4];

static void open_dir(void)
{
    ck_assert_ptr_nonnull(mkdtemp(dir));
    snprintf(path, sizeof(path), "%s/it", dir);
    fixture_open();
}

static void close_dir(void)
{
    fixture_close();
    unlink(path);
    rmdir(dir);
}

static struct glbp_check_config *add(const char *program)
{
    struct glbp_check_config *check = fixture_add(0, "x", GLBP_CHECK_EXEC, program);
    argv[0] = check->target;
    check->argv = argv;
    check->argv_n = 1;
    return check;
}

static struct glbp_check_config *add_script(const char *script)
{
    static char option[] = "-c";
    struct glbp_check_config *check = add("/bin/sh");
    argv[1] = option;
    argv[2] = (char *)(uintptr_t)script;
    check->argv_n = 3;
    return check;
}

/* The PID that a script wrote to `path`, or 0 if it has not yet. */
static pid_t read_pid(void)
{
    FILE *file = fopen(path, "r");
    char line[20] = "";
    if (file == NULL)
        return 0;
    if (fgets(line, sizeof(line), file) == NULL || strchr(line, '\n') == NULL)
        line[0] = '\0';
    fclose(file);
    return (pid_t)strtol(line, NULL, 10);
}

/* False for a zombie, for which kill() still succeeds. */
static bool is_gone(pid_t pid)
{
    return kill(pid, 0) != 0 && errno == ESRCH;
}

static const struct {
    const char *script;
    enum glbp_verdict verdict;
    const char *text;
} scripts[] = {
    {"exit 0", GLBP_VERDICT_UP, "exit code 0"},
    {"echo LOAD OK; echo more", GLBP_VERDICT_UP, "exit code 0: LOAD OK"},
    {"echo; echo DISK CRITICAL; exit 2", GLBP_VERDICT_DOWN, "exit code 2: DISK CRITICAL"},
    {"echo no such thing >&2; exit 3", GLBP_VERDICT_DOWN, "exit code 3: no such thing"},
    {"printf 'a\\tb\\033[2J'", GLBP_VERDICT_UP, "exit code 0: a b [2J"},
    {"kill -SEGV $$", GLBP_VERDICT_DOWN, "terminated by signal 11"},
    /* The child must not inherit the agent's ignored and blocked signals. */
    {"kill -PIPE $$; echo alive", GLBP_VERDICT_DOWN, "terminated by signal 13"},
    {"yes | head -c 70000", GLBP_VERDICT_UP, "exit code 0: y"},
    {"yes", GLBP_VERDICT_DOWN, "killed: " ENDLESS},
    {"trap '' TERM; sleep 60", GLBP_VERDICT_DOWN, "killed: " ENDLESS},
    {"[ ! -e /proc/self/fd/77 ]", GLBP_VERDICT_UP, "exit code 0"},
    {"read x; [ $? = 1 ]", GLBP_VERDICT_UP, "exit code 0"},
};

START_TEST(exit_code_sets_verdict_and_first_line_sets_text)
{
    ck_assert_int_eq(dup2(1, 77), 77);
    add_script(scripts[_i].script)->timeout_ms = strstr(scripts[_i].text, ENDLESS) ? 600 : 30000;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", scripts[_i].verdict));
    ck_assert_str_eq(fixture_check("x")->text, scripts[_i].text);
}
END_TEST

static void ignore_sigchld(void)
{
    ck_assert(signal(SIGCHLD, SIG_IGN) != SIG_ERR);
}

/* A program that ignored it too would get no status from its own children. */
START_TEST(program_does_not_inherit_an_ignored_sigchld)
{
    static char pattern[] = "^SigIgn:.*[02468ace]....$"; /* bit 16 is clear */
    static char status[] = "/proc/self/status";
    struct glbp_check_config *check = add("/bin/grep");
    argv[1] = pattern;
    argv[2] = status;
    check->argv_n = 3;
    check->timeout_ms = 30000;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
    ck_assert_ptr_nonnull(strstr(fixture_check("x")->text, "exit code 0: SigIgn:"));
}
END_TEST

/* The kernel discards the status of a child that exits while SIGCHLD is ignored. */
START_TEST(lost_exit_status_is_no_result)
{
    char script[256];
    snprintf(script, sizeof(script), "echo $$ >%s; while [ -e %s ]; do sleep 0.05; done; exit 1",
             path, path);
    add_script(script)->timeout_ms = 30000;
    fixture_start();
    fixture_until(9000, read_pid() != 0);
    ignore_sigchld();
    ck_assert_int_eq(unlink(path), 0);
    fixture_until(9000, fixture_runs("x") == 1);
    ck_assert_str_eq(fixture_check("x")->text, "no result: the program's exit status was lost");
    ck_assert(fixture_has_verdict("x", GLBP_VERDICT_UNKNOWN));
}
END_TEST

START_TEST(program_inherits_the_environment_but_cannot_notify_systemd)
{
    setenv("NOTIFY_SOCKET", "/nonexistent/notify", 1);
    setenv("WATCHDOG_PID", "1", 1);
    setenv("WATCHDOG_USEC", "30000000", 1);
    setenv("NOTIFY_SOCKET_OF_APP", "kept", 1);
    add_script("echo ${NOTIFY_SOCKET-no} ${WATCHDOG_PID-no} ${WATCHDOG_USEC-no} "
               "$NOTIFY_SOCKET_OF_APP")
        ->timeout_ms = 30000;
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
    ck_assert_str_eq(fixture_check("x")->text, "exit code 0: no no no kept");
    ck_assert_pstr_eq(getenv("NOTIFY_SOCKET"), "/nonexistent/notify"); /* for the watchdog */
}
END_TEST

START_TEST(long_output_is_truncated_at_character_boundary)
{
    char wide[] = "for i in 1 2 3 4 5; do printf 'x\xc3\xa4\xc3\xb6\xc3\xbc\xc3\xa4\xc3\xb6\xc3\xbc"
                  "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\xa4\xc3\xb6\xc3\xbc'; done";
    add_script(wide);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_UP));
    const char *text = fixture_check("x")->text;
    size_t len = strlen(text);
    ck_assert_uint_ge(len, 100);
    /* The last character is complete. */
    ck_assert_int_eq((unsigned char)text[len - 2] & 0xe0, 0xc0);
}
END_TEST

#define NO_INTERPRETER                                                                             \
    "cannot be started: the interpreter in its first line does not exist, or its line ends are "   \
    "CRLF: use LF"

static const struct {
    const char *content; /* NULL: the file does not exist */
    mode_t mode;
    const char *text;
} files[] = {
    {NULL, 0, "cannot be started: No such file or directory"},
    {"#!/bin/sh\n", 0644, "cannot be started: it is not executable: chmod +x"},
    {"#!/no/such/shell\n", 0755, NO_INTERPRETER},
    {"#!/bin/sh\r\nexit 0\r\n", 0755, NO_INTERPRETER},
    {"exit 0\n", 0755,
     "cannot be started: it is neither a binary of this machine nor a script that begins with #!"},
};

START_TEST(start_failure_is_down_with_reason)
{
    if (files[_i].content != NULL) {
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        size_t len = strlen(files[_i].content);
        ck_assert_int_eq(write(fd, files[_i].content, len), (ssize_t)len);
        close(fd);
        ck_assert_int_eq(chmod(path, files[_i].mode), 0);
    }
    add(path);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("x")->text, files[_i].text);
}
END_TEST

START_TEST(directory_cannot_be_executed)
{
    add(dir);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("x")->text, "cannot be started: it is a directory");
}
END_TEST

/* The test is a subreaper, so it adopts orphans as the agent does as PID 1 of a container. */
static bool is_reaped(void)
{
    glbp_program_reap();
    return read_pid() != 0 && is_gone(read_pid());
}

/* Many scripts use `timeout`, which leaves the process group like this. */
START_TEST(child_outside_process_group_is_reaped)
{
    ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    char script[128];
    snprintf(script, sizeof(script), "setsid sleep 0.3 & echo $! >%s; sleep 0.1", path);
    add_script(script)->interval_ms = 60000;
    fixture.check_configs[0][0].fast_interval_ms = 60000;
    fixture_start();
    fixture_until(9000, is_reaped());
}
END_TEST

START_TEST(children_are_killed_with_program)
{
    ck_assert_int_eq(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    char script[128];
    snprintf(script, sizeof(script), "sleep 1000 & echo $! >%s; %s", path,
             _i == 0 ? "exit 0" : "wait");
    /* The script must have time to write the PID before it is killed. */
    add_script(script)->timeout_ms = _i == 0 ? 30000 : 2500;
    fixture.check_configs[0][0].interval_ms = fixture.check_configs[0][0].fast_interval_ms = 60000;
    fixture_start();
    fixture_until(9000, fixture_runs("x") == 1);
    ck_assert_str_eq(fixture_check("x")->text, _i == 0 ? "exit code 0" : "killed: " ENDLESS);
    fixture_until(9000, is_reaped());
}
END_TEST

/* Case 0 removes the check by a reload, and case 1 stops the checks. */
START_TEST(cancelled_program_is_killed)
{
    char script[128];
    snprintf(script, sizeof(script), "echo $$ >%s; sleep 1000", path);
    add_script(script)->timeout_ms = 60000;
    fixture_start();
    fixture_until(9000, read_pid() != 0);
    if (_i == 0) {
        fixture.groups[0].checks_n = 0;
        fixture_reload();
    } else {
        glbp_checks_stop(fixture.checks);
        fixture.checks = NULL;
    }
    fixture_until(9000, is_gone(read_pid()));
}
END_TEST

START_TEST(a_program_that_cannot_be_killed_is_not_started_twice)
{
    add(FIXTURE_HANGING_PATH)->timeout_ms = 100; /* the job's thread hangs in stat() */
    fixture_start();
    fixture_until(9000, fixture_has_verdict("x", GLBP_VERDICT_DOWN));
    fixture_until(9000, strstr(fixture_check("x")->text, "but still running") != NULL);
    fixture_until(9000, fixture_runs("x") >= 6);
    ck_assert_uint_eq(fixture_hanging_stats(), 1);
    fixture_unhang();
    fixture_until(9000, strncmp(fixture_check("x")->text, "cannot be started: No such", 26) == 0);
}
END_TEST

/* The first run hangs in stat() of the missing program, so the second starts its program late. */
START_TEST(a_program_that_starts_late_is_killed_when_its_run_times_out)
{
    char shell[64];
    snprintf(shell, sizeof(shell), "%s" FIXTURE_HANGING_PATH, dir);
    char script[128];
    snprintf(script, sizeof(script), "echo $$ >%s; exec sleep 1000", path);
    add_script(script)->timeout_ms = 1500;
    argv[0] = shell;
    fixture_start();
    fixture_until(9000, fixture_runs("x") >= 1 && fixture_hanging_stats() == 1);
    fixture_run(900);
    ck_assert_int_eq(symlink("/bin/sh", shell), 0);
    fixture_unhang();

    pid_t pid;
    fixture_until(9000, (pid = read_pid()) != 0);
    unsigned runs = fixture_runs("x");
    fixture_until(9000, fixture_runs("x") > runs);
    stopwatch_start();
    fixture_until(9000, is_gone(pid));
    ck_assert_uint_lt(stopwatch_stop_ms(), 600);
    ck_assert_int_eq(unlink(shell), 0);
}
END_TEST

Suite *check_exec_suite(void)
{
    Suite *suite = suite_create("check exec");
    TCase *tcase = tcase_create("exec");
    tcase_add_checked_fixture(tcase, open_dir, close_dir);
    tcase_set_timeout(tcase, 30);
    tcase_add_loop_test(tcase, exit_code_sets_verdict_and_first_line_sets_text, 0,
                        sizeof(scripts) / sizeof(scripts[0]));
    tcase_add_test(tcase, program_inherits_the_environment_but_cannot_notify_systemd);
    tcase_add_test(tcase, long_output_is_truncated_at_character_boundary);
    tcase_add_loop_test(tcase, start_failure_is_down_with_reason, 0,
                        sizeof(files) / sizeof(files[0]));
    tcase_add_test(tcase, directory_cannot_be_executed);
    tcase_add_test(tcase, child_outside_process_group_is_reaped);
    tcase_add_loop_test(tcase, children_are_killed_with_program, 0, 2);
    tcase_add_loop_test(tcase, cancelled_program_is_killed, 0, 2);
    tcase_add_test(tcase, a_program_that_cannot_be_killed_is_not_started_twice);
    tcase_add_test(tcase, a_program_that_starts_late_is_killed_when_its_run_times_out);
    tcase_add_test(tcase, lost_exit_status_is_no_result);
    suite_add_tcase(suite, tcase);

    TCase *ignored = tcase_create("exec under a parent that ignores SIGCHLD");
    tcase_add_checked_fixture(ignored, ignore_sigchld, NULL);
    tcase_add_checked_fixture(ignored, open_dir, close_dir);
    tcase_set_timeout(ignored, 30);
    tcase_add_loop_test(ignored, exit_code_sets_verdict_and_first_line_sets_text, 0,
                        sizeof(scripts) / sizeof(scripts[0]));
    tcase_add_test(ignored, program_does_not_inherit_an_ignored_sigchld);
    suite_add_tcase(suite, ignored);

    TCase *polled = tcase_create("exec without pidfd");
    tcase_add_checked_fixture(polled, use_old_kernel, NULL);
    tcase_add_checked_fixture(polled, open_dir, close_dir);
    tcase_set_timeout(polled, 30);
    tcase_add_loop_test(polled, exit_code_sets_verdict_and_first_line_sets_text, 0,
                        sizeof(scripts) / sizeof(scripts[0]));
    tcase_add_loop_test(polled, children_are_killed_with_program, 0, 2);
    suite_add_tcase(suite, polled);
    return suite;
}
