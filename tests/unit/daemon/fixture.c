/* Starts, queries and stops the agent under test. */
#include "tests/unit/daemon/fixture.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/cli/client.h"
#include "agent/daemon/agent.h"
#include "proto/err.h"

#define START_MS 20000 /* startup timeout, generous for a busy machine */

/* The directory is in memory, so that a busy disk does not delay the state file. */
struct agent_fixture agent_fixture = {
    .dir = "/dev/shm/glbp-agentXXXXXX", .more_groups = "", .hello_ms = 250};

struct glbp_now __real_glbp_clock_now(void);
struct glbp_now __wrap_glbp_clock_now(void);
struct glbp_now __wrap_glbp_clock_now(void)
{
    struct glbp_now now = __real_glbp_clock_now();
    now.wall_ms += (uint64_t)*agent_fixture.jump_ms;
    return now;
}

unsigned agent_free_port(void)
{
    struct sockaddr_in addr = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(addr);
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&addr, len), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&addr, &len), 0);
    close(fd);
    return ntohs(addr.sin_port);
}

/* Writes the config of host 1 or 2, which are each other's peers. Returns its length. */
static size_t write_config_of(int host, char *text, size_t size)
{
    int len = snprintf(text, size,
                       "{\"node\":\"bff-%d\",\"state_dir\":\"%s/state%s\",\"control\":\"%s%s\","
                       "\"transport\":{\"listen\":\"127.0.0.%d:%u\",\"peers\":[\"127.0.0.%d:%u\"]},"
                       "\"http\":{\"listen\":\"%s\",\"admin_listen\":\"\"},"
                       "\"groups\":[{\"name\":\"web\",\"url\":\"http://127.0.0.1:1\",\"checks\":[],"
                       "\"timers\":{\"hello_ms\":%u,\"hold_ms\":%u}}%s]}",
                       host, agent_fixture.dir, host == 1 ? "" : "2", agent_fixture.socket_path,
                       host == 1 ? "" : "2", host, agent_fixture.port, 3 - host, agent_fixture.port,
                       agent_fixture.http_listen, agent_fixture.hello_ms,
                       4 * agent_fixture.hello_ms, agent_fixture.more_groups);
    ck_assert_int_lt(len, (int)size);
    return (size_t)len;
}

size_t agent_config(char *text, size_t size)
{
    return write_config_of(1, text, size);
}

void agent_run(int host)
{
    struct glbp_config *config = NULL;
    char text[1024];
    write_config_of(host, text, sizeof(text));
    if (glbp_config_parse(text, strlen(text), "gateway.json", stderr, &config) != 0 ||
        glbp_log_start(LOG_ERR, false) != 0)
        _exit(2);
    _exit(glbp_agent_run(config));
}

json_t *agent_request(json_t *request)
{
    struct glbp_ctl_client client;
    json_t *result = NULL;
    if (glbp_ctl_client_open(&client, agent_fixture.socket_path) != GLBP_CTL_DONE) {
        json_decref(request);
        return NULL;
    }
    (void)glbp_ctl_client_request(&client, request, &result);
    glbp_ctl_client_close(&client);
    return result;
}

json_t *agent_status(void)
{
    return agent_request(json_pack("{ss}", "cmd", "status"));
}

void agent_await(void)
{
    uint64_t end_ms = glbp_clock_mono_ms() + START_MS;
    /* Once it responds, its signal handlers are installed too. */
    for (json_t *status = NULL; status == NULL; json_decref(status)) {
        ck_assert_uint_lt(glbp_clock_mono_ms(), end_ms);
        usleep(5000);
        status = access(agent_fixture.socket_path, F_OK) == 0 ? agent_status() : NULL;
    }
}

void agent_start(void)
{
    agent_fixture.pid = fork();
    ck_assert_int_ge(agent_fixture.pid, 0);
    if (agent_fixture.pid == 0)
        agent_run(1);
    agent_await();
}

void agent_stop(int signal_number)
{
    ck_assert_int_eq(kill(agent_fixture.pid, signal_number), 0);
    int state;
    ck_assert_int_eq(waitpid(agent_fixture.pid, &state, 0), agent_fixture.pid);
    if (signal_number == SIGTERM)
        ck_assert(WIFEXITED(state) && WEXITSTATUS(state) == 0);
    unlink(agent_fixture.socket_path);
}

void agent_setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(agent_fixture.dir));
    snprintf(agent_fixture.socket_path, sizeof(agent_fixture.socket_path), "%s/control.sock",
             agent_fixture.dir);
    agent_fixture.port = agent_free_port();
    agent_start();
}

static void remove_state(const char *name)
{
    char path[64];
    snprintf(path, sizeof(path), "%s/%s/state", agent_fixture.dir, name);
    unlink(path);
    snprintf(path, sizeof(path), "%s/%s", agent_fixture.dir, name);
    rmdir(path);
}

void agent_teardown(void)
{
    agent_stop(SIGTERM);
    remove_state("state");
    remove_state("state2");
    ck_assert_int_eq(rmdir(agent_fixture.dir), 0);
}

json_int_t agent_counter(const char *name)
{
    json_t *status = agent_status();
    json_int_t value =
        json_integer_value(json_object_get(json_object_get(status, "counters"), name));
    ck_assert_ptr_nonnull(status);
    json_decref(status);
    return value;
}

bool agent_warns(const char *text)
{
    json_t *status = agent_status();
    const json_t *warnings = json_object_get(status, "warnings");
    bool found = false;
    ck_assert_ptr_nonnull(status);
    for (size_t i = 0; i < json_array_size(warnings); i++)
        found = found || strstr(json_string_value(json_array_get(warnings, i)), text) != NULL;
    json_decref(status);
    return found;
}
