/* How long a gateway that is down but may recover keeps its connections (rule V9). Pure. */
#ifndef GLBP_FORWARD_GRACE_H
#define GLBP_FORWARD_GRACE_H

#include "agent/config/config.h"

/* Clients of a failing gateway get errors for the whole grace period. */
#define GLBP_GRACE_MAX_MS 20000

/* The time from a check's last failed run until it passes again. */
uint32_t glbp_grace_recovery_ms(const struct glbp_check_config *check);

/* The short grace period, from GLBP_GRACE_MS to GLBP_GRACE_MAX_MS. recovery_ms is the result of
 * glbp_grace_recovery_ms() for the main check, or 0 if that is unknown. */
uint32_t glbp_grace_period_ms(uint32_t recovery_ms);

/* How long the handover waits for a gateway to recover (rule H9), given the main check's recovery
 * time or 0. The wait ends early enough for nginx to reload within the grace period. */
uint32_t glbp_grace_reload_wait_ms(uint32_t recovery_ms);

#endif
