/*
 * The last good addresses of the names in the agent's own configuration: the hosts of its checks,
 * and transport.peers. They are used while a name does not resolve, and are stored in the file
 * `names` in state_dir, so that an agent can restart during a DNS outage.
 *
 * Probes never use them, because the address of a removed host may be reused. Checks thread only.
 */
#ifndef GLBP_CHECK_NAME_CACHE_H
#define GLBP_CHECK_NAME_CACHE_H

#include "agent/base/job.h"
#include "agent/config/config.h"

/* How long to wait for a lookup before using the last good addresses. */
#define GLBP_LOOKUP_WAIT_MS 250

struct glbp_cached_name;

struct glbp_name_cache {
    struct glbp_jobs *jobs;
    char *path; /* NULL: nothing is stored */
    struct glbp_cached_name *first;
    bool unsaved;     /* the file is out of date */
    bool saving;      /* a job is writing it */
    uint64_t save_ms; /* earliest time of the next write */
};

void glbp_name_cache_init(struct glbp_name_cache *cache, struct glbp_jobs *jobs);

/* Close the jobs first. */
void glbp_name_cache_fini(struct glbp_name_cache *cache);

/*
 * Reads the file in `dir`, and keeps it up to date from then on. Does nothing if `dir` is NULL. A
 * missing file and damaged lines are ignored. Blocks, so call it before the loop runs.
 */
void glbp_name_cache_load(struct glbp_name_cache *cache, const char *dir);

/* Caches the names of `config` from now on, and forgets all others. Returns 0 or UV_ENOMEM. */
int glbp_name_cache_apply(struct glbp_name_cache *cache, const struct glbp_config *config);

/* Records a successful lookup, if `host` is one of the configuration's names. n >= 1. */
void glbp_name_cache_put(struct glbp_name_cache *cache, const char *host,
                         const struct glbp_addr *addrs, size_t n);

/* Returns the number of addresses, or 0. *ret_addrs is valid until the cache changes. */
size_t glbp_name_cache_get(const struct glbp_name_cache *cache, const char *host,
                           const struct glbp_addr **ret_addrs);

/* Whether lookups of a name, which start `interval_ms` apart, still succeed, if only slowly. */
bool glbp_name_cache_is_answered(const struct glbp_name_cache *cache, const char *host,
                                 uint64_t interval_ms);

#endif
