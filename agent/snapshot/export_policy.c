/* Classifies a pool by its age, its quorum and its gateways in rotation. */
#include "agent/snapshot/export_policy.h"

#include "agent/base/quorum.h"
#include "proto/group/pool.h"

/* When the leader dies, the pool goes stale on all agents at once. A second hold time covers the
 * election, so that resolvers do not cache a failure during an ordinary failover. */
static bool is_current(struct glbp_pool_doc *pool, uint64_t mono_ms)
{
    bool from_state_file = atomic_load_explicit(&pool->confirmed, memory_order_relaxed) == 0;
    return !from_state_file &&
           glbp_pool_doc_age_ms(pool, mono_ms, 0) <= 2 * (uint64_t)pool->hold_ms;
}

enum glbp_export_level glbp_pool_export_level(struct glbp_pool_doc *pool, uint64_t mono_ms)
{
    if (pool == NULL || !is_current(pool, mono_ms))
        return GLBP_EXPORT_STALE;
    if (glbp_quorum_holds(&pool->table))
        return GLBP_EXPORT_QUORUM;
    for (size_t i = 0; i < pool->table.n; i++)
        if (glbp_pool_weight(&pool->table, &pool->table.gateways[i]) > 0)
            return GLBP_EXPORT_PARTIAL;
    return GLBP_EXPORT_EMPTY;
}
