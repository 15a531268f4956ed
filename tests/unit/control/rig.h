/*
 * Test fixture: a control socket on its own loop, with non-blocking clients. rig_line() and
 * rig_wait_closed() run the loop for up to 5 s while they wait.
 */
#ifndef GLBP_CONTROL_RIG_H
#define GLBP_CONTROL_RIG_H

#include <check.h>
#include <stdbool.h>

#include "agent/control/control.h"

struct rig {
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

void rig_open(struct rig *rig, uint64_t idle_ms);
int rig_try_open(struct rig *rig, uint64_t idle_ms); /* the result of glbp_control_new() */
void rig_close(struct rig *rig);                     /* asserts that no handle stays open */
void rig_remove(struct rig *rig);                    /* removes the directory */

int rig_connect(struct rig *rig);
void rig_send(struct rig *rig, int fd, const char *text); /* runs the loop until all is sent */
const char *rig_line(struct rig *rig, int fd);            /* valid until the next call */
const char *rig_request(struct rig *rig, int fd, const char *request);
/* Publishes an event, as the agent would. */
void rig_event(struct rig *rig, const struct glbp_event *event, const char *group, uint32_t id);
bool rig_wait_closed(struct rig *rig, int fd); /* discards input until the agent closes */
void rig_run(struct rig *rig, unsigned ms);

/* The last log line, or "". */
const char *rig_logged(void);

/* The mode of the socket file immediately after bind(). */
mode_t rig_mode_at_bind(void);

Suite *control_suite(void);
Suite *control_limits_suite(void);
Suite *control_socket_suite(void);
Suite *ctl_command_suite(void);

#endif
