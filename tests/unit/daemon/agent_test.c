/* Tests a complete agent: persistence, signals, systemd notifications and warnings. */
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "tests/support/libcheck/stopwatch.h"
#include "tests/unit/daemon/fixture.h"

/* A timer's lateness cannot exceed the agent's uptime. */
START_TEST(timer_lateness_is_within_uptime)
{
    while (agent_counter("sent") < 3)
        usleep(50000);
    json_t *status = agent_status();
    ck_assert_int_le(json_integer_value(
                         json_object_get(json_object_get(status, "counters"), "loop_late_ms_max")),
                     json_integer_value(json_object_get(status, "uptime_ms")));
    json_decref(status);
}
END_TEST

/* Sends a command and waits until its effects are on disk. Writes are 100 ms apart. */
static void command(json_t *request)
{
    json_int_t writes = agent_counter("state_writes");
    json_t *result = agent_request(request);
    ck_assert_ptr_nonnull(result);
    json_decref(result);
    while (agent_counter("state_writes") == writes)
        usleep(10000);
    json_int_t before;
    do {
        before = agent_counter("state_writes");
        stopwatch_sleep_ms(500);
    } while (agent_counter("state_writes") != before);
}

static void assert_overrides(bool drain, json_int_t weight)
{
    json_t *status = agent_status();
    json_t *group = json_array_get(json_object_get(status, "groups"), 0);
    ck_assert_int_eq(json_is_true(json_object_get(group, "commanded_drain")), drain);
    ck_assert_int_eq(json_is_true(json_object_get(group, "draining")), drain);
    ck_assert_int_eq(json_integer_value(json_object_get(group, "commanded_weight")), weight);
    json_decref(status);
}

/* Rule G3. The manual weight equals the default, so only the command itself triggers a write. */
START_TEST(g3_commands_outlive_a_crash)
{
    while (agent_counter("sent") < 20) /* wait for the election and its state writes */
        usleep(50000);
    command(json_pack("{ss, ss, si}", "cmd", "weight", "group", "web", "weight", 100));
    command(json_pack("{ss, ss}", "cmd", "drain", "group", "web"));
    agent_stop(SIGKILL);
    agent_start();
    assert_overrides(true, 100);
    command(json_pack("{ss, ss}", "cmd", "undrain", "group", "web"));
    agent_stop(SIGKILL);
    agent_start();
    assert_overrides(false, 100);
}
END_TEST

static json_int_t next_hello_ms(void)
{
    json_t *status = agent_status();
    const json_t *group = json_array_get(json_object_get(status, "groups"), 0);
    json_int_t ms = json_integer_value(json_object_get(group, "next_hello_ms"));
    json_decref(status);
    return ms;
}

/* A command triggers an immediate hello, however long hello_ms is. */
START_TEST(command_is_advertised_immediately)
{
    agent_stop(SIGTERM);
    agent_fixture.hello_ms = 60000;
    agent_start();
    for (int i = 0; i < 5; i++) {
        uint64_t end_ms = glbp_clock_mono_ms() + 5000;
        while (next_hello_ms() < 50000) { /* until a hello has just been sent */
            ck_assert_uint_lt(glbp_clock_mono_ms(), end_ms);
            usleep(10000);
        }
        json_decref(agent_request(
            json_pack("{ss, ss}", "cmd", i % 2 == 0 ? "drain" : "undrain", "group", "web")));
    }
}
END_TEST

/* If another process holds the port of http.listen, the agent still runs, and binds later. */
START_TEST(agent_runs_while_http_port_is_in_use)
{
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(addr);
    int other = socket(AF_INET, SOCK_STREAM, 0);
    bool active = false;
    ck_assert_int_eq(bind(other, (struct sockaddr *)&addr, len), 0);
    ck_assert_int_eq(listen(other, 1), 0);
    ck_assert_int_eq(getsockname(other, (struct sockaddr *)&addr, &len), 0);
    snprintf(agent_fixture.http_listen, sizeof(agent_fixture.http_listen), "127.0.0.1:%u",
             ntohs(addr.sin_port));
    char want[160];
    snprintf(want, sizeof(want), "http.listen: %s: Address already in use; another process",
             agent_fixture.http_listen);
    agent_stop(SIGTERM);
    agent_start();
    while (!active) {
        json_t *status = agent_status();
        /* It is the first, since an agent on loopback does not warn that it has no key. */
        json_t *warning = json_array_get(json_object_get(status, "warnings"), 0);
        json_t *group = json_array_get(json_object_get(status, "groups"), 0);
        ck_assert_ptr_nonnull(strstr(json_string_value(warning), want));
        active = strcmp(json_string_value(json_object_get(group, "state")), "Active") == 0;
        json_decref(status);
        usleep(50000);
    }
    (void)shutdown(other, SHUT_RDWR); /* close() is not enough: the forked agent inherited it */
    close(other);
    while (agent_warns("http.listen")) /* until a retry succeeds */
        usleep(50000);
    other = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(other, (struct sockaddr *)&addr, len), 0);
    close(other);
}
END_TEST

