/* The rule that decides whether a pool may be exported (docs/modes/tools.md). glbp-client compares
 * the pools of several agents; a load balancer or a resolver uses whatever it receives. */
#ifndef GLBP_SNAPSHOT_EXPORT_POLICY_H
#define GLBP_SNAPSHOT_EXPORT_POLICY_H

#include "agent/snapshot/snapshot.h"

/* In ascending order. Exports require GLBP_EXPORT_PARTIAL. */
enum glbp_export_level {
    GLBP_EXPORT_STALE,   /* no pool, or no leader confirms it */
    GLBP_EXPORT_EMPTY,   /* no quorum and no gateway in rotation; others may be healthy */
    GLBP_EXPORT_PARTIAL, /* no quorum: the gateways in rotation work, but there may be more */
    GLBP_EXPORT_QUORUM,
};

/* `pool` may be NULL. Any thread. */
enum glbp_export_level glbp_pool_export_level(struct glbp_pool_doc *pool, uint64_t mono_ms);

#endif
