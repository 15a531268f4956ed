/* Validates a parsed header before routing. Rejects what no route accepts, and what a proxy and
 * this server might read differently. */
#ifndef GLBP_HTTP_VALIDATE_H
#define GLBP_HTTP_VALIDATE_H

#include "agent/http/rejection.h"

enum glbp_rejection glbp_validate(const struct glbp_http_request *request);

#endif
