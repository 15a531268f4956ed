/* A whole agent, alone on loopback, in a process of its own. */
#ifndef GLBP_AGENT_RIG_H
#define GLBP_AGENT_RIG_H

#include <check.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct agent_rig {
    char dir[32];
    char socket_path[64];
    char http_listen[32]; /* "": none */
    unsigned port;
    unsigned hello_ms;
    pid_t pid;
    int64_t *jump_ms; /* what a test adds to the wall clock of the agent */
};
extern struct agent_rig agent_rig;

/* A UDP port that was free a moment ago. */
unsigned agent_free_port(void);

/* The config of the agent. Returns its length. */
size_t agent_config(char *text, size_t size);

/* Runs it in this process. Host 2 is its peer. */
void agent_run(int host);

void agent_setup(void);
void agent_teardown(void);
void agent_start(void);
void agent_await(void); /* until its control socket is there */
void agent_end(int signal_number);

/* Sends one command; returns the result, NULL while no agent answers. */
json_t *agent_ask(json_t *request);
json_t *agent_status(void);
json_int_t agent_counter(const char *name);
bool agent_warns(const char *text); /* some warning of its status holds the text */

TCase *agent_start_tcase(void);
TCase *agent_defaults_tcase(void);

#endif
