/*
 * The state of the checks thread: one loop with its checks, probes and lookups. checks.c creates
 * and destroys it. In between, only the checks thread may use it.
 */
#ifndef GLBP_WORKER_H
#define GLBP_WORKER_H

#include "agent/check/health.h"
#include "agent/check/peers.h"
#include "agent/check/probe.h"

struct glbp_worker {
    uv_loop_t loop;
    struct glbp_jobs *jobs;
    struct glbp_resolver resolver;
    struct glbp_curl_loop transfers;
    struct glbp_health_monitor monitor;
    struct glbp_prober prober;
    struct glbp_peers peers;
    struct glbp_checks_callbacks callbacks;
};

/* All callbacks must be set. They are copied, and run on the worker's loop. Returns 0 or UV_E*. */
int glbp_worker_init(struct glbp_worker *worker, const struct glbp_checks_callbacks *callbacks);

/*
 * Applies a config and takes a reference to it. Returns 0 or UV_ENOMEM. After an error the checks
 * are unchanged, but the peer names may already be the new ones.
 */
int glbp_worker_apply(struct glbp_worker *worker, const struct glbp_config *config);

/* Stops everything; the loop ends when the last handle is closed. */
void glbp_worker_close(struct glbp_worker *worker);

/* Call after the loop has returned. */
void glbp_worker_fini(struct glbp_worker *worker);

#endif
