/*
 * Probes gateway URLs and reports the status, which proto/ evaluates (rules G4, G5). Checks thread
 * only.
 */
#ifndef GLBP_PROBE_H
#define GLBP_PROBE_H

#include "agent/check/request.h"
#include "proto/core.h"

/*
 * Connections per probe, and the delay between them. They cover for a lost SYN, which the kernel
 * retransmits only after a second.
 */
#define GLBP_PROBE_TRIES   4
#define GLBP_PROBE_STEP_MS 100

#define GLBP_PROBE_TEXT_SIZE GLBP_REQUEST_TEXT_SIZE

struct glbp_prober_probe;

typedef void (*glbp_probe_cb)(void *ctx, uint32_t group_id, const char *node,
                              enum glbp_probe_result result, uint32_t status,
                              enum glbp_check_fault fault, const char *text);

struct glbp_prober {
    struct glbp_curl_loop *transfers;
    glbp_probe_cb on_result;
    void *ctx;
    struct glbp_prober_probe *probes; /* queued or in progress; the newest is first */
    uv_idle_t starter;                /* active while a probe is queued */
    uint32_t last_group_id;           /* of the probe that started last */
};

void glbp_prober_init(struct glbp_prober *prober, struct glbp_curl_loop *transfers,
                      glbp_probe_cb on_result, void *ctx);

/* Queues a probe. Each pass of the loop starts one, and its timeouts count from then. on_result is
 * called once, maybe before this returns. It is never called if the probe is skipped (see struct
 * glbp_probe), or if a later probe of the node replaces it: one at another origin, or one of the
 * same URL while this one is queued. spec: copied. timeout_ms: >= 1. */
void glbp_prober_start(struct glbp_prober *prober, uint32_t group_id, const struct glbp_probe *spec,
                       uint32_t timeout_ms);

/*
 * Cancels all probes without callbacks. The loop must keep running until their handles are closed.
 */
void glbp_prober_fini(struct glbp_prober *prober);

#endif
