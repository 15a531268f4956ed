/* /status, /metrics and the warnings of /ready are rendered when somebody asks for them, not with
 * each change: with many groups and checks, that alone would fill the loop. The request wakes the
 * protocol thread and waits until that has published. It waits for a moment only, and for a loop
 * that stands still just once; then what there is goes out. */
#ifndef GLBP_SNAPSHOT_ON_DEMAND_H
#define GLBP_SNAPSHOT_ON_DEMAND_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct glbp_on_demand {
    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t news;
    void (*wake)(void *ctx); /* NULL: nobody publishes on demand */
    void *ctx;
    uint64_t published_ms;
    uint64_t published_n;
    bool asked;    /* somebody waits for the next ones */
    bool outdated; /* something has changed since */
    bool hung;
};

void glbp_on_demand_init(struct glbp_on_demand *fresh);
void glbp_on_demand_fini(struct glbp_on_demand *fresh);

/* HTTP threads. Returns true if something was published that was not there before. */
bool glbp_on_demand_wait(struct glbp_on_demand *fresh, uint64_t mono_ms);

/* Protocol thread, as it publishes: must it render them, too? */
bool glbp_on_demand_is_due(struct glbp_on_demand *fresh);
/* It has. */
void glbp_on_demand_published(struct glbp_on_demand *fresh, uint64_t mono_ms);

#endif
