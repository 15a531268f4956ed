/* Runs glbpctl against a control socket, and tests its requests, output and exit codes. */
#include <fcntl.h>
#include <netinet/in.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/config/keyfile.h"
#include "tests/unit/control/fixture.h"
#include "tests/unit/ctl/suites.h"

#define WORDS_MAX  8
#define TIMEOUT_MS 10000

static struct control_fixture fixture;
static char output[65536]; /* of the last run: stdout and stderr */

static void open_fixture(void)
{
    fixture_open(&fixture, 0);
    setenv("GLBPD_CONTROL", fixture.path, 1);
    setenv("LC_ALL", "C", 1);
    setenv("no_proxy", "*", 1); /* doctor URL would use the proxy of whoever runs the tests */
}

static void close_fixture(void)
{
    fixture_close(&fixture);
    fixture_remove(&fixture);
}

/* Starts glbpctl with space-separated arguments. *ret_fd receives its output. */
static pid_t start(const char *words, int *ret_fd)
{
    char copy[512], *argv[WORDS_MAX + 2] = {GLBPCTL};
    snprintf(copy, sizeof(copy), "%s", words);
    argv[1] = strtok(copy, " ");
    for (int i = 2; i <= WORDS_MAX && argv[i - 1] != NULL; i++)
        argv[i] = strtok(NULL, " ");
    int fds[2];
    ck_assert_int_eq(pipe(fds), 0);
    pid_t pid = fork();
    if (pid == 0) {
        dup2(fds[1], STDOUT_FILENO);
        dup2(fds[1], STDERR_FILENO);
        close(fds[0]);
        close(fds[1]);
        execv(GLBPCTL, argv);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    close(fds[1]);
    fcntl(fds[0], F_SETFL, O_NONBLOCK);
    *ret_fd = fds[0];
    return pid;
}

/* Runs the loop until the output contains `until` or, if that is NULL, until EOF. */
static bool gather(int fd, const char *until)
{
    size_t len = 0;
    memset(output, 0, sizeof(output));
    for (int waited_ms = 0; waited_ms < TIMEOUT_MS; waited_ms++) {
        ssize_t n = read(fd, output + len, sizeof(output) - 1 - len);
        if (n > 0)
            len += (size_t)n;
        if (until != NULL ? strstr(output, until) != NULL : n == 0)
            return true;
        fixture_run(&fixture, 1);
    }
    return false;
}

static int run(const char *words)
{
    int fd, status = 0;
    pid_t pid = start(words, &fd);
    ck_assert_msg(gather(fd, NULL), "glbpctl %s does not end: %s", words, output);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    close(fd);
    ck_assert(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static const struct {
    const char *words;
    int exit;
    const char *expected; /* a part of the output */
} runs[] = {
    {"--help", 0, "Exit codes: 0 success"},
    {"help", 0, "Exit codes: 0 success"},
    {"help help", 0, "Exit codes: 0 success"},
    {"help halt", 2, "no such command: halt"},
    {"halt --help", 2, "no such command: halt"},
    {"-h drain", 0, "usage: glbpctl drain "},
    {"drain web --wait --help", 0, "usage: glbpctl drain "},
    {"help weight", 0, "usage: glbpctl weight GROUP N\n       glbpctl weight GROUP auto\n"},
    {"help notify", 0, "GLBP_GATEWAY_STATE"},
    {"apply web --self --help", 0, "usage: glbpctl apply "},
    /* After PROGRAM, --help is one of its arguments. */
    {"apply web /bin/true x --help", 2, "give one of --one, --all and --self"},
    {"drain", 2, "glbpctl help drain shows an example"},
    {"--version", 0, "glbpctl 0."},
    {"status", 0, ""},
    {"status --json", 0, "\"node\": \"bff-1\""},
    {"status --brief", 0, "Group  Grp  Pri"},
    {"members", 0, "Group  Member"},
    {"pool", 0, "Slot  Gateway"},
    {"--json pool 10", 0, "\"text\": \"xxx"},
    {"events", 0, ""},
    {"events -n 5", 0, ""},
    {"undrain all", 0, "done"},
    {"undrain all --wait", 0, "all agents and clients have the new pool, after "},
    {"weight web 50", 0, "done"},
    {"weight web auto", 0, "done"},
    {"version", 0, "glbpd - at "},
    {"drain web", 1, "glbpctl: refused: no group \"web\""},
    {"genkey /nowhere/key", 1, "/nowhere/key: No such file"},
    {"resign web", 1, "refused: the command was refused"},
    {"weight web 65536", 1, "refused: \"weight\" must be 0 to 65535, or \"auto\""},
    {"check-config /nowhere/gateway.json", 1, "/nowhere/gateway.json"},
    {"", 2, "missing command"},
    {"halt", 2, "no such command: halt"},
    {"setup", 2, "run glbpd-setup as root"},
    {"init", 2, "run glbpd-setup as root"},
    {"setup --site https://shop.example.com", 2, "run glbpd-setup as root"},
    {"leader", 2, "Did you mean this one?\n  status "},
    {"maintenance web", 2, "Did you mean this one?\n  drain "},
    {"disable web", 2, "Did you mean this one?\n  drain "},
    {"enable web", 2, "Did you mean this one?\n  undrain "},
    {"remove bff-3", 2, "Did you mean this one?\n  evict "},
    {"validate", 2, "Did you mean this one?\n  check-config "},
    {"help check", 2, "Did you mean this one?\n  check-config "},
    {"logs -f", 2, "Did you mean this one?\n  events "},
    {"failover", 2, "Did you mean this one?\n  resign "},
    {"drain", 2, "after drain:\n  drain GROUP|all [--wait] "},
    {"weight web", 2, "after weight:\n  weight GROUP N "},
    {"drain web api", 2, "wrong number of arguments after drain"},
    {"undrain all --wait=0", 2, "--wait takes 1 to 86400, not 0"},
    {"undrain all --wait --unit bff", 2, "undrain takes --wait or --unit, not both"},
    {"drain all --unit ../bff", 2, "--unit takes the name of a service"},
    {"undrain all --unit=", 2, "--unit takes the name of a service"},
    {"resign web --unit bff", 2, "is not valid for resign"},
    {"resign web --wait", 2, "is not valid for resign"},
    {"notify mail", 2, "notify needs the path of a program: mail: No such file"},
    {"doctor http://127.0.0.1:1/pool", 2, "doctor needs both or neither"},
    {"doctor --origin http://127.0.0.1", 2, "doctor needs both or neither"},
    {"doctor 127.0.0.1 --origin http://127.0.0.1", 2, "glbpctl: 127.0.0.1 is not "},
    {"doctor http://127.0.0.1:1/pool --origin HTTP://127.0.0.1/", 1,
     "http://127.0.0.1:1: no response"},
    {"drain -f web", 2, "is not valid for drain"},
    {"status --brief --json", 2, "not both"},
    {"events -n many", 2, "-n takes 0 to 1000, not many"},
    {"events -n 1001", 2, "-n takes 0 to 1000"},
    {"status --colour", 2, "no such option: --colour"},
    {"weight web -1", 2, "no such option: -1"},
    {"status -s", 2, "a value is missing after -s"},
    {"doctor --origin", 2, "a value is missing after --origin "},
    {"drain web --unit", 2, "a value is missing after --unit "},
    {"status --json=yes", 2, "no such option: --json=yes "},
    {"status --json -xy", 2, "no such option: -x "},
    {"weight web heavy", 2, "weight heavy: expected a whole number"},
    {"weight web 0x10", 2, "weight 0x10: expected a whole number"},
    {"-s /nowhere/control.sock status", 3, "no agent at /nowhere/control.sock (No such file"},
    {"-s /nowhere/control.sock status", 3, "glbpd -c "},
    {"-s /nowhere/control.sock version", 3, "glbpctl 0."},
};

START_TEST(done_follows_the_wait)
{
    ck_assert_int_eq(run("undrain all --wait"), 0);
    ck_assert_ptr_nonnull(strstr(output, "clients have the new pool"));
    ck_assert_pstr_eq(strstr(output, "done"), "done\n");
}
END_TEST

START_TEST(commands_and_their_exit_codes)
{
    int code = run(runs[_i].words);
    ck_assert_msg(code == runs[_i].exit, "glbpctl %s: exit %d: %s", runs[_i].words, code, output);
    ck_assert_msg(strstr(output, runs[_i].expected) != NULL, "glbpctl %s: %s", runs[_i].words,
                  output);
    ck_assert_ptr_null(strstr(output, "\033["));
}
END_TEST

START_TEST(every_listed_command_has_its_own_help)
{
    ck_assert_int_eq(run("--help"), 0);
    char *overview = strdup(output), name[32], text[64];
    int n = 0;
    for (const char *line = overview; (line = strstr(line + 1, "\n  ")) != NULL;) {
        if (line[3] == ' ' || sscanf(line, "%31s", name) != 1 || strcmp(name, "help") == 0)
            continue;
        snprintf(text, sizeof(text), "help %s", name);
        ck_assert_int_eq(run(text), 0);
        char *page = strdup(output);
        snprintf(text, sizeof(text), "%s --help", name);
        ck_assert_int_eq(run(text), 0);
        ck_assert_str_eq(output, page);
        free(page);
        snprintf(text, sizeof(text), "glbpctl %s", name);
        ck_assert_ptr_eq(strstr(output, text), output + strlen("usage: "));
        const char *example = strstr(output, "\nExample:\n");
        ck_assert_msg(example != NULL && strstr(example, text) != NULL, "%s", output);
        n++;
    }
    free(overview);
    ck_assert_int_ge(n, 19);
    ck_assert_uint_eq(fixture.commands, 0);
}
END_TEST

START_TEST(arguments_become_request_fields)
{
    ck_assert_int_eq(run("weight web 50"), 0);
    ck_assert_int_eq(fixture.request.command, GLBP_CONTROL_WEIGHT);
    ck_assert_str_eq(fixture.request.group, "web");
    ck_assert_uint_eq(fixture.request.weight, 50);
    ck_assert_int_eq(run("weight web auto"), 0);
    ck_assert(fixture.request.weight_auto);
    ck_assert_int_eq(run("undrain all"), 0);
    ck_assert_int_eq(fixture.request.command, GLBP_CONTROL_UNDRAIN);
    ck_assert_str_eq(fixture.request.group, "all");
    ck_assert_int_eq(run("pool"), 0);
    ck_assert_str_eq(fixture.request.group, "");
}
END_TEST

START_TEST(reload_waits_for_deferred_errors)
{
    int fd;
    pid_t pid = start("reload", &fd);
    while (fixture.commands == 0)
        fixture_run(&fixture, 1);
    fixture_run(&fixture, 20);
    int status;
    ck_assert_int_eq(waitpid(pid, &status, WNOHANG), 0);
    glbp_control_respond(fixture.control, fixture.request.token, NULL,
                         "g.json:1:2: no\ng.json:3:4: nor\n");
    ck_assert(gather(fd, NULL));
    ck_assert_str_eq(output, "glbpctl: refused: g.json:1:2: no\ng.json:3:4: nor\n");
    ck_assert_ptr_nonnull(strstr(fixture_logged(), ": g.json:1:2: no"));
    ck_assert_ptr_null(strchr(fixture_logged(), '\n'));
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), 1);
    close(fd);
}
END_TEST

/* The fixture's loop does not run, which simulates a stalled agent. */
START_TEST(status_times_out_on_stalled_agent)
{
    int fds[2], status;
    uint64_t begun_ms = glbp_clock_mono_ms();
    pid_t pids[2] = {start("status", &fds[0]), start("reload", &fds[1])};
    ck_assert_int_eq(waitpid(pids[0], &status, 0), pids[0]);
    ck_assert_uint_lt(glbp_clock_mono_ms() - begun_ms, 10000);
    ck_assert_int_eq(WEXITSTATUS(status), 3);
    ck_assert(gather(fds[0], NULL));
    ck_assert_ptr_nonnull(strstr(output, "the agent has exited or does not respond"));
    /* The reload is still waiting. Its token is either 1 or 2. */
    while (fixture.commands < 2)
        fixture_run(&fixture, 1);
    glbp_control_respond(fixture.control, 1, NULL, NULL);
    glbp_control_respond(fixture.control, 2, NULL, NULL);
    ck_assert(gather(fds[1], NULL));
    ck_assert_str_eq(output, "done\n");
    ck_assert_int_eq(waitpid(pids[1], &status, 0), pids[1]);
    close(fds[0]);
    close(fds[1]);
}
END_TEST

START_TEST(events_are_followed_until_agent_exits)
{
    struct glbp_event event = {.kind = GLBP_EV_MEMBER_BACK, .node = "bff-2"};
    fixture_event(&fixture, &event, "web", 10);
    int fd;
    pid_t pid = start("events -f", &fd);
    ck_assert(gather(fd, "web Grp 10"));
    ck_assert_ptr_nonnull(strstr(output, "1970-01-01T00:00:00.000Z %GLBP-6-MEMBER: web Grp 10"));
    fixture_event(&fixture, &event, "api", 0);
    ck_assert(gather(fd, "api Grp 0"));
    glbp_control_close(fixture.control, NULL, NULL);
    ck_assert(gather(fd, NULL));
    ck_assert_ptr_nonnull(strstr(output, "the agent has exited"));
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), 3);
    close(fd);
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0); /* for close_fixture() */
}
END_TEST

