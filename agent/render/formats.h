/* Export formats: the pool as other programs read it. To add one, define its descriptor in a file
 * of its own and list it in formats.c. */
#ifndef GLBP_FORMATS_H
#define GLBP_FORMATS_H

#include <stdio.h>

#include "agent/render/gateway.h"

/* How a client requests a format. agent/http/exports.c implements each style. */
enum glbp_request_style {
    GLBP_REQUEST_PLAIN,  /* GET PATH/GROUP */
    GLBP_REQUEST_CONSUL, /* Consul's API, with filters and blocking queries */
    GLBP_REQUEST_XDS,    /* POST PATH; a DiscoveryRequest in the body names the group */
};

struct glbp_format {
    const char *path;     /* ends in a slash if a group follows */
    const char *argument; /* a query parameter that must be set; NULL: none */
    enum glbp_request_style style;
    const char *type; /* Content-Type */
    /* A failure to write shows in `out`. NULL: the style renders each response itself. */
    void (*write)(const struct glbp_export *pool, FILE *out);
};

/* A request gets the first format that matches. */
extern const struct glbp_format *const glbp_formats[];
extern const size_t glbp_formats_n;

/* Envoy's format under a given cluster name, which must need no escaping in JSON. */
void glbp_envoy_write(const struct glbp_export *pool, const char *cluster, FILE *out);

/*
 * A pool's version as one number, which rises with each change and is the same on all agents. A
 * term is a time in ms, so this allows 1000 versions per ms and stays below JavaScript's 2^53.
 */
static inline uint64_t glbp_format_index(const struct glbp_stamp *stamp)
{
    return stamp->term * 1000 + stamp->version;
}

#endif
