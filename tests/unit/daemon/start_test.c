/* Tests the glbpd program's startup and reloads. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/unit/daemon/fixture.h"

/* The config is a FIFO, so glbpd blocks until the test writes to it. */

static char config_path[64];
static int config_pipe;

static void give_config(void)
{
    char text[1024];
    size_t len = agent_config(text, sizeof(text));
    ck_assert_int_eq(write(config_pipe, text, len), (ssize_t)len);
    close(config_pipe);
}

static void begin_program(void)
{
    ck_assert_ptr_nonnull(mkdtemp(agent_fixture.dir));
    snprintf(agent_fixture.socket_path, sizeof(agent_fixture.socket_path), "%s/control.sock",
             agent_fixture.dir);
    /* Messages quote this name, which is not UTF-8. */
    snprintf(config_path, sizeof(config_path), "%s/caf\xe9.json", agent_fixture.dir);
    agent_fixture.port = agent_free_port();
    ck_assert_int_eq(mkfifo(config_path, 0600), 0);
    agent_fixture.pid = fork();
    ck_assert_int_ge(agent_fixture.pid, 0);
    if (agent_fixture.pid == 0) {
        execl(GLBPD, GLBPD, "-c", config_path, (char *)NULL);
        _exit(127);
    }
    config_pipe = open(config_path, O_WRONLY); /* returns once glbpd has opened it */
    ck_assert_int_ge(config_pipe, 0);
}

START_TEST(sighup_during_startup_is_deferred)
{
    ck_assert_int_eq(kill(agent_fixture.pid, SIGHUP), 0);
    give_config();
    agent_await();
    config_pipe = open(config_path, O_WRONLY); /* the deferred reload */
    give_config();
    while (agent_counter("reloads") != 1)
        usleep(10000);
    unlink(config_path);
    agent_teardown();
}
END_TEST

/* Exit code 0 shows that there is a handler, without which PID 1 would not get the signal. */
START_TEST(sigterm_during_startup_exits_cleanly)
{
    ck_assert_int_eq(kill(agent_fixture.pid, SIGTERM), 0);
    int state;
    ck_assert_int_eq(waitpid(agent_fixture.pid, &state, 0), agent_fixture.pid);
    ck_assert(WIFEXITED(state) && WEXITSTATUS(state) == 0);
    unlink(config_path);
    ck_assert_int_eq(rmdir(agent_fixture.dir), 0);
}
END_TEST

static void reload_with(const char *text)
{
    ck_assert_int_eq(kill(agent_fixture.pid, SIGHUP), 0);
    config_pipe = open(config_path, O_WRONLY);
    ck_assert_int_eq(write(config_pipe, text, strlen(text)), (ssize_t)strlen(text));
    close(config_pipe);
}

START_TEST(failed_reload_warns_until_one_succeeds)
{
    char good[1024];
    agent_config(good, sizeof(good));
    give_config();
    agent_await();
    ck_assert(!agent_warns("reload failed"));
    reload_with("{\"nod\":1,\"auth\":{\"keys\":[]}}");
    while (!agent_warns("the last reload failed, and a restart may fail too:"))
        usleep(10000);
    ck_assert(agent_warns("nod"));
    reload_with(good);
    while (agent_warns("reload failed"))
        usleep(10000);
    unlink(config_path);
    agent_teardown();
}
END_TEST

START_TEST(reload_reports_a_notice_that_is_not_utf8)
{
    agent_fixture.more_groups = ",{\"name\":\"api\",\"id\":77,\"url\":\"http://127.0.0.1:1\","
                                "\"checks\":[],\"hang_grace_ms\":1000}";
    give_config();
    agent_await();
    unlink(config_path);
    config_pipe = creat(config_path, 0600); /* a plain file, since the request below blocks */
    give_config();

    json_t *result = agent_request(json_pack("{ss}", "cmd", "reload"));
    const char *text = json_string_value(json_object_get(result, "text"));
    ck_assert_ptr_nonnull(text);
    ck_assert_ptr_nonnull(strstr(text, "/caf?.json:1:"));
    json_decref(result);
    unlink(config_path);
    agent_teardown();
}
END_TEST

TCase *agent_start_tcase(void)
{
    TCase *tcase = tcase_create("start");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, begin_program, NULL);
    tcase_add_test(tcase, sighup_during_startup_is_deferred);
    tcase_add_test(tcase, sigterm_during_startup_exits_cleanly);
    tcase_add_test(tcase, failed_reload_warns_until_one_succeeds);
    tcase_add_test(tcase, reload_reports_a_notice_that_is_not_utf8);
    return tcase;
}
