/* The state that HTTP threads share. Whatever changes while they run is atomic. */
#ifndef GLBP_HTTP_CONTEXT_H
#define GLBP_HTTP_CONTEXT_H

#include "agent/http/clients.h"
#include "agent/snapshot/store.h"

/* Shared by the public and the admin address. */
struct glbp_http_context {
    struct glbp_store *store;
    uint64_t started_ms;
    struct glbp_clients clients;
    atomic_uint_fast64_t *turns; /* per group: the number of /next responses so far */
    uint32_t polls_max, streams_max;
    atomic_uint header_ms, send_ms, idle_ms;
    atomic_bool ending;   /* long polls and streams no longer wait */
    atomic_bool stopping; /* new connections are rejected, and others close after a response */
    atomic_uint_fast64_t exchanges; /* requests in progress */
    atomic_uint_fast64_t bodies;    /* request bodies in memory */
    atomic_uint_fast64_t counters[GLBP_HTTP_COUNTERS];
};

/* The settings of one address. */
struct glbp_server_options {
    struct glbp_addr listen;
    const char *key; /* its setting, for messages: "http.listen" */
    bool admin;
    bool tls;              /* with the certificate of the current config */
    unsigned threads;      /* at least 1 */
    unsigned connections;  /* served at once */
    unsigned overflow;     /* this many more get a 503; further ones are closed at once */
    unsigned header_bytes; /* the limit for the request line and header */
};

/* The other end of a connection. */
struct glbp_http_peer {
    struct glbp_addr addr;
    bool proxy;      /* it is trusted, and each request may be from another client */
    bool over_limit; /* it arrived when the server was full, and only gets a 503 */
    unsigned bucket; /* from glbp_clients_enter(); 0 for a proxy */
};

#endif
