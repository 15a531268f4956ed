/* Lookups that the routes and the exports share. */
#ifndef GLBP_HTTP_LOOKUP_H
#define GLBP_HTTP_LOOKUP_H

#include "agent/http/response.h"

/* The index of the group with that name or number; "" is the first group. If there is none, returns
 * -1 and sets *ret to a 404. */
int glbp_lookup_group(const struct glbp_http_request *request, const char *name,
                      struct glbp_http_response *ret);

/* That group, provided that it has a pool; also sets ret->pool. Otherwise returns NULL and sets
 * *ret to a 404 or 503. */
struct glbp_group_doc *glbp_lookup_pool(const struct glbp_http_request *request, const char *name,
                                        struct glbp_http_response *ret);

/* Whether `pool` (may be NULL) may be exported for this request. If not, sets *ret to a 503. */
bool glbp_lookup_exportable(const struct glbp_http_request *request, struct glbp_pool_doc *pool,
                            struct glbp_http_response *ret);

#endif
