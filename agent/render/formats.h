/* The pool in the words of other programs. A format is a row of the table in formats.c, and a
 * function that writes it. */
#ifndef GLBP_FORMATS_H
#define GLBP_FORMATS_H

#include <stdio.h>

#include "proto/types.h"

struct glbp_request;

/* What a program says in its request. */
struct glbp_format_ask {
    const char *group;
    char named[GLBP_GROUP_NAME_SIZE]; /* storage for a group that the body names */
    uint64_t index;   /* of the pool that it has, see glbp_format_index(); 0: none */
    uint64_t wait_ms; /* it waits so long for a newer one */
    bool blocking;    /* Consul's way: X-Consul-Index says the index */
    bool posted;      /* Envoy's way: 304 says that there is nothing new */
};

/* The only path whose requests have a body, and the longest one. Envoy names all of its extensions
 * there, which takes some 100 KB. */
#define GLBP_FORMAT_POSTED   "/v3/discovery:endpoints"
#define GLBP_FORMAT_BODY_MAX (256 * 1024)

struct glbp_format {
    const char *path; /* GET PATH/GROUP, or GLBP_FORMAT_POSTED */
    const char *type;
    /* A failure to write shows in `out`. */
    void (*write)(const struct glbp_table *table, FILE *out);
    const char *argument; /* only for queries that have it set; NULL: for all */
    /* Reads more than the path. False: it makes no sense, and `error` says why. NULL: there is
     * nothing more. */
    bool (*read)(const struct glbp_request *request, struct glbp_format_ask *ret, char *error,
                 size_t errcap);
};

#define GLBP_FORMATS_N 5
extern const struct glbp_format glbp_formats[GLBP_FORMATS_N];

/* A number for the pool of that stamp: it rises with each change, on all agents alike. A term is a
 * time in ms, which has room for 1000 versions. So it stays below 2^53, where JavaScript counts. */
static inline uint64_t glbp_format_index(const struct glbp_stamp *stamp)
{
    return stamp->term * 1000 + stamp->version;
}

/* The host and port that a url names; without a port, the scheme's own. ret: GLBP_URL_SIZE bytes.
 * Returns true for https. */
bool glbp_format_endpoint(const char *url, char *ret);

/* The same in two: the host without brackets, and the port. */
uint16_t glbp_format_host(const char *url, char *ret);

/* The address of a gateway: that in its url, or, if it has a name there, that of the agent on the
 * same host. */
struct glbp_addr glbp_format_address(const struct glbp_gateway *gateway);

/* The weight of a gateway, where the heaviest one has `most`. It is 0 only for one that gets
 * nothing. */
uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t most);

/* The labels of a gateway as the first fields of a JSON object: "PREFIXsite":"fra", for each. */
void glbp_format_labels(const char *labels, const char *prefix, FILE *out);

void glbp_format_nginx(const struct glbp_table *table, FILE *out);
void glbp_format_prometheus(const struct glbp_table *table, FILE *out);

void glbp_format_consul(const struct glbp_table *table, FILE *out);
void glbp_format_consul_passing(const struct glbp_table *table, FILE *out);
bool glbp_format_consul_read(const struct glbp_request *request, struct glbp_format_ask *ret,
                             char *error, size_t errcap);

void glbp_format_envoy(const struct glbp_table *table, FILE *out);
bool glbp_format_envoy_read(const struct glbp_request *request, struct glbp_format_ask *ret,
                            char *error, size_t errcap);

#endif
