/*
 * Asynchronous name lookups for checks, probes and peers. Concurrent lookups of one name share a
 * query. Every lookup asks the system's resolver, so an address change is seen at once. Checks
 * thread only.
 */
#ifndef GLBP_CHECK_RESOLVER_H
#define GLBP_CHECK_RESOLVER_H

#include "agent/base/job.h"
#include "agent/check/name_cache.h"
#include "proto/types.h"

#define GLBP_NAME_SIZE      256 /* bytes of a DNS name, with the NUL */
#define GLBP_NAME_ADDRS_MAX 256 /* further addresses of a name are ignored */

struct glbp_resolver_entry;

struct glbp_resolver {
    struct glbp_jobs *jobs;
    struct glbp_resolver_entry *entries; /* one per name being resolved */
    struct glbp_name_cache cache;        /* gets every success, even if nobody waits any more */
};

struct glbp_lookup;

/*
 * `error` is 0 or EAI_*. On success, `addrs` (borrowed) holds n >= 1 distinct addresses in the
 * resolver's order.
 */
typedef void (*glbp_lookup_cb)(struct glbp_lookup *lookup, int error, const struct glbp_addr *addrs,
                               size_t n);

/* One caller's pending lookup. Zero it first, and keep it until it completes or is cancelled. */
struct glbp_lookup {
    struct glbp_lookup *next;
    struct glbp_resolver_entry *entry; /* NULL: not waiting */
    glbp_lookup_cb on_done;
    void *data; /* the caller's */
};

void glbp_resolver_init(struct glbp_resolver *resolver, struct glbp_jobs *jobs);

/* Cancel all lookups first. Queries in progress are abandoned when the jobs are closed. */
void glbp_resolver_fini(struct glbp_resolver *resolver);

/*
 * Resolves `host`, a name or address, which is copied. Returns 0 and calls on_done later, or
 * returns UV_E* if resources are exhausted or the name is too long.
 */
int glbp_resolver_lookup(struct glbp_resolver *resolver, const char *host,
                         struct glbp_lookup *lookup, glbp_lookup_cb on_done);

/* Prevents the call of on_done. Does nothing if the lookup is not pending. */
void glbp_lookup_cancel(struct glbp_lookup *lookup);

/* Whether a lookup's error means that the name has no address, and not that the lookup failed. */
bool glbp_lookup_found_nothing(int error);

#endif
