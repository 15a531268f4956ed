/* drain --unit and undrain --unit, which glbpd-drain@.service runs around the gateway's service. */
#ifndef GLBP_CTL_UNIT_DRAIN_H
#define GLBP_CTL_UNIT_DRAIN_H

#include "agent/cli/client.h"

/* Has a file for each unit, which lists the groups that were drained for it. */
#define GLBP_UNIT_DRAINS "/var/lib/glbpd-drain"

struct glbp_unit_drain {
    const char *socket;
    const char *group; /* a name, an ID, or "all" */
    const char *unit;  /* with or without ".service" */
};

/* Drains only if systemd is about to stop the unit and the gateway is healthy, and waits only while
 * it stays so. `wait_s` is the limit of --wait, or 0. */
enum glbp_ctl_exit glbp_unit_drain(const struct glbp_unit_drain *request, unsigned wait_s);

/* Clears the drains that glbp_unit_drain() has set for the unit, and no others. Then returns
 * GLBP_CTL_USAGE if the unit or the group does not exist. After any other failure, call it again.
 */
enum glbp_ctl_exit glbp_unit_undrain(const struct glbp_unit_drain *request);

#endif