/* An interrupted shutdown would lose the last commands. */
START_TEST(further_signals_do_not_interrupt_shutdown)
{
    int state;
    ck_assert_int_eq(kill(agent_fixture.pid, SIGTERM), 0);
    while (waitpid(agent_fixture.pid, &state, WNOHANG) == 0) {
        (void)kill(agent_fixture.pid, SIGHUP);
        (void)kill(agent_fixture.pid, SIGTERM);
        usleep(100);
    }
    ck_assert(WIFEXITED(state) && WEXITSTATUS(state) == 0);
    agent_start(); /* for agent_teardown() */
}
END_TEST

static void assert_notified(int fd, const char *want)
{
    char line[64];
    ssize_t len = recv(fd, line, sizeof(line) - 1, 0);
    ck_assert_int_gt(len, 0);
    line[len] = '\0';
    ck_assert_str_eq(line, want);
}

START_TEST(systemd_gets_ready_watchdog_and_stopping)
{
    struct sockaddr_un addr = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    snprintf(addr.sun_path, sizeof(addr.sun_path), "%s/notify", agent_fixture.dir);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&addr, sizeof(addr)), 0);
    setenv("NOTIFY_SOCKET", addr.sun_path, 1);
    agent_stop(SIGTERM);
    agent_start();
    assert_notified(fd, "READY=1");
    assert_notified(fd, "WATCHDOG=1");
    agent_stop(SIGTERM);
    assert_notified(fd, "STOPPING=1");
    agent_start(); /* for agent_teardown() */
    close(fd);
    unlink(addr.sun_path);
}
END_TEST

/* ---- Lasting warnings. ---- */

START_TEST(unwritable_state_file_warns_until_fixed)
{
    char path[64];
    snprintf(path, sizeof(path), "%s/state", agent_fixture.dir);
    char away[64];
    snprintf(away, sizeof(away), "%s/away", agent_fixture.dir);
    while (agent_counter("sent") < 20) /* wait for the election and its state writes */
        usleep(50000);
    ck_assert_int_eq(rename(path, away), 0);
    ck_assert_int_eq(mknod(path, S_IFREG | 0600, 0), 0);
    json_decref(agent_request(json_pack("{ss, ss}", "cmd", "drain", "group", "web")));
    while (!agent_warns("the state file cannot be written: Not a directory"))
        usleep(10000);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rename(away, path), 0);
    while (agent_warns("state file"))
        usleep(50000);
}
END_TEST

START_TEST(duplicate_url_warns_until_member_exits)
{
    pid_t other = fork();
    ck_assert_int_ge(other, 0);
    if (other == 0)
        agent_run(2);
    while (!agent_warns("group web: member bff-2 (it has the same URL as this node"))
        usleep(10000);
    ck_assert_int_eq(kill(other, SIGTERM), 0);
    ck_assert_int_eq(waitpid(other, NULL, 0), other);
    while (agent_warns("bff-2"))
        usleep(10000);
}
END_TEST

START_TEST(clock_jump_causes_warning)
{
    ck_assert(!agent_warns("the clock"));
    *agent_fixture.jump_ms = -3600000;
    ck_assert(agent_warns("the clock of this host jumped by -3600 s"));
    ck_assert(agent_warns("the clock")); /* the warning persists */
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("agent");
    TCase *tcase = tcase_create("alone");
    SRunner *runner = srunner_create(suite);
    agent_fixture.jump_ms = mmap(NULL, sizeof(*agent_fixture.jump_ms), PROT_READ | PROT_WRITE,
                                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, agent_setup, agent_teardown);
    tcase_add_test(tcase, timer_lateness_is_within_uptime);
    tcase_add_test(tcase, g3_commands_outlive_a_crash);
    tcase_add_test(tcase, command_is_advertised_immediately);
    tcase_add_test(tcase, agent_runs_while_http_port_is_in_use);
    tcase_add_test(tcase, further_signals_do_not_interrupt_shutdown);
    tcase_add_test(tcase, systemd_gets_ready_watchdog_and_stopping);
    tcase_add_test(tcase, unwritable_state_file_warns_until_fixed);
    tcase_add_test(tcase, duplicate_url_warns_until_member_exits);
    tcase_add_test(tcase, clock_jump_causes_warning);
    suite_add_tcase(suite, tcase);
    suite_add_tcase(suite, agent_drain_tcase());
    suite_add_tcase(suite, agent_flood_tcase());
    suite_add_tcase(suite, agent_start_tcase());
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
