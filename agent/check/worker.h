/* What the checks thread runs: one loop with the checks, the probes and the lookups on it. Made
 * and taken apart by checks.c; everything between init and fini is for the checks thread. */
#ifndef GLBP_WORKER_H
#define GLBP_WORKER_H

#include "agent/check/health.h"
#include "agent/check/peers.h"
#include "agent/check/probe.h"

struct glbp_worker {
    uv_loop_t loop;
    struct glbp_jobs *jobs;
    struct glbp_resolver names;
    struct glbp_curl_loop web;
    struct glbp_health_monitor board;
    struct glbp_prober prober;
    struct glbp_peers peers;
    struct glbp_checks_callbacks callbacks;
};

/* callbacks: copied, all set; made on the thread that runs the loop. Returns 0 or UV_E*. */
int glbp_worker_init(struct glbp_worker *worker, const struct glbp_checks_callbacks *callbacks);

/* Another config; takes a reference. Returns 0 or UV_ENOMEM
 * (the checks are as they were; the names are the old ones or the new). */
int glbp_worker_apply(struct glbp_worker *worker, const struct glbp_config *config);

/* Stops everything; the loop ends when the last handle is closed. */
void glbp_worker_close(struct glbp_worker *worker);

/* After the loop has ended. */
void glbp_worker_fini(struct glbp_worker *worker);

#endif
