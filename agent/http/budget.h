/* The memory that connections hold while they wait: incomplete headers, pipelined requests, long
 * polls, request bodies and responses that were rendered for one client (see
 * README.md, Memory).
 * Any thread. */
#ifndef GLBP_HTTP_BUDGET_H
#define GLBP_HTTP_BUDGET_H

#include <stdatomic.h>
#include <stddef.h>

/* A connection may always hold this much, so ordinary requests work when the budget is used up. */
#define GLBP_BUDGET_FREE_BYTES ((size_t)4 << 10)
/* What connections may hold beyond that: those of one listening address, and of one client. */
#define GLBP_BUDGET_TOTAL_BYTES  ((size_t)64 << 20)
#define GLBP_BUDGET_CLIENT_BYTES ((size_t)8 << 20)

/* What one connection has taken from the budget. Starts zeroed. */
struct glbp_http_charge {
    size_t bytes;
    atomic_size_t *total, *client; /* the sums that include `bytes`; `client` may be NULL */
};

/* Replaces the charge with one for `held` bytes. `client` is NULL for a proxy. False: a sum would
 * exceed its limit, and nothing is charged now. */
bool glbp_budget_charge(struct glbp_http_charge *charge, size_t held, atomic_size_t *total,
                        atomic_size_t *client);

void glbp_budget_release(struct glbp_http_charge *charge);

#endif