/* Runs on a pseudo-terminal, against a server that never responds. */
START_TEST(doctor_shows_progress_on_terminal)
{
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(addr);
    int silent = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), fd;
    ck_assert_int_eq(bind(silent, (struct sockaddr *)&addr, len), 0);
    ck_assert_int_eq(listen(silent, 1), 0);
    ck_assert_int_eq(getsockname(silent, (struct sockaddr *)&addr, &len), 0);
    char url[64], expected[128];
    snprintf(url, sizeof(url), "http://127.0.0.1:%d/pool", ntohs(addr.sin_port));
    snprintf(expected, sizeof(expected), "checking %s", url);
    pid_t pid = forkpty(&fd, NULL, NULL, NULL);
    if (pid == 0) {
        execl(GLBPCTL, GLBPCTL, "doctor", url, "--origin", "http://127.0.0.1", NULL);
        _exit(127);
    }
    ck_assert_int_gt(pid, 0);
    fcntl(fd, F_SETFL, O_NONBLOCK);
    ck_assert_msg(gather(fd, expected), "%s", output);
    ck_assert_ptr_nonnull(strstr(output, "checking the agent of this host"));
    ck_assert_ptr_null(strstr(output, "no response"));
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    close(fd);
    close(silent);
}
END_TEST

START_TEST(genkey_writes_valid_key_and_never_overwrites)
{
    char path[sizeof(fixture.path) + 8], words[sizeof(path) + 8], why[GLBP_KEYFILE_WHY_SIZE];
    snprintf(path, sizeof(path), "%s.key", fixture.path);
    snprintf(words, sizeof(words), "genkey %s", path);
    ck_assert_int_eq(run(words), 0);
    uint8_t key[GLBP_KEY_LEN];
    ck_assert_ptr_null(glbp_keyfile_read(path, key, why));
    ck_assert_int_eq(run(words), 1);
    ck_assert_ptr_nonnull(strstr(output, "a key is never overwritten"));
    uint8_t again[GLBP_KEY_LEN];
    ck_assert_ptr_null(glbp_keyfile_read(path, again, why));
    ck_assert_mem_eq(key, again, sizeof(key));
    unlink(path);
    ck_assert_int_eq(run(words), 0);
    ck_assert_ptr_null(glbp_keyfile_read(path, again, why));
    ck_assert_mem_ne(key, again, sizeof(key));
    unlink(path);
}
END_TEST

