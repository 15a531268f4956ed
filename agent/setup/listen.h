/* Rule: the virtual address reaches the site's server block. */
#ifndef GLBP_SETUP_LISTEN_H
#define GLBP_SETUP_LISTEN_H

#include "agent/setup/site.h"

/* A TCP port of the virtual address, and this host's sockets on it. */
struct glbp_setup_port {
    const char *number;
    bool has_wildcard; /* some socket listens on all IPv4 addresses */
    const char *rival; /* a socket that is not nginx's, as in "apache2 from 10.0.0.1:80", or "" */
};

void glbp_check_listen(const struct glbp_nginx_tree *tree, const struct glbp_setup_options *options,
                       const struct glbp_setup_port *port, struct glbp_findings *findings);

#endif
