/* glbpctl handover: the service that reloads nginx when the agent asks for it. */
#ifndef GLBP_HANDOVER_SERVICE_H
#define GLBP_HANDOVER_SERVICE_H

#include <jansson.h>

#include "agent/cli/client.h"

#define GLBP_NGINX_PID_FILE "/run/nginx.pid"

/* Runs until SIGTERM, SIGINT or SIGHUP. */
enum glbp_ctl_exit glbp_handover_run_service(const char *socket, const char *pid_file);

#endif
