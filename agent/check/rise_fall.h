/* Rise and fall: what a row of results makes of a check. Pure. */
#ifndef GLBP_CHECK_RISE_FALL_H
#define GLBP_CHECK_RISE_FALL_H

#include "agent/check/checks.h"

/* Zeroed at first: unknown. */
struct glbp_rise_fall {
    enum glbp_verdict verdict;
    bool last_ok;
    uint32_t streak; /* results in a row like the last one, capped */
    uint64_t changes;
};

/* Takes one result: `rise` good ones in a row make it up, `fall` bad ones down (both >= 1). Returns
 * true if the verdict is another than before. */
bool glbp_rise_fall_record(struct glbp_rise_fall *judge, bool ok, uint32_t rise, uint32_t fall);

/* True while the verdict is open: unknown yet, or the last result speaks against it. Such a check
 * runs at its fast interval. */
bool glbp_rise_fall_is_unsettled(const struct glbp_rise_fall *judge);

#endif
