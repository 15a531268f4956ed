/* Rule V11: assigns buckets of connections to hosts by weight. Pure. All hosts compute the same
 * map, and a change of one weight moves buckets only to or from that host. */
#ifndef GLBP_FORWARD_STEERING_H
#define GLBP_FORWARD_STEERING_H

#include "agent/modes/forward/holders.h"
#include "agent/modes/forward/roster.h"

struct glbp_steering_target {
    struct glbp_addr addr; /* of its agent */
    uint32_t slot;
    uint32_t weight; /* above 0 */
    bool self;
};

struct glbp_steering {
    bool by_address; /* the client's port is not hashed */
    bool declines;   /* this host has no weight, and passes new connections on */
    size_t n;        /* 0: nothing is steered */
    struct glbp_steering_target targets[GLBP_ROSTER_MAX];
};

/* bucket: below GLBP_BUCKETS. NULL if there is no target. */
const struct glbp_steering_target *glbp_steering_pick(const struct glbp_steering *steering,
                                                      uint32_t bucket);

/* Counts the buckets of each slot. */
void glbp_steering_count(const struct glbp_steering *steering, uint32_t ret[GLBP_MEMBERS_MAX + 1]);

bool glbp_steering_eq(const struct glbp_steering *a, const struct glbp_steering *b);

#endif
