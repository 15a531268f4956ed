#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/check/run.h"

static const char hangs[] = "no result: the file system does not respond";

struct stat_job {
    struct glbp_job job;
    struct glbp_run *run; /* NULL: it was dropped */
    bool late;            /* the run that asked is over; what it would have said is old */
    int error;            /* 0: it is there */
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
    run->under_way = NULL;
    if (late)
        return;
    if (error == 0)
        run->done(run, GLBP_RUN_BAD, 0, "present");
    else if (error == ENOENT || error == ENOTDIR)
        run->done(run, GLBP_RUN_GOOD, 0, "absent");
    else
        run->done(run, GLBP_RUN_NONE, 0, strerror(error)); /* neither there nor not there */
}

static void start(struct glbp_run *run)
{
    /* The thread of an earlier run still hangs there; one is enough. */
    if (run->under_way != NULL) {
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
            run->under_way = stat_job;
            return;
        }
    }
    free(stat_job);
    run->done(run, GLBP_RUN_NONE, 0, "no result: out of memory or threads");
}

/* A file system that hangs says neither that the file is there nor that it is not. */
static void expire(struct glbp_run *run)
{
    struct stat_job *stat_job = run->under_way;
    stat_job->late = true;
    run->done(run, GLBP_RUN_NONE, 0, hangs);
}

/* A thread that hangs in stat() is left behind. */
static void drop(struct glbp_run *run)
{
    struct stat_job *stat_job = run->under_way;
    if (stat_job != NULL)
        stat_job->run = NULL;
    run->under_way = NULL;
}

const struct glbp_run_kind glbp_run_file = {start, expire, drop};
