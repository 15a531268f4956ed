/* Requests to Consul's HTTP API: endpoints, filters and blocking queries (docs/modes/tools.md). */
#ifndef GLBP_HTTP_CONSUL_H
#define GLBP_HTTP_CONSUL_H

#include "agent/http/response.h"

/* format: the index in glbp_formats that matched the request. */
void glbp_consul_serve(const struct glbp_http_request *request, size_t format,
                       struct glbp_http_response *ret);

#endif
