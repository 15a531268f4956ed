/* One check of the local BFF: its schedule, its runs, its verdict. It runs at
 * once, then every interval_ms from start to start (fast_interval_ms while its verdict is open); it
 * never overlaps itself, a run that takes longer lets the next one wait. On the checks thread. */
#ifndef GLBP_CHECK_H
#define GLBP_CHECK_H

#include "agent/check/load.h"
#include "agent/check/rise_fall.h"
#include "agent/check/run.h"

struct glbp_check;

/* After every run. changed: the verdict, or what the load takes, is another. text: borrowed. */
typedef void (*glbp_check_cb)(void *ctx, struct glbp_check *check, bool changed, const char *text);

/* To be read by the owner, written by check.c only. */
struct glbp_check {
    struct glbp_run run; /* first: its callback has nothing else to find the check by */
    bool running;        /* its result will count */
    uv_timer_t timer;    /* the timeout of a run, or the next run */
    glbp_check_cb on_run;
    void *ctx;
    struct glbp_rise_fall judge;
    struct glbp_load load;
    uint32_t latency_us; /* smoothed over the good runs; 0: none yet */
    uint64_t begun_ms;
};

/* Starts it. config: borrowed until glbp_check_configure() or glbp_check_free(). NULL: out of
 * memory. */
struct glbp_check *glbp_check_new(struct glbp_curl_loop *web, struct glbp_jobs *jobs,
                                  const struct glbp_check_config *config, glbp_check_cb on_run,
                                  void *ctx);

/* Another config, borrowed likewise; the verdict stays until results speak against it. If a run by
 * it asks something else than before, what was learnt goes: the run under way and the row of
 * results. */
void glbp_check_configure(struct glbp_check *check, const struct glbp_check_config *config,
                          void *ctx);

/* Takes its verdict back and begins anew, at once. */
void glbp_check_renew(struct glbp_check *check);

/* Stops it; the memory goes when the loop has run the close callback. */
void glbp_check_free(struct glbp_check *check);

#endif
