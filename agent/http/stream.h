/* The body of an event stream: the feed's items as Server-Sent Events (docs/http.md, Events). */
#ifndef GLBP_HTTP_STREAM_H
#define GLBP_HTTP_STREAM_H

#include "agent/http/response.h"

struct glbp_http_stream {
    struct glbp_feed *feed;
    struct glbp_feed_cursor cursor;
    uint64_t comment_ms; /* when the next keep-alive comment is due */
    bool chunked;
    bool follows; /* false with ?follow=0: it ends instead of waiting for the next event */
    bool sent_last_id;
};

/* Starts where the request asks, and appends the first line to the response header in `output`.
 * watch->seen is the feed's current number. The stream owns no memory. */
void glbp_stream_start(struct glbp_http_stream *stream, struct glbp_feed *feed,
                       const struct glbp_feed_watch *watch, const struct glbp_http_request *request,
                       struct glbp_http_output *output);

/* Puts the next event or comment into the empty output. False: there is none until the feed has an
 * update for cursor.watch, or until comment_ms. */
bool glbp_stream_next(struct glbp_http_stream *stream, uint64_t mono_ms,
                      struct glbp_http_output *output);

/* Puts the end of the body into the empty output. */
void glbp_stream_end(const struct glbp_http_stream *stream, struct glbp_http_output *output);

#endif
