/* Lookups that the routes and the exports share. */
#ifndef GLBP_HTTP_LOOKUP_H
#define GLBP_HTTP_LOOKUP_H

#include "agent/http/response.h"

/* Whether every `group` parameter names the group with this index, which the path selects. Pass -1
 * if the path selects no single group. If false, sets *ret to a 400. */
bool glbp_lookup_query_agrees(const struct glbp_http_request *request, int index,
                              struct glbp_http_response *ret);

/* The index of the group with that name or number; "" is the first group. If there is none, or the
 * query asks for another, returns -1 and sets *ret to a 404 or 400. */
int glbp_lookup_group(const struct glbp_http_request *request, const char *name,
                      struct glbp_http_response *ret);

/* That group, provided that it has a pool; also sets ret->pool. Otherwise returns NULL and sets
 * *ret to an error. */
struct glbp_group_doc *glbp_lookup_pool(const struct glbp_http_request *request, const char *name,
                                        struct glbp_http_response *ret);

/* Whether `pool` (may be NULL) may be exported for this request. If not, sets *ret to a 503. */
bool glbp_lookup_exportable(const struct glbp_http_request *request, struct glbp_pool_doc *pool,
                            struct glbp_http_response *ret);

#endif
