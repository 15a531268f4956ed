/*
 * Decides when a check with "method": "HEAD" sends GET, because the gateway has rejected HEAD. The
 * rejection may have been a passing fault, so HEAD is tried again. It may also be the gateway's
 * nature, and be logged there as an error, so those tries become rare.
 */
#ifndef GLBP_CHECK_HEAD_FALLBACK_H
#define GLBP_CHECK_HEAD_FALLBACK_H

#include <stdint.h>

/* A zeroed struct sends HEAD. */
struct glbp_head_fallback {
    uint32_t status; /* not 0: HEAD was rejected with this status, so the check sends GET */
    uint32_t runs;   /* consecutive runs that needed GET */
    bool get_passed; /* in the last run */
};

/* Call it before each run. Clears `status` if that run is to try HEAD again. */
void glbp_head_fallback_begin_run(struct glbp_head_fallback *fallback);

#endif