START_TEST(notify_runs_program_until_agent_exits)
{
    struct glbp_event event = {.kind = GLBP_EV_STATE, .from = GLBP_STANDBY, .to = GLBP_ACTIVE};
    int fd;
    pid_t pid = start("notify -- /bin/sh -c exit\t7 told", &fd);
    while (fixture.commands == 0)
        fixture_run(&fixture, 1);
    fixture_event(&fixture, &event, "web", 10); /* glbpctl has subscribed by now */
    ck_assert_msg(gather(fd, "/bin/sh: exit code 7\n"), "%s", output);
    ck_assert_msg(strstr(output, "leads web bff-1\n") != NULL, "%s", output);
    glbp_control_close(fixture.control, NULL, NULL);
    ck_assert(gather(fd, NULL));
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), 3);
    close(fd);
    ck_assert_int_eq(fixture_try_open(&fixture, 0), 0); /* for close_fixture() */
}
END_TEST

START_TEST(notify_passes_the_gateway_state_in_the_environment)
{
    struct glbp_event leads = {.kind = GLBP_EV_STATE, .from = GLBP_STANDBY, .to = GLBP_ACTIVE};
    struct glbp_event drains = {.kind = GLBP_EV_GATEWAY,
                                .node = "bff-2",
                                .from = GLBP_GATEWAY_ACTIVE,
                                .to = GLBP_GATEWAY_DRAINING};
    int fd;
    pid_t pid = start("notify -- /bin/sh -uc "
                      "echo\t$#:$1:$GLBP_GATEWAY_PREVIOUS_STATE:$GLBP_GATEWAY_STATE. hook",
                      &fd);
    while (fixture.commands == 0)
        fixture_run(&fixture, 1);
    fixture_event(&fixture, &leads, "web", 10);
    fixture_event(&fixture, &drains, "web", 10);
    leads = (struct glbp_event){.kind = GLBP_EV_STATE, .from = GLBP_ACTIVE, .to = GLBP_LISTEN};
    fixture_event(&fixture, &leads, "web", 10);
    ck_assert_msg(gather(fd, "3:follows::.\n"), "%s", output);
    ck_assert_msg(strstr(output, "3:leads::.\nout web bff-2\n3:out:active:draining.\n") != NULL,
                  "%s", output);
    kill(pid, SIGTERM);
    ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
    close(fd);
}
END_TEST

