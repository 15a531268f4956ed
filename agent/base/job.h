/*
 * Runs a blocking call (a name lookup, stat() or file read) on its own thread, which can be
 * abandoned if it hangs. uv_queue_work() is unsuitable: libuv has four threads for the whole
 * process, so four stuck lookups would exhaust them.
 */
#ifndef GLBP_JOB_H
#define GLBP_JOB_H

#include "agent/base/queue.h"

struct glbp_jobs;

/*
 * Embed this as the first member of a heap struct with the call's arguments and results. Only
 * work() may use those until done() is called.
 */
struct glbp_job {
    struct glbp_queue_item item;
    struct glbp_jobs *jobs;
    void (*work)(struct glbp_job *job); /* runs on the job's thread */
    void (*done)(struct glbp_job *job); /* runs on the loop, and must free the job */
};

/*
 * Creates a job runner that calls done() on `loop`. `drop` (NULL means free()) releases abandoned
 * jobs, and may run on any thread. Returns 0 or UV_E*. Release *ret with glbp_jobs_close().
 */
int glbp_jobs_new(uv_loop_t *loop, void (*drop)(struct glbp_job *job), struct glbp_jobs **ret);

/* Starts a job with `work` and `done` set. Returns 0, or UV_E* if the caller still owns it. */
int glbp_jobs_run(struct glbp_jobs *jobs, struct glbp_job *job);

/*
 * Abandons all jobs: done() is no longer called, and running jobs are dropped when they finish.
 * The threads end later, when they have been idle for a while. Call it on the loop's thread.
 */
void glbp_jobs_close(struct glbp_jobs *jobs);

#endif
