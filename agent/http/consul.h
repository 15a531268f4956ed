/* Requests to Consul's HTTP API: endpoints, filters and blocking queries (docs/tools.md). */
#ifndef GLBP_HTTP_CONSUL_H
#define GLBP_HTTP_CONSUL_H

#include "agent/http/answer.h"

/* format: the index in glbp_formats that matched the request. */
void glbp_consul_answer(const struct glbp_request *request, size_t format, struct glbp_answer *ret);

#endif