/* glbpctl kills the running program, and then dies of the same signal. */
START_TEST(signal_to_notify_kills_its_program)
{
    struct glbp_event event = {.kind = GLBP_EV_STATE, .from = GLBP_STANDBY, .to = GLBP_ACTIVE};
    int fd, status;
    pid_t pid = start("notify -- /bin/sh -c echo\t$$\truns;sleep\t60 told", &fd);
    while (fixture.commands == 0)
        fixture_run(&fixture, 1);
    fixture_run(&fixture, 50);
    fixture_event(&fixture, &event, "web", 10);
    ck_assert_msg(gather(fd, " runs\n"), "%s", output);
    pid_t program = (pid_t)strtol(strchr(output, '\n'), NULL, 10); /* after "leads web bff-1" */
    ck_assert_int_gt(program, 0);
    ck_assert_int_eq(kill(program, 0), 0);
    kill(pid, SIGINT);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGINT);
    ck_assert_int_eq(kill(program, 0), -1);
    close(fd);
}
END_TEST

START_TEST(check_config_reads_a_file_without_an_agent)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/gateway.json", fixture.dir);
    char words[256];
    snprintf(words, sizeof(words), "-s /nowhere check-config %s", path);
    FILE *file = fopen(path, "w");
    fputs("{\"node\": \"bff-7\", \"auth\": {\"keys\": []}, "
          "\"groups\": [{\"name\": \"web\", \"id\": 10, "
          "\"url\": \"http://127.0.0.1:3000\"}]}",
          file);
    fclose(file);
    ck_assert_msg(run(words) == 0, "%s", output);
    ck_assert_ptr_nonnull(strstr(output, "configuration is valid; node bff-7, 1 group\n"));
    file = fopen(path, "w");
    fputs("{\"auth\": {\"keys\": []}, "
          "\"groups\": [{\"name\": \"web\", \"checks\": [{\"exec\": [\"/nowhere/check\"]}]}]}",
          file);
    fclose(file);
    ck_assert_msg(run(words) == 0, "%s", output);
    ck_assert_ptr_nonnull(
        strstr(output, "warning: groups[0].checks[0].exec: /nowhere/check: No such"));
    file = fopen(path, "w");
    fputs("{\n  \"nod\": \"bff-7\"\n}", file);
    fclose(file);
    ck_assert_int_eq(run(words), 1);
    ck_assert_ptr_nonnull(strstr(output, "gateway.json:2:"));
    unlink(path);
}
END_TEST

