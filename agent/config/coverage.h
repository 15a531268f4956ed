/* Which failures a group's health checks can detect. */
#ifndef GLBP_CONFIG_COVERAGE_H
#define GLBP_CONFIG_COVERAGE_H

#include "agent/config/config.h"

/* True if the check tests the gateway, and its failure alone takes the gateway out of rotation. */
bool glbp_check_is_decisive(const struct glbp_group_config *group,
                            const struct glbp_check_config *check);

/* The TCP port that a check connects to, or 0 if it has none. */
uint16_t glbp_check_port(const struct glbp_check_config *check);

/* True if a decisive check connects to the port of the gateway's URL, or runs a program, which may
 * do so. The host is not compared: a check usually reaches the same server on loopback. */
bool glbp_checks_cover_url(const struct glbp_group_section *section);

#endif
