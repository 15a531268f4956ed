/* One listening address with its threads: libmicrohttpd's side of HTTP. */
#ifndef GLBP_SERVER_H
#define GLBP_SERVER_H

#include <microhttpd.h>

#include "agent/http/clients.h"
#include "agent/http/conns.h"
#include "agent/snapshot/store.h"

/* What the servers of an agent share. */
struct glbp_server_context {
    struct glbp_store *store;
    struct glbp_conns conns;
    uint64_t started_ms;
    atomic_bool stopping; /* newcomers are closed, answers say Connection: close */
    struct glbp_clients clients;
    atomic_uint_fast64_t *turns; /* one a group */
    atomic_uint_fast64_t requests, responses[6];
    atomic_uint_fast64_t accepted, refused_full, refused_request;
    atomic_uint_fast64_t refused_address; /* a client has too many connections */
    atomic_uint_fast64_t refused_place;   /* all long polls or streams are taken */
};

struct glbp_server_options {
    struct glbp_addr listen;
    const char *key; /* of the config, for messages: "http.listen" */
    bool admin;
    bool tls;              /* by the certificate of the config that is in use */
    unsigned threads;      /* at least 1 */
    unsigned connections;  /* served at once */
    unsigned overflow;     /* beyond those: a 503 each; what is beyond them is closed at once */
    unsigned header_bytes; /* of request line and header */
};

struct glbp_server;

/* Binds, listens and serves. context: borrowed until glbp_server_stop(). error: why it failed and
 * what to do. Returns 0 or -1. The threads inherit nice and signal mask of the caller. */
int glbp_server_start(struct glbp_server_context *context,
                      const struct glbp_server_options *options, char *error, size_t errcap,
                      struct glbp_server **ret);

/* Closes all connections, ends the threads, frees. NULL is allowed. */
void glbp_server_stop(struct glbp_server *server);

uint16_t glbp_server_port(const struct glbp_server *server);

#endif
