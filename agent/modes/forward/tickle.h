/* Rule V13: makes the clients of a lost host send a segment, which the ring then resets. Their
 * addresses come from an nftables set. The resets delete elements, which would make a dump in
 * progress skip others, so a round reads the whole set before it sends anything. Both steps work in
 * batches, so that the event loop keeps running.
 *
 * The set holds at most 65,536 connections, which take several seconds to reset, and none that has
 * been idle since the ring changed. Only Linux clients are tested. */
#ifndef GLBP_FORWARD_TICKLE_H
#define GLBP_FORWARD_TICKLE_H

#include <stddef.h>
#include <stdint.h>

struct glbp_tickle_client;

/* One round, for one group and IP version. Zeroed at first. */
struct glbp_tickle {
    bool running, v4;
    uint32_t group_id;
    unsigned rounds_waiting;
    int raw_fd;                         /* open while running */
    int set_fd;                         /* open until the set has been read, then -1 */
    struct glbp_tickle_client *clients; /* allocated while running */
    size_t clients_n, sent_n;
};

/* Starts a round, after any that is running. Returns 0 or a negative errno. */
int glbp_tickle_start(struct glbp_tickle *tickle, uint32_t group_id, bool v4);

/* Reads or tickles the next batch of clients. Returns true if more remain. */
bool glbp_tickle_continue(struct glbp_tickle *tickle);

void glbp_tickle_stop(struct glbp_tickle *tickle);

#endif
