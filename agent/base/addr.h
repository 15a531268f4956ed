/* Classifies IP addresses, and converts between struct glbp_addr and socket addresses. */
#ifndef GLBP_ADDR_H
#define GLBP_ADDR_H

#include <sys/socket.h>

#include "proto/types.h"

/* True for ::ffff:a.b.c.d, which is how struct glbp_addr stores IPv4. */
bool glbp_addr_is_v4(const struct glbp_addr *addr);

/* True for 0.0.0.0 and ::. */
bool glbp_addr_is_any(const struct glbp_addr *addr);

/* True for 127.0.0.0/8 and ::1. */
bool glbp_addr_is_loopback(const struct glbp_addr *addr);

/* True for fe80::/10 and ff02::/16, which mean nothing without an interface. */
bool glbp_addr_needs_scope(const struct glbp_addr *addr);

/* Like glbp_addr_eq(), but false for one link-local address on two links. Scope 0 matches every
 * link, because an address inside a datagram has no scope. */
bool glbp_addr_same_endpoint(const struct glbp_addr *a, const struct glbp_addr *b);

/* True if `addr` and `net` share their first `bits` bits. An IPv4 /n has 96 + n bits. */
bool glbp_addr_within(const struct glbp_addr *addr, const struct glbp_addr *net, unsigned bits);

/* Formats the address as it stands before ":PORT", with IPv6 in brackets. Returns `ret`. */
#define GLBP_ADDR_HOST_SIZE (GLBP_ADDR_TEXT_SIZE + 2)
const char *glbp_addr_host(const struct glbp_addr *addr, char ret[GLBP_ADDR_HOST_SIZE]);

/* Converts to a sockaddr_in or sockaddr_in6, and returns its length. */
socklen_t glbp_addr_to_sockaddr(const struct glbp_addr *addr, struct sockaddr_storage *ret);

/* Returns false, leaving *ret unchanged, unless the family is IPv4 or IPv6. */
bool glbp_addr_from_sockaddr(const struct sockaddr *sa, struct glbp_addr *ret);

#endif
