/* A parsed request, as the routes see it. */
#ifndef GLBP_HTTP_REQUEST_H
#define GLBP_HTTP_REQUEST_H

#include <llhttp.h>

#include "agent/snapshot/snapshot.h"

/* The largest request body. Envoy lists all of its extensions there, which takes about 100 kB. */
#define GLBP_REQUEST_BODY_MAX (256 * 1024)

/* A header field, or a decoded query parameter. */
struct glbp_http_field {
    char *name;
    char *value; /* NULL for a parameter without "=" */
};

struct glbp_http_fields {
    struct glbp_http_field *items;
    size_t n;
};

struct glbp_http_request {
    /* Set by the parser, which owns the strings. */
    llhttp_method_t method;
    const char *path;   /* decoded, without the query */
    const char *host;   /* NULL: none was sent */
    const char *origin; /* likewise */
    struct glbp_http_fields headers, parameters;
    bool http10;
    bool keep_alive; /* the client wants to reuse the connection */
    bool chunked;
    uint64_t content_length;
    char *body; /* NULL: there is none, or it was discarded */
    size_t body_len;

    /* Set by the exchange. */
    struct glbp_addr peer;
    bool admin;                     /* it arrived on http.admin_listen */
    struct glbp_snapshot *snapshot; /* borrowed while a response is chosen and rendered */
    uint64_t mono_ms;
    uint64_t started_ms;         /* of the agent */
    atomic_uint_fast64_t *turns; /* per group: the number of /next responses so far */

    char host_buf[GLBP_URL_SIZE + 6]; /* holds `host` if the target was an absolute URL */
};

/* The next field of that name, ignoring case, or NULL. `after` NULL finds the first one. */
const struct glbp_http_field *glbp_request_find(const struct glbp_http_fields *fields,
                                                const char *name,
                                                const struct glbp_http_field *after);

/* The value of the first header field or query parameter of that name, or NULL. */
const char *glbp_request_header(const struct glbp_http_request *request, const char *name);
const char *glbp_request_parameter(const struct glbp_http_request *request, const char *name);

/* Whether a boolean query parameter is set: it is present, and not "0" or "false". */
bool glbp_request_flag(const struct glbp_http_request *request, const char *name);

#endif
