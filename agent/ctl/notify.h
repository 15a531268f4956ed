/* glbpctl notify: runs a program when leadership or a gateway's state changes. */
#ifndef GLBP_CTL_NOTIFY_H
#define GLBP_CTL_NOTIFY_H

#include <jansson.h>

#include "agent/cli/client.h"

/* The program's arguments: the kind of change, the group, and the node ("-" for this one). */
struct glbp_notification {
    const char *what, *group, *node;
    /* For the environment of "in" and "out", and otherwise "": the gateway's state, and its state
     * before. For "in", that is the state with which it left rotation, or "" if it is new. */
    const char *state, *previous_state;
};

/*
 * Returns true, filling *ret, if an event deserves a notification. Only the leader reports changes
 * to the whole group, so each is reported once. `groups` tracks state between calls, starting as {}
 * or from glbp_notify_initial_state(). *ret borrows from both.
 */
bool glbp_notify_select(json_t *groups, const json_t *event, struct glbp_notification *ret);

/* The initial `groups` for glbp_notify_select(), from the agent's status. A new reference. */
json_t *glbp_notify_initial_state(const json_t *status);

/*
 * Follows events until the agent exits. For each notification it runs `argv` (NULL-terminated) with
 * three more arguments, without a shell, one at a time and for at most 30 s.
 */
enum glbp_ctl_exit glbp_notify(const char *socket, char *const *argv, int argc);

#endif
