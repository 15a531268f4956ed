/* Builds a group's report to the agent: holders, hosts with their shares, and warnings. */
#ifndef GLBP_FORWARD_REPORT_H
#define GLBP_FORWARD_REPORT_H

#include "agent/modes/forward/group.h"

/* Returns the request as a new reference, and schedules the next one. host_error: a further
 * warning, or "". */
json_t *glbp_forward_report(struct glbp_forward_group *group, const char *host_error,
                            uint64_t now_ms);

#endif
