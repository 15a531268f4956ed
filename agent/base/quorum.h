/* Whether enough agents are live to trust a pool, for the exports and the entry point (rule E4). */
#ifndef GLBP_BASE_QUORUM_H
#define GLBP_BASE_QUORUM_H

#include "proto/types.h"

/* Stricter than the table's majority flag, which both sides of an even partition set, and which an
 * isolated agent sets again once its peers' entries have expired. */
bool glbp_quorum_holds(const struct glbp_table *table);

/* True if more agents are lost than live. Exactly half is neither a minority nor a quorum. */
bool glbp_quorum_is_minority(const struct glbp_table *table);

#endif
