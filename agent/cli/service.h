/* Reads a config the way glbpd.service does. */
#ifndef GLBP_CLI_SERVICE_H
#define GLBP_CLI_SERVICE_H

#include "agent/config/config.h"

/* The service runs as this user. */
#define GLBP_CTL_USER "glbpd"

/* The service takes its variables from this file. */
#define GLBP_ENVIRONMENT_FILE "/etc/default/glbpd"

/* Sets the variables of a systemd EnvironmentFile, if it is readable. Supports NAME=value, with
 * optional quotes around the value, and lines that a backslash continues. */
void glbp_service_load_environment(const char *path);

/* Like glbp_config_load(), with errors on stderr. For the installed file it first takes on the
 * service's environment and, if run by root, permanently its user. */
int glbp_service_load_config(const char *path, struct glbp_config **ret);

#endif
