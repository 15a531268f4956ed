/* The inside of HTTP, for http.c and for tests that serve tables made by hand. */
#ifndef GLBP_HTTP_INSIDE_H
#define GLBP_HTTP_INSIDE_H

#include "agent/http/http.h"
#include "agent/http/server.h"
#include "agent/responder/responder.h"

#define GLBP_UNSERVED_SIZE 256

struct glbp_http {
    struct glbp_server_context context;
    /* Of the public address, and of the admin one. */
    struct glbp_server *servers[2]; /* NULL: not enabled, or not to be had … */
    char unserved[GLBP_HTTP_SERVERS][GLBP_UNSERVED_SIZE]; /* … and then why */
    struct glbp_server_options server_options[2];         /* threads 0: not enabled */
    struct glbp_asks *asks[2]; /* of HAProxy, and by DNS; NULL: likewise */
};

/* Serves this snapshot, takes its reference over, and tells the feed of pools that changed.
 * Protocol thread. */
void glbp_http_put(struct glbp_http *http, struct glbp_snapshot *snapshot);

#endif
