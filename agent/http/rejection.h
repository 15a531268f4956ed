/* The reasons to reject a request before it is routed. It gets one response, and then its
 * connection is closed. */
#ifndef GLBP_HTTP_REJECTION_H
#define GLBP_HTTP_REJECTION_H

#include "agent/http/response.h"

enum glbp_rejection {
    GLBP_HTTP_VALID,
    GLBP_HTTP_UNEXPECTED_TLS,
    GLBP_HTTP_BAD_REQUEST_LINE,
    GLBP_HTTP_BAD_METHOD,
    GLBP_HTTP_BAD_TARGET,
    GLBP_HTTP_BAD_VERSION,
    GLBP_HTTP_BAD_BYTE,
    GLBP_HTTP_BAD_NAME,
    GLBP_HTTP_FOLDED_LINE,
    GLBP_HTTP_NO_HOST,
    GLBP_HTTP_TWO_HOSTS,
    GLBP_HTTP_BAD_HOST,
    GLBP_HTTP_BAD_FRAMING,
    GLBP_HTTP_BAD_CHUNK,
    GLBP_HTTP_NO_LENGTH,
    GLBP_HTTP_LONG_TARGET,
    GLBP_HTTP_MANY_PARAMETERS,
    GLBP_HTTP_LONG_HEADER,
    GLBP_HTTP_LONG_BODY,
    GLBP_HTTP_CLIENT_FULL,
    GLBP_HTTP_OVER_BUDGET,
    GLBP_HTTP_NO_MEMORY,
};

/* Sets *ret to the response for any reason but GLBP_HTTP_VALID. */
void glbp_rejection_response(enum glbp_rejection reason, struct glbp_http_response *ret);

#endif
