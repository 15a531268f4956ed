/* Classifies a pool by its age, its quorum and its gateways in rotation. */
#include "agent/snapshot/export_policy.h"

#include "proto/group/pool.h"

/* When the leader dies, the pool goes stale on all agents at once. A second hold time covers the
 * election, so that resolvers do not cache a failure during an ordinary failover. */
static bool is_current(struct glbp_pool_doc *pool, uint64_t mono_ms)
{
    bool from_state_file = atomic_load_explicit(&pool->confirmed, memory_order_relaxed) == 0;
    return !from_state_file &&
           glbp_pool_doc_age_ms(pool, mono_ms, 0) <= 2 * (uint64_t)pool->hold_ms;
}

/* Stricter than the table's majority flag, which both sides of an even partition set, and which an
 * isolated agent sets again once its peers' entries have expired. */
static bool has_quorum(const struct glbp_table *table)
{
    size_t live = 0;
    size_t lost = 0;
    for (size_t i = 0; i < table->n; i++) {
        live += table->gateways[i].agent == GLBP_AGENT_LIVE;
        lost += table->gateways[i].agent == GLBP_AGENT_LOST;
    }
    return (table->head.flags & GLBP_HEAD_LONE) == 0 && live > 1 && live > lost;
}

enum glbp_export_level glbp_pool_export_level(struct glbp_pool_doc *pool, uint64_t mono_ms)
{
    if (pool == NULL || !is_current(pool, mono_ms))
        return GLBP_EXPORT_STALE;
    if (has_quorum(&pool->table))
        return GLBP_EXPORT_QUORUM;
    for (size_t i = 0; i < pool->table.n; i++)
        if (glbp_pool_weight(&pool->table, &pool->table.gateways[i]) > 0)
            return GLBP_EXPORT_PARTIAL;
    return GLBP_EXPORT_EMPTY;
}
