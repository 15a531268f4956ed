/* Test fixture: a complete agent on loopback, in a child process. */
#ifndef GLBP_AGENT_FIXTURE_H
#define GLBP_AGENT_FIXTURE_H

#include <check.h>
#include <jansson.h>
#include <stdint.h>
#include <sys/types.h>

struct agent_fixture {
    char dir[32];
    char socket_path[64];
    char http_listen[32];    /* "": none */
    const char *more_groups; /* JSON that follows the group "web" */
    unsigned port;
    unsigned hello_ms;
    pid_t pid;
    int64_t *jump_ms; /* offset of the agent's wall clock, in shared memory */
};
extern struct agent_fixture agent_fixture;

/* A UDP port that was free a moment ago. */
unsigned agent_free_port(void);

/* Writes the agent's config to `text`, and returns its length. */
size_t agent_config(char *text, size_t size);

/* Runs agent 1 or its peer, agent 2, in this process. Never returns. */
void agent_run(int host);

void agent_setup(void);
void agent_teardown(void);
void agent_start(void);
void agent_await(void); /* waits until its control socket responds */
void agent_stop(int signal_number);

/* Sends a command. Returns its result, or NULL on any failure. */
json_t *agent_request(json_t *request);
json_t *agent_status(void);
json_int_t agent_counter(const char *name);
bool agent_warns(const char *text); /* whether a warning in its status contains `text` */

TCase *agent_drain_tcase(void);
TCase *agent_flood_tcase(void);
TCase *agent_start_tcase(void);

#endif
