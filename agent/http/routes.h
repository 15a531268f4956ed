/* Chooses the response for each path (docs/http.md, Paths). */
#ifndef GLBP_ROUTES_H
#define GLBP_ROUTES_H

#include "agent/http/response.h"

/* Fills *ret, which starts zeroed, for a validated request. Errors are responses too, so it cannot
 * fail. */
void glbp_route(struct glbp_http_request *request, struct glbp_http_response *ret);

#endif
