/* The pool: a table as frontends see it (http.md "The pool"). Pure functions of a table, so that an
 * equal stamp gives equal bytes on every member. */
#ifndef GLBP_POOL_H
#define GLBP_POOL_H

#include "proto/types.h"

/* True if the gateway answers requests, whatever it gets: every state but `down`. */
bool glbp_pool_alive(const struct glbp_gateway *gateway);

/* What the gateway gets: its own weight while it is active or suspect; while it drains only if
 * nobody else serves (the table is `degraded`). */
uint32_t glbp_pool_weight(const struct glbp_table *table, const struct glbp_gateway *gateway);

/* True if the gateway is unhealthy, and in rotation only because of panic mode (rule G16). */
bool glbp_pool_is_reserve(const struct glbp_gateway *gateway);

/* How many gateways are active or suspect, with weight. */
size_t glbp_pool_serving(const struct glbp_table *table);

/* Binary search by name. NULL if it is not there. */
const struct glbp_gateway *glbp_pool_find(const struct glbp_table *table, const char *node);

#endif
