/* Decides whether the forwarder may start. If another forwarder announces an address that is new to
 * this host, that forwarder must belong to the same pool (rule V14). */
#ifndef GLBP_FORWARD_ADMISSION_H
#define GLBP_FORWARD_ADMISSION_H

#include "agent/modes/forward/group.h"

/* In order of severity. */
enum glbp_admission { GLBP_ADMISSION_GRANTED, GLBP_ADMISSION_PENDING, GLBP_ADMISSION_REFUSED };

/* Call it before the routes are added. Logs a refusal. */
enum glbp_admission glbp_admission_check(const struct glbp_forward_group *group, uint64_t now_ms);

#endif
