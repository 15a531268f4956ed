/* The own address: the one at which other nodes, and browsers, reach this host; and the defaults
 * that are made from it. */
#ifndef GLBP_OWNADDR_H
#define GLBP_OWNADDR_H

#include "agent/base/ifaces.h"
#include "agent/config/config.h"

/* What a choice of address rests on, from weakest to strongest. */
enum glbp_ownaddr_basis {
    GLBP_OWNADDR_NONE,       /* only loopback is left */
    GLBP_OWNADDR_GUESS,      /* the best address of any interface */
    GLBP_OWNADDR_ROUTE_V6,   /* the IPv6 default route */
    GLBP_OWNADDR_ROUTE,      /* the IPv4 default route, or the route to a distant peer */
    GLBP_OWNADDR_CONFIGURED, /* a configured address or interface, or the subnet of a peer */
};

/* Chooses it in the order given in docs/config.md, "The node's address". Sends nothing and does not
 * block.
 *   ret  the port is that of advertise, else of listen; scope is set for a link-local address */
enum glbp_ownaddr_basis glbp_ownaddr_choose(const struct glbp_config *config,
                                            const struct glbp_ifaces *ifaces,
                                            struct glbp_addr *ret);

/* `own` is the own address from here on: makes the url of each group that was given none, and the
 * target of each check that was given none, which is a path of the group's url. Called with what
 * glbp_ownaddr_choose() found when a config is parsed, with what the running one has when another
 * one takes its place, and with what the sockets have when that changes. Returns false when out of
 * memory. */
bool glbp_ownaddr_apply(struct glbp_config *config, const struct glbp_addr *own);

#endif
