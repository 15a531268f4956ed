/* The handshake by which HTTP threads request rendering from the protocol thread. */
#include "agent/snapshot/on_demand.h"

#include "agent/base/clock.h"

#define FRESH_MS 100 /* maximum age of a copy that is served without rendering */
#define WAIT_MS  100

void glbp_on_demand_init(struct glbp_on_demand *fresh)
{
    *fresh = (struct glbp_on_demand){.wake = NULL};
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_mutex_init(&fresh->mutex, NULL);
    pthread_cond_init(&fresh->news, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

void glbp_on_demand_fini(struct glbp_on_demand *fresh)
{
    pthread_cond_destroy(&fresh->news);
    pthread_mutex_destroy(&fresh->mutex);
}

bool glbp_on_demand_wait(struct glbp_on_demand *fresh, uint64_t mono_ms)
{
    struct timespec until = glbp_clock_deadline(WAIT_MS);
    int error = 0;
    pthread_mutex_lock(&fresh->mutex);
    uint64_t before_n = fresh->published_n;
    if (fresh->wake != NULL && (fresh->outdated || mono_ms >= fresh->published_ms + FRESH_MS)) {
        fresh->asked = true;
        fresh->wake(fresh->ctx);
        while (!fresh->hung && error == 0 && fresh->published_n == before_n)
            error = pthread_cond_timedwait(&fresh->news, &fresh->mutex, &until);
        fresh->hung = fresh->published_n == before_n;
    }
    bool published = fresh->published_n != before_n;
    pthread_mutex_unlock(&fresh->mutex);
    return published;
}

bool glbp_on_demand_is_due(struct glbp_on_demand *fresh)
{
    pthread_mutex_lock(&fresh->mutex);
    bool due = fresh->asked || fresh->wake == NULL;
    fresh->asked = false;
    fresh->outdated = !due;
    pthread_mutex_unlock(&fresh->mutex);
    return due;
}

void glbp_on_demand_published(struct glbp_on_demand *fresh, uint64_t mono_ms)
{
    pthread_mutex_lock(&fresh->mutex);
    fresh->published_ms = mono_ms;
    fresh->published_n++;
    fresh->hung = false;
    pthread_cond_broadcast(&fresh->news);
    pthread_mutex_unlock(&fresh->mutex);
}
