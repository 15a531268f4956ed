/* The host and port of a request's URL, and their resolved addresses in libcurl's format. */
#ifndef GLBP_TARGET_H
#define GLBP_TARGET_H

#include <curl/curl.h>

#include "agent/check/resolver.h"

struct glbp_target {
    char *url;                 /* the URL passed to libcurl */
    bool connect_only;         /* the original URL was tcp://host:port */
    bool needs_lookup;         /* the host is neither an address nor localhost */
    char host[GLBP_NAME_SIZE]; /* as normalized by libcurl */
    char port[8];
};

/*
 * Returns 0 or UV_ENOMEM. An invalid URL is accepted with needs_lookup false; libcurl reports the
 * error during the transfer.
 */
int glbp_target_init(struct glbp_target *target, const char *url);

/* Also accepts a zeroed target. */
void glbp_target_fini(struct glbp_target *target);

/*
 * Formats n >= 1 addresses for CURLOPT_RESOLVE: "+host:port:address,address". The caller frees the
 * list. Returns NULL if out of memory.
 */
struct curl_slist *glbp_target_resolved(const struct glbp_target *target,
                                        const struct glbp_addr *addrs, size_t n);

#endif
