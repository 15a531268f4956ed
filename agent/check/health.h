/*
 * Owns the checks of all groups, and combines their verdicts into the health of each group's
 * gateway (rule G12). Checks thread only.
 */
#ifndef GLBP_CHECK_HEALTH_H
#define GLBP_CHECK_HEALTH_H

#include "agent/check/check.h"
#include "agent/check/checks.h"

struct glbp_health_monitor_group;

struct glbp_health_monitor {
    struct glbp_curl_loop *transfers;
    struct glbp_jobs *jobs;
    const struct glbp_checks_callbacks *callbacks; /* on_health and on_check must be set */
    const struct glbp_config *config; /* a counted reference; NULL until one is applied */
    size_t groups_n;
    struct glbp_health_monitor_group *groups;
};

void glbp_health_monitor_init(struct glbp_health_monitor *monitor, struct glbp_curl_loop *transfers,
                              struct glbp_jobs *jobs,
                              const struct glbp_checks_callbacks *callbacks);

/*
 * Replaces the checks with those of `config`. A check that was there before (identity.h) keeps its
 * state. Returns 0, or UV_ENOMEM with nothing changed.
 *
 * Checks are reported as unknown only until all checks of the group have had a verdict. A check
 * that is added or changed later is ignored until its first verdict. Meanwhile the penalty of a
 * removed or changed failing check is held. See blind.h for checks that cannot run.
 */
int glbp_health_monitor_apply(struct glbp_health_monitor *monitor,
                              const struct glbp_config *config);

/*
 * Discards the group's verdicts and reruns its checks. Used when a drain is cleared, because the
 * gateway may have been restarted and not be up yet. Removing a drain file has the same effect.
 */
void glbp_health_monitor_rerun(struct glbp_health_monitor *monitor, uint32_t group_id);

/* Reports the health of every group, changed or not. Call it after an apply or a rerun. */
void glbp_health_monitor_report(struct glbp_health_monitor *monitor);

/* Stops every check. The loop must keep running until their handles are closed. */
void glbp_health_monitor_fini(struct glbp_health_monitor *monitor);

#endif
