/* Starts a detached thread per job, and keeps one idle thread for reuse. */
#include "agent/base/job.h"

#include <pthread.h>
#include <stdlib.h>

#include "agent/base/thread.h"

/*
 * Enough for the resolver, and twice what Jansson needs at its maximum nesting depth. Kept small
 * because stuck threads can accumulate.
 */
#define STACK_BYTES (512U * 1024)

/* How long an idle thread waits for another job. File checks start one every second. */
#define IDLE_MS 15000

/* May outlive the loop. The queue and each thread hold a reference. */
struct glbp_jobs {
    struct glbp_queue queue;
    void (*drop)(struct glbp_job *job);
    uv_mutex_t mutex; /* guards the fields below, and keeps pushes from racing with close */
    bool open;
    unsigned refs;
    uv_cond_t call;         /* wakes the idle thread for a job */
    bool idle;              /* a thread is waiting on `call` */
    struct glbp_job *ready; /* the job for the idle thread */
};

static void unref(struct glbp_jobs *jobs)
{
    uv_mutex_lock(&jobs->mutex);
    unsigned left = --jobs->refs;
    uv_mutex_unlock(&jobs->mutex);
    if (left > 0)
        return;
    uv_cond_destroy(&jobs->call);
    uv_mutex_destroy(&jobs->mutex);
    free(jobs);
}

static void on_item(void *ctx, struct glbp_queue_item *item)
{
    struct glbp_jobs *jobs = ctx;
    struct glbp_job *job = (struct glbp_job *)item;
    /* Closing flushes the queue. No lock is needed, because only this thread writes `open`. */
    if (jobs->open)
        job->done(job);
    else
        jobs->drop(job);
}

static void free_job(struct glbp_job *job)
{
    free(job);
}

int glbp_jobs_new(uv_loop_t *loop, void (*drop)(struct glbp_job *job), struct glbp_jobs **ret)
{
    struct glbp_jobs *jobs = malloc(sizeof(*jobs));
    if (jobs == NULL)
        return UV_ENOMEM;
    jobs->drop = drop != NULL ? drop : free_job;
    jobs->open = true;
    jobs->refs = 1;
    jobs->idle = false;
    jobs->ready = NULL;
    int result = uv_mutex_init(&jobs->mutex);
    if (result != 0)
        goto err;
    result = uv_cond_init(&jobs->call);
    if (result != 0)
        goto err_mutex;
    result = glbp_queue_init(&jobs->queue, loop, on_item, jobs);
    if (result != 0)
        goto err_call;
    *ret = jobs;
    return 0;

err_call:
    uv_cond_destroy(&jobs->call);
err_mutex:
    uv_mutex_destroy(&jobs->mutex);
err:
    free(jobs);
    return result;
}

/*
 * Waits for another job, with the lock held. Returns NULL if the thread should exit.
 * A thread also waits after the close, so that it does not end while the process exits. At that
 * moment, LeakSanitizer would report the state of libc's resolver, which libc frees last.
 */
static struct glbp_job *next_job(struct glbp_jobs *jobs)
{
    if (jobs->idle && jobs->open)
        return NULL; /* one idle thread is enough for the next job */
    jobs->idle = true;
    while (jobs->ready == NULL &&
           uv_cond_timedwait(&jobs->call, &jobs->mutex, IDLE_MS * UINT64_C(1000000)) == 0)
        ;
    jobs->idle = false;
    struct glbp_job *job = jobs->ready;
    jobs->ready = NULL;
    return job;
}

static void *run(void *arg)
{
    struct glbp_job *job = arg;
    struct glbp_jobs *jobs = job->jobs;
    while (job != NULL) {
        /* This may block indefinitely, and the loop may be gone when it returns. */
        job->work(job);
        uv_mutex_lock(&jobs->mutex);
        if (jobs->open)
            glbp_queue_push(&jobs->queue, &job->item);
        else
            jobs->drop(job);
        job = next_job(jobs);
        uv_mutex_unlock(&jobs->mutex);
    }
    unref(jobs);
    return NULL;
}

/* Gives the job to the idle thread, if there is one. */
static bool hand_over(struct glbp_jobs *jobs, struct glbp_job *job)
{
    uv_mutex_lock(&jobs->mutex);
    bool taken = jobs->idle && jobs->ready == NULL;
    if (taken) {
        jobs->ready = job;
        uv_cond_signal(&jobs->call);
    } else {
        jobs->refs++; /* for the thread that the caller starts */
    }
    uv_mutex_unlock(&jobs->mutex);
    return taken;
}

int glbp_jobs_run(struct glbp_jobs *jobs, struct glbp_job *job)
{
    job->jobs = jobs;
    if (hand_over(jobs, job))
        return 0;
    pthread_attr_t attr;
    int result = pthread_attr_init(&attr);
    if (result == 0) {
        pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
        pthread_attr_setstacksize(&attr, STACK_BYTES);
        pthread_t thread;
        result = glbp_thread_start(&attr, run, job, &thread);
        pthread_attr_destroy(&attr);
    }
    if (result != 0)
        unref(jobs);
    return uv_translate_sys_error(result);
}

static void on_closed(uv_handle_t *handle)
{
    struct glbp_queue *queue = handle->data;
    unref(queue->ctx);
}

void glbp_jobs_close(struct glbp_jobs *jobs)
{
    uv_mutex_lock(&jobs->mutex);
    jobs->open = false;
    uv_mutex_unlock(&jobs->mutex);
    glbp_queue_close(&jobs->queue, on_closed);
}
