/* One request and its answer: status, body, and its headers (docs/http.md, Headers). */
#ifndef GLBP_HTTP_RESPONSE_H
#define GLBP_HTTP_RESPONSE_H

#include <microhttpd.h>

#include "agent/http/stream.h"
#include "agent/snapshot/snapshot.h"

/* All that is served. */
#define GLBP_METHODS "GET, HEAD, OPTIONS"

#define GLBP_TYPE_JSON   "application/json"
#define GLBP_TYPE_TEXT   "text/plain; charset=utf-8"
#define GLBP_TYPE_EVENTS "text/event-stream"
#define GLBP_NO_STORE    "no-store"
#define GLBP_ERROR_SIZE  640

/* A request as routes see it. Everything is borrowed for the call. */
struct glbp_http_request {
    struct MHD_Connection *connection;
    struct glbp_snapshot *snapshot;
    const char *method;
    const char *path; /* decoded, without query */
    const char *host; /* NULL: none was sent */
    bool admin;       /* it came in on admin_listen */
    bool head;        /* HEAD */
    bool renewed;     /* what it asks for was rendered for it */
    const char *body; /* NULL: none */
    size_t body_len;
    uint64_t mono_ms;
    uint64_t started_ms;
    uint64_t seen;                    /* number of the feed before the snapshot was taken */
    atomic_uint_fast64_t *turns;      /* one a group: places of /next handed out */
    char host_buf[GLBP_URL_SIZE + 6]; /* storage for a host that stood in the target */
};

struct glbp_http_response {
    unsigned status;
    const char *type;             /* NULL: no body */
    const struct glbp_body *body; /* of the request's snapshot, which is kept until it is sent */
    const char *error;            /* instead of a body: {"error": "…"} */
    uint64_t wait_ms; /* of a long poll: this answer is for when so much time is over; 0: now */
    bool events;      /* a stream of them */
    bool fresh;       /* the body must not be old, see fresh.h */
    struct glbp_feed_watch watch; /* of either: what it waits for; seen is the request's */
    struct glbp_stream *stream;   /* instead of a body; taken over when it is sent */
    /* Instead of a body: renders it when the response is sent. False: out of memory. */
    bool (*write_body)(const struct glbp_http_request *request, FILE *out);
    const char *etag;
    const char *cache;
    const char *allow;
    struct glbp_pool_doc *pool; /* gives GLBP-Stamp, GLBP-Confirmed, GLBP-Stale */
    uint64_t index;             /* X-Consul-Index; 0 none */
    unsigned retry_after_s;     /* 0 none */
    bool preflight;
    bool vary_accept;
    bool admin; /* what only operators see: no other origin may read it */
    bool close;
    bool bare; /* as few headers as can be: the request left no room for more */
    char error_buf[GLBP_ERROR_SIZE]; /* storage for an error with values in it */
};

/* Fills *ret with an error that is not stored by anybody. */
void glbp_response_error(struct glbp_http_response *ret, unsigned status, const char *error);

/* Queues the answer. The body is not copied. */
enum MHD_Result glbp_response_send(const struct glbp_http_request *request,
                                   const struct glbp_http_response *answer);

#endif
