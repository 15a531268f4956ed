/* The paths that are served (docs/http.md, Paths). */
#ifndef GLBP_ROUTES_H
#define GLBP_ROUTES_H

#include "agent/http/response.h"

/* Answers a vetted request: fills *ret, which begins zeroed. Never fails: what cannot be served is
 * an answer too. */
void glbp_route(struct glbp_http_request *request, struct glbp_http_response *ret);

#endif
