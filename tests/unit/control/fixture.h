/*
 * Test fixture: a control socket on its own loop, with non-blocking clients. fixture_line() and
 * fixture_wait_closed() run the loop for up to 5 s while they wait.
 */
#ifndef GLBP_CONTROL_FIXTURE_H
#define GLBP_CONTROL_FIXTURE_H

#include <check.h>

#include "agent/control/control.h"

struct control_fixture {
    uv_loop_t loop;
    struct glbp_control *control;
    char dir[64];   /* temporary directory */
    char path[128]; /* dir/run/control.sock */
    char err[GLBP_CONTROL_ERROR_SIZE];
    unsigned commands;                   /* calls of the callback */
    struct glbp_control_request request; /* from the last call */
    bool closed;
};

/*
 * Opens a socket whose callback responds as follows:
 *   status  {"node": "bff-1"}
 *   pool    100 kB of text
 *   drain   GLBP_E_REFUSED with a message
 *   resign  GLBP_E_REFUSED without a message
 *   reload  GLBP_CONTROL_LATER
 *   others  {}
 */

void fixture_open(struct control_fixture *fixture, uint64_t idle_ms);
int fixture_try_open(struct control_fixture *fixture,
                     uint64_t idle_ms);               /* the result of glbp_control_new() */
void fixture_close(struct control_fixture *fixture);  /* asserts that no handle stays open */
void fixture_remove(struct control_fixture *fixture); /* removes the directory */

int fixture_connect(struct control_fixture *fixture);
void fixture_send(struct control_fixture *fixture, int fd,
                  const char *text); /* runs the loop until all is sent */
const char *fixture_line(struct control_fixture *fixture, int fd); /* valid until the next call */
const char *fixture_request(struct control_fixture *fixture, int fd, const char *request);
/* Publishes an event, as the agent would. */
void fixture_event(struct control_fixture *fixture, const struct glbp_event *event,
                   const char *group, uint32_t id);
bool fixture_wait_closed(struct control_fixture *fixture,
                         int fd); /* discards input until the agent closes */
void fixture_run(struct control_fixture *fixture, unsigned ms);

/* The last log line, or "". */
const char *fixture_logged(void);

/* The mode of the socket file immediately after bind(). */
mode_t fixture_mode_at_bind(void);

Suite *control_suite(void);
Suite *control_limits_suite(void);
Suite *control_socket_suite(void);

#endif
