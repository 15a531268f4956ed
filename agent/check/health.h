/* All checks of all groups, and what they say together of each group's BFF (rule
 * G12). On the checks thread. */
#ifndef GLBP_CHECK_HEALTH_H
#define GLBP_CHECK_HEALTH_H

#include "agent/check/check.h"
#include "agent/check/checks.h"

struct glbp_health_monitor_group;

struct glbp_health_monitor {
    struct glbp_curl_loop *web;
    struct glbp_jobs *jobs;
    const struct glbp_checks_callbacks *callbacks; /* on_health and on_check, both set */
    const struct glbp_config *config;              /* what the checks go by; NULL: none yet */
    size_t groups_n;
    struct glbp_health_monitor_group *groups;
};

void glbp_health_monitor_init(struct glbp_health_monitor *board, struct glbp_curl_loop *web,
                              struct glbp_jobs *jobs,
                              const struct glbp_checks_callbacks *callbacks);

/* Makes the checks those of the config; one of the same group id and name goes on with its state.
 * Tells the health of each group that is new or whose health is another now. Returns 0, or
 * UV_ENOMEM (nothing changed).
 *
 * A check without a verdict is told as unknown only until every check of its group has had one.
 * What joins a group later counts for nothing until its own verdict; but what a check that was down
 * and is gone had left of the group is not made better meanwhile, since it may be the same under
 * another name. */
int glbp_health_monitor_apply(struct glbp_health_monitor *board, const struct glbp_config *config);

/* Takes back what the group's checks said, and makes them look again: a gateway that drained may
 * have been restarted since they looked, and may not be up yet. The end of a file that drained it
 * does the same. */
void glbp_health_monitor_renew(struct glbp_health_monitor *board, uint32_t group_id);

/* Stops every check. The loop must run on until their handles are closed. */
void glbp_health_monitor_fini(struct glbp_health_monitor *board);

#endif
