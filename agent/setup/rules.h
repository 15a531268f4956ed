/* The rules about a site. Each is a pure function of the tree and the command's arguments. */
#ifndef GLBP_SETUP_RULES_H
#define GLBP_SETUP_RULES_H

#include "agent/setup/site.h"

/* Applies all rules below, or only the first if that finds a problem. */
void glbp_site_judge(const struct glbp_site *site, struct glbp_findings *findings);

/* Prints what the shell needs to write the includes and to test them. */
void glbp_site_print_facts(const struct glbp_site *site, FILE *out);

/* includes.c: where the includes stand. Only the first function accepts an unknown site. */
void glbp_check_server_include(const struct glbp_site *site, struct glbp_findings *findings);
void glbp_check_includes(const struct glbp_site *site, struct glbp_findings *findings);

/* cors.c: the CORS headers that nginx adds. */
void glbp_check_cors(const struct glbp_site *site, struct glbp_findings *findings);
void glbp_cors_print_facts(const struct glbp_site *site, FILE *out);

/* routes.c: the locations that the page's requests reach. */
void glbp_check_routes(const struct glbp_site *site, struct glbp_findings *findings);
void glbp_routes_print_facts(const struct glbp_site *site, FILE *out);

/* The blocks with the API's include, and the other locations that pass on requests for its paths.
 * The array is on the heap, and ends with NULL. */
const struct glbp_directive **glbp_routes_handlers(const struct glbp_site *site);

/* names.c: what the hosts' names change. */
void glbp_check_names(const struct glbp_site *site, struct glbp_findings *findings);

/* errors.c: whether the page can read nginx's own errors, and retry. */
void glbp_check_errors(const struct glbp_site *site, struct glbp_findings *findings);
void glbp_errors_print_facts(const struct glbp_site *site, FILE *out);

/* upstreams.c: the servers behind the API. */
void glbp_check_upstreams(const struct glbp_site *site, struct glbp_findings *findings);
void glbp_upstreams_print_facts(const struct glbp_site *site, FILE *out);

/* For a virtual address, notes each line of the http block that passes requests to localhost. */
void glbp_note_localhost(const struct glbp_nginx_tree *tree, struct glbp_findings *findings);

/* buffers.c: room for the BFF's headers. */
void glbp_buffers_print_facts(const struct glbp_site *site, FILE *out);

/* limits.c: who may connect, and how many. */
void glbp_check_limits(const struct glbp_site *site, struct glbp_findings *findings);

#endif
