/*
 * One connection to the control socket. It handles one request at a time and does not read while a
 * response is pending, so a peer can make the agent buffer only one request and one response.
 */
#ifndef GLBP_CONTROL_CONNECTION_H
#define GLBP_CONTROL_CONNECTION_H

#include "agent/control/control.h"

enum glbp_connection_state {
    GLBP_CONNECTION_READING, /* waiting for a complete request */
    GLBP_CONNECTION_WAITING, /* the command returned GLBP_CONTROL_LATER */
    GLBP_CONNECTION_WRITING, /* sending a response; the next request waits */
    GLBP_CONNECTION_CLOSING, /* uv_close() was called */
};

struct glbp_connection;

/*
 * Handles one request line of `len` bytes, without its newline. `text` is borrowed. The callback
 * must call glbp_connection_respond(), glbp_connection_defer() or glbp_connection_close().
 */
typedef void glbp_connection_line_fn(struct glbp_connection *connection, const char *text,
                                     size_t len);

/*
 * The owner zeroes this, sets the first five fields, and then calls glbp_connection_init(),
 * uv_accept() and glbp_connection_start().
 */
struct glbp_connection {
    void *owner;
    glbp_connection_line_fn *on_line;
    void (*on_closed)(struct glbp_connection *connection); /* called just before it is freed */
    uint64_t idle_ms;
    struct glbp_connection *next;

    uv_pipe_t pipe;
    enum glbp_connection_state state;
    bool subscribed;                     /* subscribed to events; may send no more requests */
    struct glbp_control_request request; /* the current request, and the peer's credentials */
    bool close_after_response;           /* close once the response is written */
    uint64_t deadline_ms;                /* monotonic */
    char *line;                          /* heap buffer of unprocessed input */
    size_t line_len, line_cap;
};

/* `connection` must be on the heap. It frees itself when it has closed. */
void glbp_connection_init(struct glbp_connection *connection, uv_loop_t *loop);

/* Records the peer's credentials and starts reading. */
void glbp_connection_start(struct glbp_connection *connection);

/*
 * Sends the response to the current request. Takes ownership of `text`, one line of JSON without a
 * newline. NULL (the caller ran out of memory) closes the connection.
 */
void glbp_connection_respond(struct glbp_connection *connection, char *text);

/* Like glbp_connection_respond(), but closes the connection afterwards. */
void glbp_connection_respond_and_close(struct glbp_connection *connection, char *text);

/* Defers the response to the current request. */
void glbp_connection_defer(struct glbp_connection *connection);

/*
 * Sends an event line to a subscriber, taking ownership of `text`. If more than
 * GLBP_CONTROL_QUEUE_MAX bytes are unsent, closes the connection and returns false.
 */
bool glbp_connection_push(struct glbp_connection *connection, char *text);

void glbp_connection_close(struct glbp_connection *connection);

#endif
