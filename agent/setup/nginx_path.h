/* What a location does to the path of a request. */
#ifndef GLBP_SETUP_NGINX_PATH_H
#define GLBP_SETUP_NGINX_PATH_H

#include "agent/setup/nginx_tree.h"

/* Whether the end of that path surely survives the location's rewrite, try_files and proxy_pass. */
bool glbp_nginx_keeps_suffix(const struct glbp_directive *location, const char *path);

/* The FastCGI script that the location runs whatever the path, or NULL. */
const char *glbp_nginx_fixed_script(const struct glbp_directive *location);

#endif
