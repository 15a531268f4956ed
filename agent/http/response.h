/* The response that a route chooses, and its rendering (docs/http.md, Headers). */
#ifndef GLBP_HTTP_RESPONSE_H
#define GLBP_HTTP_RESPONSE_H

#include "agent/http/output.h"
#include "agent/http/request.h"
#include "agent/snapshot/feed.h"

#define GLBP_METHODS "GET, HEAD, OPTIONS"

#define GLBP_TYPE_JSON   "application/json"
#define GLBP_TYPE_TEXT   "text/plain; charset=utf-8"
#define GLBP_TYPE_EVENTS "text/event-stream"
#define GLBP_NO_STORE    "no-store"
#define GLBP_ERROR_SIZE  640

struct glbp_http_response {
    unsigned status;

    /* The first of these that is set gives the body. */
    const char *error; /* sent as {"error": "…"} */
    bool events;       /* an event stream */
    bool (*write_body)(const struct glbp_http_request *request, FILE *out); /* false: no memory */
    const struct glbp_body *body; /* static, or part of the request's snapshot */

    uint64_t wait_ms; /* a long poll: send this only if no update arrives in that time */
    struct glbp_feed_watch watch; /* the updates that a long poll or stream waits for */
    bool on_demand;               /* the body may be outdated; see snapshot/on_demand.h */
    bool refuses_export;          /* and the operator has not decided that with http.exports */

    /* Headers. NULL or 0 omits one. */
    const char *type;
    const char *etag;
    const char *cache;
    const char *allow;
    struct glbp_pool_doc *pool; /* gives GLBP-Stamp, GLBP-Confirmed and GLBP-Stale */
    uint64_t index;             /* X-Consul-Index */
    unsigned retry_after_s;
    bool preflight;
    bool vary_accept;
    bool vary_origin; /* the body depends on Origin */
    bool admin;       /* no CORS headers, so that other origins cannot read it */
    bool close;

    char error_buf[GLBP_ERROR_SIZE]; /* holds `error` if it was formatted */
};

/* Turns *ret into an uncacheable error. `error` is borrowed. */
void glbp_response_error(struct glbp_http_response *ret, unsigned status, const char *error);

/* Renders into an empty output, which then depends on neither argument. Of an event stream, renders
 * only the header. False: out of memory. */
bool glbp_response_render(const struct glbp_http_request *request,
                          const struct glbp_http_response *response,
                          struct glbp_http_output *output);

#endif
