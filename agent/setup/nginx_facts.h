/* Facts about nginx's files that do not depend on a site. */
#ifndef GLBP_SETUP_NGINX_FACTS_H
#define GLBP_SETUP_NGINX_FACTS_H

#include <stdio.h>

#include "agent/setup/nginx_tree.h"

/* Prints the files that nginx loads, and the wildcards that could make it load further ones. */
void glbp_nginx_print_facts(const struct glbp_nginx_tree *tree, FILE *out);

/* Prints the arguments from which glbpd-setup wrote glbpd-health.conf, which is the whole tree. */
void glbp_nginx_print_health_facts(const struct glbp_nginx_tree *tree, FILE *out);

/* Prints the hosts' names in the include glbpd/server.conf, which is the whole tree. */
void glbp_nginx_print_include_facts(const struct glbp_nginx_tree *tree, FILE *out);

#endif