Suite *ctl_command_suite(void)
{
    Suite *suite = suite_create("glbpctl");
    TCase *tcase = tcase_create("commands");
    tcase_set_timeout(tcase, 300); /* one test starts glbpctl about 40 times */
    tcase_add_checked_fixture(tcase, open_fixture, close_fixture);
    tcase_add_test(tcase, done_follows_the_wait);
    tcase_add_loop_test(tcase, commands_and_their_exit_codes, 0,
                        (int)(sizeof(runs) / sizeof(runs[0])));
    tcase_add_test(tcase, every_listed_command_has_its_own_help);
    tcase_add_test(tcase, arguments_become_request_fields);
    tcase_add_test(tcase, reload_waits_for_deferred_errors);
    tcase_add_test(tcase, status_times_out_on_stalled_agent);
    tcase_add_test(tcase, events_are_followed_until_agent_exits);
    tcase_add_test(tcase, doctor_shows_progress_on_terminal);
    tcase_add_test(tcase, genkey_writes_valid_key_and_never_overwrites);
    tcase_add_test(tcase, notify_runs_program_until_agent_exits);
    tcase_add_test(tcase, notify_passes_the_gateway_state_in_the_environment);
    tcase_add_test(tcase, signal_to_notify_kills_its_program);
    tcase_add_test(tcase, check_config_reads_a_file_without_an_agent);
    suite_add_tcase(suite, tcase);
    return suite;
}
