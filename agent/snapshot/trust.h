/* The rule that decides whether a pool may be exported (docs/tools.md). glbp-client compares the
 * pools of several agents; a load balancer or a resolver uses whatever it receives. */
#ifndef GLBP_SNAPSHOT_TRUST_H
#define GLBP_SNAPSHOT_TRUST_H

#include "agent/snapshot/snapshot.h"

/* In ascending order. Exports require GLBP_TRUST_PARTIAL. */
enum glbp_trust {
    GLBP_TRUST_STALE,   /* no pool, or no leader confirms it */
    GLBP_TRUST_EMPTY,   /* no quorum and no gateway in rotation; others may be healthy */
    GLBP_TRUST_PARTIAL, /* no quorum: the gateways in rotation work, but there may be more */
    GLBP_TRUST_QUORUM,
};

/* `pool` may be NULL. Any thread. */
enum glbp_trust glbp_pool_trust(struct glbp_pool_doc *pool, uint64_t mono_ms);

#endif
