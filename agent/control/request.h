/* Parses and validates one request line of the control socket. */
#ifndef GLBP_CONTROL_REQUEST_H
#define GLBP_CONTROL_REQUEST_H

#include "agent/control/control.h"

struct glbp_control_line {
    struct glbp_control_request request; /* parsing preserves uid, gid and pid, and zeroes token */
    size_t last;                         /* for events: how many past events to send */
    bool follow;                         /* for events: subscribe to new ones */
};

/*
 * Parses `len` bytes, without the newline. On failure returns false, writes the reason to `err`
 * (GLBP_CONTROL_ERROR_SIZE bytes) and leaves *ret unchanged.
 */
bool glbp_control_line_parse(const char *text, size_t len, struct glbp_control_line *ret,
                             char *err);

/* The name of a command, and whether it changes state. */
const char *glbp_control_command_name(enum glbp_control_command command);
bool glbp_control_changes_state(enum glbp_control_command command);

#endif
