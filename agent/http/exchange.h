/* One request, from its complete header to the end of its response: validation, quotas, routing,
 * and the waiting of a long poll or an event stream. It does no I/O; each call returns what the
 * connection has to do next. */
#ifndef GLBP_HTTP_EXCHANGE_H
#define GLBP_HTTP_EXCHANGE_H

#include "agent/http/context.h"
#include "agent/http/parse.h"
#include "agent/http/stream.h"

enum glbp_exchange_step {
    GLBP_EXCHANGE_READ, /* pass more input to glbp_exchange_read() */
    GLBP_EXCHANGE_SEND, /* flush `output`, then call glbp_exchange_next() */
    GLBP_EXCHANGE_WAIT, /* call glbp_exchange_next() at an update for `watch`, or at due_ms */
    /* The remaining steps end the exchange. */
    GLBP_EXCHANGE_KEEP_ALIVE,
    GLBP_EXCHANGE_CLOSE,
    GLBP_EXCHANGE_LINGER, /* close, but the client may still be sending */
};

struct glbp_http_exchange {
    struct glbp_http_output output;
    struct glbp_feed_watch watch;
    uint64_t due_ms;
    bool streaming;
    bool hung_up; /* set by the connection when the client closes its side; ends any wait */

    struct glbp_http_context *context;
    struct glbp_http_parser parser;
    struct glbp_http_stream stream;
    atomic_uint_fast64_t *quota; /* the count of long polls or streams that includes it */
    unsigned bucket;             /* of the client behind a proxy; 0: none */
    bool over_limit;             /* as in glbp_http_peer */
    bool responded;
    enum glbp_exchange_step last_step; /* follows the response */
};

/* NULL: out of memory. */
struct glbp_http_exchange *glbp_exchange_new(struct glbp_http_context *context,
                                             struct glbp_http_buffers *buffers);

/* May be called at any step. NULL is allowed. */
void glbp_exchange_free(struct glbp_http_exchange *exchange);

/* `header` is either complete, or longer than options->header_bytes. It is copied. */
enum glbp_exchange_step glbp_exchange_start(struct glbp_http_exchange *exchange,
                                            const struct glbp_server_options *options,
                                            const struct glbp_http_peer *peer, const char *header,
                                            size_t len);

/* Consumes bytes, at most up to the end of the request's body. */
enum glbp_exchange_step glbp_exchange_read(struct glbp_http_exchange *exchange, const char *bytes,
                                           size_t len, size_t *ret_used);

/* Responds with an error and ends the connection. No response may have begun. */
enum glbp_exchange_step glbp_exchange_reject(struct glbp_http_exchange *exchange,
                                             enum glbp_rejection reason);

enum glbp_exchange_step glbp_exchange_next(struct glbp_http_exchange *exchange);

#endif
