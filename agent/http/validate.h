/* Request validation, before routing: rejects what is too large, and what a proxy and this server
 * might parse differently. A rejected request gets one response, and its connection is closed.
 * `header_max` is http.limits.header_bytes. */
#ifndef GLBP_HTTP_VALIDATE_H
#define GLBP_HTTP_VALIDATE_H

#include <microhttpd.h>

#include "agent/http/conns.h"

struct glbp_refusal {
    unsigned status;
    const char *error;
};

/* The memory that libmicrohttpd needs per connection. An idle connection holds all of it. */
size_t glbp_validate_memory(size_t header_max);

/* Inspects the raw request target. Call it from the URI callback. */
void glbp_validate_target(struct glbp_conn *conn, const char *target, size_t header_max);

/* Validates a request at the first call of the handler, with that call's arguments. Returns the
 * reason to reject it, or NULL; then conn->posts and conn->chunked are set. */
const struct glbp_refusal *glbp_validate(struct glbp_conn *conn, const char *method,
                                         const char *path, const char *version, size_t header_max);

#endif
