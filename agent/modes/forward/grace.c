#include "agent/modes/forward/grace.h"

/* The recovery time of the default check, for which GLBP_GRACE_MS was chosen. */
#define DEFAULT_RECOVERY_MS 1250

#define TABLE_DELAY_MS 250  /* from a check's result to the next table, on a busy host */
#define RELOAD_ROOM_MS 5500 /* for the request, and the 5 s that nginx may take (rule H4) */

/* A check that is down runs at its normal interval, and at the fast one after its first success. */
uint32_t glbp_grace_recovery_ms(const struct glbp_check_config *check)
{
    return check->interval_ms + (check->rise - 1) * check->fast_interval_ms;
}

uint32_t glbp_grace_period_ms(uint32_t recovery_ms)
{
    uint64_t extra_ms = recovery_ms > DEFAULT_RECOVERY_MS ? recovery_ms - DEFAULT_RECOVERY_MS : 0;
    uint64_t period_ms = GLBP_GRACE_MS + extra_ms;
    return period_ms < GLBP_GRACE_MAX_MS ? (uint32_t)period_ms : GLBP_GRACE_MAX_MS;
}

/* The wait is the recovery time plus the table's delay, capped to leave time for the reload. The
 * recovery time also covers the interval by which the hosts' checks can be out of step. */
uint32_t glbp_grace_reload_wait_ms(uint32_t recovery_ms)
{
    uint64_t wait_ms =
        (uint64_t)(recovery_ms != 0 ? recovery_ms : DEFAULT_RECOVERY_MS) + TABLE_DELAY_MS;
    uint32_t latest_ms = glbp_grace_period_ms(recovery_ms) - RELOAD_ROOM_MS;
    return wait_ms < latest_ms ? (uint32_t)wait_ms : latest_ms;
}
