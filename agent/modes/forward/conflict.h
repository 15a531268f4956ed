/* Rule V14: recognises from the claims for an address that someone outside the pool uses it. Pure.
 * Two clusters may have the same node names, so the tag alone cannot show that. */
#ifndef GLBP_FORWARD_CONFLICT_H
#define GLBP_FORWARD_CONFLICT_H

#include "agent/modes/forward/packet.h"

/* Zeroed at first. */
struct glbp_conflict {
    char latest[GLBP_MAC_TEXT_SIZE], previous[GLBP_MAC_TEXT_SIZE]; /* the last two claimants */
    unsigned streak;            /* suspicious claims in close succession */
    uint64_t first_ms, last_ms; /* of that streak */
    char warning[160];          /* completes a sentence that starts with the address */
    uint64_t until_ms;          /* when the warning expires */
};

/* Records a claim of any host, including this one. outsider: the table does not list its node. */
void glbp_conflict_hear(struct glbp_conflict *conflict, const struct glbp_packet *claim,
                        bool outsider, uint64_t now_ms);

/* A gateway entered or left rotation, which explains a change of the claimant. */
void glbp_conflict_expect_move(struct glbp_conflict *conflict);

#endif
