/* The host and port of a request's URL, and their resolved addresses in libcurl's format. */
#ifndef GLBP_TARGET_H
#define GLBP_TARGET_H

#include <curl/curl.h>

#include "agent/check/resolver.h"

/* The most addresses that one request tries. */
#define GLBP_TARGET_ADDRS_MAX 8

struct glbp_target {
    char *url;                 /* the URL passed to libcurl */
    bool connect_only;         /* the original URL was tcp:// or tls://host:port */
    bool needs_lookup;         /* the host is neither an address nor localhost */
    char host[GLBP_NAME_SIZE]; /* as normalized by libcurl */
    char port[8];
    struct curl_slist *connect_to; /* for CURLOPT_CONNECT_TO, or NULL */
};

/*
 * Returns 0 or UV_ENOMEM. An invalid URL is accepted with needs_lookup false; libcurl reports the
 * error during the transfer.
 */
int glbp_target_init(struct glbp_target *target, const char *url);

/*
 * Makes an HTTPS request to an IP address send the name in its Host header as the TLS server name
 * (SNI), by moving the address from the URL to `connect_to`. Leaves any other target unchanged, as
 * it does if `host_header` (the value, or NULL) holds no name. Returns 0 or UV_ENOMEM.
 */
int glbp_target_set_server_name(struct glbp_target *target, const char *host_header);

/* Makes a connect_only target begin TLS with this server name. Returns 0 or UV_ENOMEM. */
int glbp_target_add_handshake(struct glbp_target *target, const char *server_name);

/* Whether the host is an address or the name of this machine. Looks no name up. */
bool glbp_target_is_local(const struct glbp_target *target);

/* Also accepts a zeroed target. */
void glbp_target_fini(struct glbp_target *target);

/*
 * Formats n >= 1 addresses for CURLOPT_RESOLVE: "+host:port:address,address". The caller frees the
 * list. Returns NULL if out of memory.
 */
struct curl_slist *glbp_target_resolved(const struct glbp_target *target,
                                        const struct glbp_addr *addrs, size_t n);

#endif
