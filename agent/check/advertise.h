/* Derives from a group's own checks how peers should probe its gateway (rule G14). Any thread. */
#ifndef GLBP_ADVERTISE_H
#define GLBP_ADVERTISE_H

#include "agent/config/config.h"

/* The index of the check that best describes the gateway itself, or checks_n if no check can take
 * it out of rotation by itself. */
size_t glbp_advertise_main_check(const struct glbp_group_section *section);

/* Whether an HTTP or TCP check is known to address the gateway's own host. */
bool glbp_advertise_is_local(const struct glbp_group_section *section, size_t index);

/* All zero if no check can take the gateway out of rotation by itself. */
struct glbp_peer_check glbp_advertise_check(const struct glbp_group_section *section);

#endif
