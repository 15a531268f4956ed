/*
 * Measures how long a check's server has not responded at all. A busy server responds late, and a
 * hung one never does, so one request that has timed out stays open. Its response changes no
 * verdict and no latency. Checks thread only.
 */
#ifndef GLBP_SILENCE_H
#define GLBP_SILENCE_H

#include "agent/check/request.h"

/* The zero value is a server that responds. */
struct glbp_silence {
    uint64_t since_ms;               /* of the first timeout after the last response; 0: none */
    struct glbp_check_request *late; /* the request that stays open, or NULL */
    uint64_t late_since_ms;          /* when it timed out */
};

/* Takes over a request that has timed out. It is cancelled if a recent one is still open. */
void glbp_silence_keep(struct glbp_silence *silence, struct glbp_check_request *request,
                       uint64_t now_ms);

/* Records a run that has timed out, here or in a proxy. */
void glbp_silence_extend(struct glbp_silence *silence, uint64_t now_ms);

/* Ends the silence, and cancels the open request. */
void glbp_silence_end(struct glbp_silence *silence);

/* How long the silence has lasted; 0 if there is none. */
uint64_t glbp_silence_ms(const struct glbp_silence *silence, uint64_t now_ms);

#endif
