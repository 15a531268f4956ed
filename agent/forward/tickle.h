/* Rule V13: makes the clients of a lost host send a segment, which the ring then resets. Their
 * addresses come from an nftables set, in batches, so that the event loop keeps running. */
#ifndef GLBP_FORWARD_TICKLE_H
#define GLBP_FORWARD_TICKLE_H

#include <stdbool.h>
#include <stdint.h>

/* One round, for one group and IP version. Zeroed at first. */
struct glbp_tickle {
    bool running, v4;
    int set_fd, raw_fd; /* open while running */
};

/* Starts a round, unless one is running. Returns 0 or a negative errno. */
int glbp_tickle_start(struct glbp_tickle *tickle, uint32_t group_id, bool v4);

/* Tickles the next few hundred clients of a running round. Returns true if more remain. */
bool glbp_tickle_continue(struct glbp_tickle *tickle);

void glbp_tickle_stop(struct glbp_tickle *tickle);

#endif
