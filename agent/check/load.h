/*
 * Reduces a gateway's weight according to the load that it reports in health check responses.
 *
 * Each period above 80 % load removes a fifth of the current weight, and each period below 60 %
 * undoes one such step. A step changes the load by a fifth at most, which is less than the gap
 * between the thresholds, so the weight does not oscillate. It never falls below 20 %, so all
 * gateways stay in rotation when all are overloaded.
 */
#ifndef GLBP_LOAD_H
#define GLBP_LOAD_H

#include <stdint.h>

/* A zeroed struct means that no load has been reported. */
struct glbp_load {
    bool known;
    uint32_t percent;  /* the average of the last period */
    uint32_t taken;    /* the weight reduction, in percent */
    uint64_t begun_ms; /* start of the current period; 0 before the first */
    uint32_t sum, n;   /* sum and count of this period's samples */
    uint32_t step;
};

/* Parses an ORCA report: `TEXT cpu_utilization=0.3` or `JSON {"cpu_utilization": 0.3}`, where the
 * prefix JSON is optional. application_utilization takes precedence. Returns percent, at most 100;
 * -1 if the report has neither value. */
int glbp_load_read(const char *text);

/* Records the load from one run, or -1 if it had none. Returns true if `taken` changed. */
bool glbp_load_record(struct glbp_load *load, int percent, uint64_t now_ms, uint32_t period_ms);

#endif
