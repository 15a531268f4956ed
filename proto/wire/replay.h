/* A window over the last 64 sequence numbers of one sender (rule T1). */
#ifndef GLBP_REPLAY_H
#define GLBP_REPLAY_H

#include <stdint.h>

struct glbp_window {
    uint64_t highest; /* highest seq accepted; meaningless while bits == 0 */
    uint64_t bits;    /* bit i: seq highest - i was accepted */
};

/* True if seq was not accepted before, and is not below the window. */
bool glbp_window_fresh(const struct glbp_window *window, uint64_t seq);

/* Marks seq as accepted. glbp_window_fresh() must be true for it. */
void glbp_window_take(struct glbp_window *window, uint64_t seq);

#endif
