/* glbpctl handover: the service that reloads nginx when the agent asks for it. */
#ifndef GLBP_CTL_HANDOVER_H
#define GLBP_CTL_HANDOVER_H

#include <jansson.h>

#include "agent/cli/client.h"

#define GLBP_NGINX_PID_FILE "/run/nginx.pid"

/* Runs until SIGTERM, SIGINT or SIGHUP. */
enum glbp_ctl_exit glbp_ctl_handover(const char *socket, const char *pid_file);

#endif
