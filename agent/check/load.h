/* The load that a gateway reports with its health, and the weight that it gives up for it. Pure.
 *
 * Above 80 % it gives up a fifth of its weight in each period, and below 60 % it takes a fifth
 * back. A fifth less traffic is a fifth less load: no step leads to the one back, whatever the
 * gateway can bear. A gateway that has nothing but a fifth left keeps that, so that all serve when
 * all are full. */
#ifndef GLBP_LOAD_H
#define GLBP_LOAD_H

#include <stdbool.h>
#include <stdint.h>

/* Zeroed at first: nothing was reported. */
struct glbp_load {
    bool known;
    uint32_t percent;  /* the average of the last period */
    uint32_t taken;    /* percent of the weight */
    uint64_t begun_ms; /* of this period; 0: there was none */
    uint32_t sum, n;   /* of what was reported in it */
    uint32_t step;
};

/* Parses an ORCA report: `TEXT cpu_utilization=0.3` or `JSON {"cpu_utilization": 0.3}`, where the
 * prefix JSON is optional. application_utilization takes precedence. Returns percent, at most 100;
 * -1 if the report has neither value. */
int glbp_load_read(const char *text);

/* Takes what one run of a check brought; -1: nothing. Returns true if `taken` is another now. */
bool glbp_load_take(struct glbp_load *load, int percent, uint64_t now_ms, uint32_t period_ms);

#endif
