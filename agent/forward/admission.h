/* Rule V14: a forwarder joins in an address that is new to its host only if the forwarder that
 * announces it belongs to the same pool. */
#ifndef GLBP_FORWARD_ADMISSION_H
#define GLBP_FORWARD_ADMISSION_H

#include "agent/forward/group.h"

/* In order of severity. */
enum glbp_admission { GLBP_ADMISSION_GRANTED, GLBP_ADMISSION_PENDING, GLBP_ADMISSION_REFUSED };

/* Call it before the routes are added. Logs a refusal. */
enum glbp_admission glbp_admission_check(const struct glbp_forward_group *group, uint64_t now_ms);

#endif
