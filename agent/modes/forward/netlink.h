/* Routes, addresses and interface settings, over rtnetlink. Functions that return int return 0 or a
 * negative errno, and need CAP_NET_ADMIN. */
#ifndef GLBP_FORWARD_NETLINK_H
#define GLBP_FORWARD_NETLINK_H

#include "proto/types.h"

#define GLBP_ROUTE_PROTOCOL 222 /* marks the forwarder's routes */

enum glbp_route_kind {
    GLBP_ROUTE_UNKNOWN, /* the lookup failed for lack of resources */
    GLBP_ROUTE_VIRTUAL, /* local, by a route of the forwarder */
    GLBP_ROUTE_LOCAL,   /* local for another reason */
    GLBP_ROUTE_ON_LINK, /* a neighbour on the interface */
    GLBP_ROUTE_ELSEWHERE,
};

struct nlmsghdr;

/* Sends a request on a bus such as NETLINK_ROUTE, and passes each message of the response to
 * `callback`, which may be NULL. */
int glbp_netlink_exchange(int bus, const struct nlmsghdr *message,
                          int (*callback)(const struct nlmsghdr *message, void *ctx), void *ctx);

/* How this host reaches an address. Needs no privileges. */
enum glbp_route_kind glbp_netlink_lookup(const struct glbp_addr *addr, unsigned interface);

/* The index of the interface on which the address is a neighbour, or 0. */
unsigned glbp_netlink_link_of(const struct glbp_addr *addr);

/* If the address is in no subnet of the interface, the index of one in whose subnet it is; else 0.
 * The forwarder's own route to the address does not count. */
unsigned glbp_netlink_better_link(const struct glbp_addr *addr, unsigned interface);

/* False if this host has no route to the world at large. A failed lookup counts as a route. */
bool glbp_netlink_has_default_route(bool v4);

/* Adds `local ADDRESS dev lo`, unless it exists. */
int glbp_netlink_add_route(const struct glbp_addr *addr);

/* Removes the forwarder's routes, except those of the n addresses in `keep`. */
int glbp_netlink_prune_routes(const struct glbp_addr *keep, size_t n);

/* Adds or removes an IPv6 link-local address. It is marked deprecated, so that other programs do
 * not use it as their source address. */
int glbp_netlink_set_link_local(unsigned interface, const struct glbp_addr *addr, bool present);

/* Sets net.ipv4.conf.INTERFACE.*, also where /proc/sys is read-only. setting: IPV4_DEVCONF_*. */
int glbp_netlink_set_ipv4(unsigned interface, uint16_t setting, uint32_t value);

#endif
