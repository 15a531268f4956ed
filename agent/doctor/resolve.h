/* The name lookups of glbpctl doctor. */
#ifndef GLBP_DOCTOR_RESOLVE_H
#define GLBP_DOCTOR_RESOLVE_H

#include <netdb.h>

#include "agent/base/addr.h"

/* Returns the addresses of the URL's host, or NULL. Blocks. Release them with freeaddrinfo(). */
struct addrinfo *glbp_doctor_resolve(const char *text);

/* The port of `wanted` must be 0. */
bool glbp_doctor_has_address(const struct addrinfo *list, const struct glbp_addr *wanted);

#endif
