/* Identifies clients, also behind a proxy, and counts their connections for
 * http.limits.per_address. Any thread. */
#ifndef GLBP_CLIENTS_H
#define GLBP_CLIENTS_H

#include "agent/http/request.h"

/* A fixed number of buckets, chosen by a hash of the address. For IPv6 only the /64 prefix counts,
 * because one client has all of its addresses. Two clients rarely share a bucket, and then they
 * share the limit. */
struct glbp_clients {
    atomic_uint *counts;
    atomic_size_t *bytes; /* taken from the memory budget */
    uint64_t seed; /* secret, so that nobody can choose an address in another client's bucket */
    unsigned limit;
};

/* limit: connections per client; 0: unlimited. Returns 0, or -1 when out of memory. */
int glbp_clients_init(struct glbp_clients *clients, unsigned limit);
void glbp_clients_fini(struct glbp_clients *clients);

/* Counts a connection. Returns its bucket, numbered from 1; or 0 if the client has too many. */
unsigned glbp_clients_enter(struct glbp_clients *clients, const struct glbp_addr *client);

/* Undoes glbp_clients_enter(). Bucket 0 is allowed. */
void glbp_clients_leave(struct glbp_clients *clients, unsigned bucket);

/* What the client has taken from the memory budget (budget.h). NULL for bucket 0. */
atomic_size_t *glbp_clients_bytes(struct glbp_clients *clients, unsigned bucket);

/* Whether the address is in http.trusted_proxies. */
bool glbp_is_proxy(const struct glbp_config *config, const struct glbp_addr *addr);

/* The peer's address. If that is a trusted proxy: the last one in X-Forwarded-For that is not. */
struct glbp_addr glbp_client_of(const struct glbp_http_request *request,
                                const struct glbp_config *config);

#endif
