/* The server block and the locations that have glbpd's includes. */
#ifndef GLBP_SETUP_SITE_H
#define GLBP_SETUP_SITE_H

#include "agent/setup/findings.h"
#include "agent/setup/nginx_query.h"

#define GLBP_SERVER_INCLUDE "\"include glbpd/server*.conf;\""
#define GLBP_API_INCLUDE    "\"include glbpd/api*.conf;\""

#define GLBP_ALLOW_ORIGIN      "Access-Control-Allow-Origin"
#define GLBP_ALLOW_CREDENTIALS "Access-Control-Allow-Credentials"

/* What glbpd-setup knows from its arguments and from the host. No text is NULL. */
struct glbp_setup_options {
    const char *site; /* the origin */
    const char *site_name, *site_port;
    const char *address;     /* the virtual address, or "none" */
    const char *host_names;  /* separated by spaces */
    const char *own_name;    /* empty if this host is not among them */
    const char *health_port; /* empty unless --health is given */
    const char *nginx;       /* the output of "nginx -v" */
    size_t page_bytes;       /* of memory */
};

/* A location of the API. */
struct glbp_api {
    const struct glbp_directive *location, *include;
    const struct glbp_directive *pass, *upstream; /* NULL if it has none */
};

struct glbp_site {
    const struct glbp_nginx_tree *tree;
    const struct glbp_setup_options *options;
    const struct glbp_directive *server; /* NULL unless just one block has the include */
    const struct glbp_directive *include;
    size_t apis_n;
    struct glbp_api *apis;
    const struct glbp_api *main_api; /* the one that is taken to lead to the BFF, or NULL */
};

#define GLBP_EACH_API(api, site)                                                                   \
    for (const struct glbp_api *api = (site)->apis;                                                \
         api != NULL && api < (site)->apis + (site)->apis_n; api++)

void glbp_site_init(struct glbp_site *site, const struct glbp_nginx_tree *tree,
                    const struct glbp_setup_options *options);
void glbp_site_fini(struct glbp_site *site);

/* Whether the directive is one of the two includes, and the location's include of the API. */
bool glbp_site_is_server_include(const struct glbp_directive *directive);
const struct glbp_directive *glbp_site_api_include(const struct glbp_directive *location);

/* The location's first line that must come after that include, or NULL. A "rewrite" or a "break"
 * can skip the include, and its "if" would replace the settings of an earlier one. An "if" that has
 * only "set" and "return" has no settings. */
const struct glbp_directive *glbp_site_first_rule(const struct glbp_directive *location);

#define GLBP_READS  ((const char *const[]){"GET", "HEAD", NULL})
#define GLBP_WRITES ((const char *const[]){"POST", "PUT", "PATCH", "DELETE", NULL})

/* Whether a request with one of those methods may enter the "if", and then go on to the BFF. */
bool glbp_site_passes_in(const struct glbp_directive *branch, const char *const *methods);

/* The first directive that passes the test, in the http block itself or anywhere in the site. */
const struct glbp_directive *glbp_site_find(const struct glbp_site *site,
                                            bool (*test)(const struct glbp_directive *));

/* The ports at which this host may run the BFF, as the keys of a new table. Without a local server,
 * that is the first one's. A backup server does not count. `api` may be NULL. */
json_t *glbp_site_ports(const struct glbp_api *api);

/* Whether that proxy_pass has another target than that of `main_api`, which must exist. */
bool glbp_site_leads_elsewhere(const struct glbp_site *site, const struct glbp_directive *pass);

#endif
