/* Starts and stops writer threads. */
#include "agent/base/writer.h"

#include <errno.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/thread.h"

#define STOP_MS 1000

static void *run(void *arg)
{
    struct glbp_writer *writer = arg;
    pthread_mutex_lock(&writer->lock);
    writer->run(writer);
    glbp_writer_park_if_abandoned(writer);
    writer->state = GLBP_WRITER_NONE;
    pthread_cond_signal(&writer->idle);
    pthread_mutex_unlock(&writer->lock);
    return NULL;
}

int glbp_writer_start(struct glbp_writer *writer, void (*function)(struct glbp_writer *writer))
{
    pthread_condattr_t monotonic; /* timeouts must survive a step of the wall clock */
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&writer->wake, &monotonic);
    pthread_cond_init(&writer->idle, &monotonic);
    pthread_condattr_destroy(&monotonic);
    writer->run = function;
    writer->state = GLBP_WRITER_RUNNING;
    int error = glbp_thread_start(NULL, run, writer, &writer->thread);
    if (error != 0)
        writer->state = GLBP_WRITER_NONE;
    return error;
}

bool glbp_writer_stop(struct glbp_writer *writer)
{
    struct timespec until = glbp_clock_deadline(STOP_MS);
    int error = 0;
    pthread_mutex_lock(&writer->lock);
    writer->state = GLBP_WRITER_STOPPING;
    pthread_cond_signal(&writer->wake);
    while (writer->state == GLBP_WRITER_STOPPING && error != ETIMEDOUT)
        error = pthread_cond_timedwait(&writer->idle, &writer->lock, &until);
    bool ended = writer->state == GLBP_WRITER_NONE;
    if (!ended)
        writer->state = GLBP_WRITER_ABANDONED;
    pthread_mutex_unlock(&writer->lock);
    if (ended)
        pthread_join(writer->thread, NULL);
    else
        pthread_detach(writer->thread);
    return ended;
}

void glbp_writer_park_if_abandoned(struct glbp_writer *writer)
{
    if (writer->state != GLBP_WRITER_ABANDONED)
        return;
    pthread_mutex_unlock(&writer->lock);
    for (;;)
        pause();
}
