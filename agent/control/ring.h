/* The history behind `glbpctl events`: recent events and check transitions, as JSON lines. */
#ifndef GLBP_CONTROL_RING_H
#define GLBP_CONTROL_RING_H

#include "agent/control/control.h"

/* A zeroed ring is empty. */
struct glbp_control_ring {
    char *lines[GLBP_CONTROL_EVENTS]; /* lines[next] is the oldest once the ring is full */
    size_t next;
    size_t count;
};

/*
 * Appends a copy of `line`, dropping the oldest line if the ring is full. Returns the copy, which
 * is valid until the next call, or NULL if out of memory.
 */
const char *glbp_control_ring_add(struct glbp_control_ring *ring, const char *line);

/*
 * Builds a response with up to `last` of the newest events, oldest first. The caller frees it.
 * Returns NULL if out of memory.
 */
char *glbp_control_ring_response(const struct glbp_control_ring *ring, size_t last);

void glbp_control_ring_fini(struct glbp_control_ring *ring);

#endif
