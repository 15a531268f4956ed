/* How long a gateway that is down but may recover keeps its connections (rule V9). Pure. */
#ifndef GLBP_FORWARD_GRACE_H
#define GLBP_FORWARD_GRACE_H

#include "agent/config/config.h"

/* Clients of a failing gateway get errors for the whole grace period. */
#define GLBP_GRACE_MAX_MS 20000

/* The time from a check's last failed run until it passes again. */
uint32_t glbp_grace_recovery_ms(const struct glbp_check_config *check);

/* The grace period for a main check with that time, or with 0 if the time is unknown. It is from
 * GLBP_GRACE_MS to GLBP_GRACE_MAX_MS. */
uint32_t glbp_grace_period_ms(uint32_t recovery_ms);

/* How long the handover waits for a gateway to recover (rule H9), for the same argument. It ends
 * early enough for nginx to reload within the grace period. */
uint32_t glbp_grace_reload_wait_ms(uint32_t recovery_ms);

#endif
