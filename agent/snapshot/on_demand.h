/*
 * Renders /status, /metrics and the admin /ready on request. With many groups and checks, rendering
 * them at every change would saturate the protocol thread. A request wakes that thread and waits
 * briefly, then falls back to the old copy. After one timeout, requests do not wait until the
 * thread has published again.
 */
#ifndef GLBP_SNAPSHOT_ON_DEMAND_H
#define GLBP_SNAPSHOT_ON_DEMAND_H

#include <pthread.h>
#include <stdint.h>

struct glbp_on_demand {
    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t rendered;
    void (*wake)(void *ctx); /* NULL: render at every publish instead */
    void *ctx;
    uint64_t published_ms;
    uint64_t published_n;
    bool requested; /* a request is waiting for new documents */
    bool outdated;  /* the state has changed since they were rendered */
    bool hung;
};

void glbp_on_demand_init(struct glbp_on_demand *demand);
void glbp_on_demand_fini(struct glbp_on_demand *demand);

/* For HTTP threads: requests new documents if needed. Returns true if some were published. */
bool glbp_on_demand_wait(struct glbp_on_demand *demand, uint64_t mono_ms);

/* For the protocol thread, at each publish: whether to render these documents too. */
bool glbp_on_demand_is_due(struct glbp_on_demand *demand);
/* Reports that they were rendered, and wakes the waiting requests. */
void glbp_on_demand_published(struct glbp_on_demand *demand, uint64_t mono_ms);

#endif
