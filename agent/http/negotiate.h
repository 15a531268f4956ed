/* Parses the request headers that select a response (RFC 9110, 7.2, 12.5.1 and 13.1.2). */
#ifndef GLBP_NEGOTIATE_H
#define GLBP_NEGOTIATE_H

#include <stddef.h>

/* Whether an If-None-Match value is "*" or lists `etag`, which includes its quotes. The comparison
 * is weak, so W/ is ignored. */
bool glbp_etag_listed(const char *if_none_match, const char *etag);

/* Whether Accept, which may be NULL, prefers text/plain to application/json. At equal quality the
 * more specific range wins, and then JSON. */
bool glbp_accept_text(const char *accept);

/* Whether `host`, with or without its port, is one of `names`, ignoring case. False for NULL. */
bool glbp_host_listed(const char *host, char *const *names, size_t n);

/* Whether `host` is localhost or an IP address, with an optional port. An attacker cannot use those
 * for DNS rebinding. */
bool glbp_host_is_local(const char *host);

#endif
