/* The agent's URL splitter, built on libcurl's parser. Which URLs may enter a pool is a protocol
 * rule: see glbp_url_allowed(). */
#ifndef GLBP_BASE_URL_H
#define GLBP_BASE_URL_H

#include "proto/err.h"
#include "proto/types.h"

struct glbp_url {
    bool https;
    char host[GLBP_URL_SIZE]; /* an IPv6 address keeps its brackets */
    uint16_t port;            /* the scheme's default if the URL has none */
    const char *rest;         /* path, query and fragment; points into the text */
};

/* Splits an absolute HTTP or HTTPS URL. Only the scheme and the authority are validated. Any
 * thread. Returns 0, GLBP_E_ARG, or GLBP_E_FULL when out of memory. */
int glbp_url_split(const char *text, struct glbp_url *ret);

/* Whether `host` is below the domain in the first `len` bytes of `domain`. Ignores case. */
bool glbp_url_is_subdomain(const char *host, const char *domain, size_t len);

/* Whether the port is the scheme's default, which a URL may omit. */
static inline bool glbp_url_has_default_port(const struct glbp_url *url)
{
    return url->port == (url->https ? 443 : 80);
}

#endif
