/* The handshake by which HTTP threads request rendering from the protocol thread. */
#include "agent/snapshot/on_demand.h"

#include "agent/base/clock.h"

#define MAX_AGE_MS 100 /* maximum age of a copy that is served without rendering */
#define WAIT_MS    100

void glbp_on_demand_init(struct glbp_on_demand *demand)
{
    *demand = (struct glbp_on_demand){.wake = NULL};
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_mutex_init(&demand->mutex, NULL);
    pthread_cond_init(&demand->rendered, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

void glbp_on_demand_fini(struct glbp_on_demand *demand)
{
    pthread_cond_destroy(&demand->rendered);
    pthread_mutex_destroy(&demand->mutex);
}

bool glbp_on_demand_wait(struct glbp_on_demand *demand, uint64_t mono_ms)
{
    struct timespec until = glbp_clock_deadline(WAIT_MS);
    int error = 0;
    pthread_mutex_lock(&demand->mutex);
    uint64_t before_n = demand->published_n;
    if (demand->wake != NULL &&
        (demand->outdated || mono_ms >= demand->published_ms + MAX_AGE_MS)) {
        demand->requested = true;
        demand->wake(demand->ctx);
        while (!demand->hung && error == 0 && demand->published_n == before_n)
            error = pthread_cond_timedwait(&demand->rendered, &demand->mutex, &until);
        demand->hung = demand->published_n == before_n;
    }
    bool published = demand->published_n != before_n;
    pthread_mutex_unlock(&demand->mutex);
    return published;
}

bool glbp_on_demand_is_due(struct glbp_on_demand *demand)
{
    pthread_mutex_lock(&demand->mutex);
    bool due = demand->requested || demand->wake == NULL;
    demand->requested = false;
    demand->outdated = !due;
    pthread_mutex_unlock(&demand->mutex);
    return due;
}

void glbp_on_demand_published(struct glbp_on_demand *demand, uint64_t mono_ms)
{
    pthread_mutex_lock(&demand->mutex);
    demand->published_ms = mono_ms;
    demand->published_n++;
    demand->hung = false;
    pthread_cond_broadcast(&demand->rendered);
    pthread_mutex_unlock(&demand->mutex);
}
