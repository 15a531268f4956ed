/* One listening address and its threads. Each thread runs a libuv loop, accepts from the shared
 * socket, and owns the connections that it accepted. */
#ifndef GLBP_SERVER_H
#define GLBP_SERVER_H

#include "agent/http/context.h"

struct glbp_server;

/* Binds, listens and serves. `context` is borrowed until glbp_server_stop(). The threads inherit
 * the caller's nice value and signal mask. Returns 0, or a negative errno with the cause and a
 * remedy in `error`. */
int glbp_server_start(struct glbp_http_context *context, const struct glbp_server_options *options,
                      char *error, size_t errcap, struct glbp_server **ret);

/* Makes each thread check its long polls and streams. Does not block. NULL is allowed. */
void glbp_server_wake(struct glbp_server *server);

/* Stops the threads, closes all connections and frees the server. NULL is allowed. */
void glbp_server_stop(struct glbp_server *server);

uint16_t glbp_server_port(const struct glbp_server *server);

#endif
