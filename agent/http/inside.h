/* The inside of HTTP, for http.c and for tests that inspect connections. */
#ifndef GLBP_HTTP_INSIDE_H
#define GLBP_HTTP_INSIDE_H

#include "agent/http/http.h"
#include "agent/http/server.h"

struct glbp_http {
    struct glbp_server_context context;
    /* Of the public address, and of the admin one. */
    struct glbp_server *servers[2]; /* NULL: not served */
    struct glbp_server_options server_options[2];
};

#endif
