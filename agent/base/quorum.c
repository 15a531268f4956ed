/* Compares the live agents of a table with the lost ones. */
#include "agent/base/quorum.h"

static size_t count(const struct glbp_table *table, unsigned agent_state)
{
    size_t n = 0;
    for (size_t i = 0; i < table->n; i++)
        n += table->gateways[i].agent == agent_state;
    return n;
}

bool glbp_quorum_holds(const struct glbp_table *table)
{
    size_t live = count(table, GLBP_AGENT_LIVE);
    size_t lost = count(table, GLBP_AGENT_LOST);
    return (table->head.flags & GLBP_HEAD_LONE) == 0 && live > 1 && live > lost;
}

bool glbp_quorum_is_minority(const struct glbp_table *table)
{
    return count(table, GLBP_AGENT_LIVE) < count(table, GLBP_AGENT_LOST);
}
