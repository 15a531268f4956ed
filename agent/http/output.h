/* What a connection is sending: one response or one event.
 *
 * The head is composed in a buffer of the loop, and is copied only if the socket is full. The body
 * is a reference into a snapshot or the feed, so slow clients share it. */
#ifndef GLBP_HTTP_OUTPUT_H
#define GLBP_HTTP_OUTPUT_H

#include "agent/http/socket.h"

/* More than twice the longest response header with an error body. */
#define GLBP_OUTPUT_HEAD_SIZE 8192

/* Shared by the connections of one loop. */
struct glbp_http_buffers {
    char head[GLBP_OUTPUT_HEAD_SIZE];
    char block[GLBP_SOCKET_BLOCK];
};

struct glbp_http_output {
    struct glbp_http_buffers *buffers;
    size_t head_len;
    char *saved_head; /* NULL: it is in `buffers` */
    const char *body;
    size_t body_len;
    void (*release)(void *owner); /* called when `body` is no longer needed; may be NULL */
    void *owner;
    size_t owned;    /* bytes of a body that no other connection shares */
    bool ends_chunk; /* CR LF follows the body */
    size_t sent;
};

/* Append to the head. Flush before another connection uses the buffers. */
void glbp_output_text(struct glbp_http_output *output, const char *text);
void glbp_output_number(struct glbp_http_output *output, uint64_t number, unsigned base);

/* Sends as much as the socket takes. GLBP_IO_DONE: all of it, and the output is empty again. */
enum glbp_io glbp_output_flush(struct glbp_http_output *output, struct glbp_http_socket *socket);

/* Discards what is unsent. */
void glbp_output_clear(struct glbp_http_output *output);

#endif
