/* One run of a check, in the way of its kind. A new kind is a file of functions beside run_file.c,
 * and a row in check.c. On the checks thread. */
#ifndef GLBP_RUN_H
#define GLBP_RUN_H

#include "agent/base/job.h"
#include "agent/check/curl_loop.h"
#include "agent/config/config.h"

enum glbp_run_result {
    GLBP_RUN_GOOD,
    GLBP_RUN_BAD,
    GLBP_RUN_NONE, /* out of memory, or a disk that hangs: says nothing of the gateway */
};

struct glbp_run {
    struct glbp_curl_loop *web;
    struct glbp_jobs *jobs;
    const struct glbp_check_config *config;
    /* The run is over. time_us: how long the gateway took. text: borrowed. */
    void (*done)(struct glbp_run *run, enum glbp_run_result result, uint64_t time_us,
                 const char *text);
    void *under_way;   /* the kind's own; NULL: nothing is, and nothing was at first */
    bool use_get;      /* the gateway does not support HEAD */
    bool rate_limited; /* this run got a 429 */
    int load;          /* percent, that the gateway reports in this run; -1: it does not */
};

/* The functions of a kind. The first two call done(), at once or later. */
struct glbp_run_kind {
    void (*start)(struct glbp_run *run);
    void (*expire)(struct glbp_run *run); /* there was no result within timeout_ms */
    void (*drop)(struct glbp_run *run);   /* whatever is under way: done() is not called for it */
};

extern const struct glbp_run_kind glbp_run_web;  /* http and tcp */
extern const struct glbp_run_kind glbp_run_file; /* there is a file, or there is none */
extern const struct glbp_run_kind glbp_run_exec; /* the exit code of a program */

#endif
