/* The file check: fails while a file exists. stat() runs as a job, because it can hang. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/check/run.h"

static const char hangs[] = "no result: the file system does not respond";

struct stat_job {
    struct glbp_job job;
    struct glbp_run *run; /* NULL once cancelled */
    bool late;            /* its run timed out, so the result is stale */
    int error;            /* errno of stat(); 0 if the file exists */
    char path[];
};

static void work(struct glbp_job *job)
{
    struct stat_job *stat_job = (struct stat_job *)job;
    struct stat st;
    stat_job->error = stat(stat_job->path, &st) == 0 ? 0 : errno;
}

static void on_done(struct glbp_job *job)
{
    struct stat_job *stat_job = (struct stat_job *)job;
    struct glbp_run *run = stat_job->run;
    bool late = stat_job->late;
    int error = stat_job->error;
    free(stat_job);
    if (run == NULL)
        return;
    run->in_progress = NULL;
    if (late)
        return;
    if (error == 0)
        run->done(run, GLBP_RUN_BAD, 0, "present");
    else if (error == ENOENT || error == ENOTDIR)
        run->done(run, GLBP_RUN_GOOD, 0, "absent");
    else
        run->done(run, GLBP_RUN_NONE, 0, strerror(error));
}

static void start(struct glbp_run *run)
{
    /* An earlier stat() still hangs. Do not tie up another thread. */
    if (run->in_progress != NULL) {
        run->done(run, GLBP_RUN_NONE, 0, hangs);
        return;
    }
    size_t size = strlen(run->config->target) + 1;
    struct stat_job *stat_job = calloc(1, sizeof(*stat_job) + size);
    if (stat_job != NULL) {
        stat_job->job.work = work;
        stat_job->job.done = on_done;
        stat_job->run = run;
        memcpy(stat_job->path, run->config->target, size);
        if (glbp_jobs_run(run->jobs, &stat_job->job) == 0) {
            run->in_progress = stat_job;
            return;
        }
    }
    free(stat_job);
    run->done(run, GLBP_RUN_NONE, 0, "no result: out of memory or threads");
}

/* A hung file system is inconclusive. */
static void expire(struct glbp_run *run)
{
    struct stat_job *stat_job = run->in_progress;
    stat_job->late = true;
    run->done(run, GLBP_RUN_NONE, 0, hangs);
}

/* Abandons a thread that hangs in stat(). */
static void drop(struct glbp_run *run)
{
    struct stat_job *stat_job = run->in_progress;
    if (stat_job != NULL)
        stat_job->run = NULL;
    run->in_progress = NULL;
}

const struct glbp_run_kind glbp_run_file = {start, expire, drop};
