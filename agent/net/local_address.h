/* Where this agent lives on the network at this moment: the address that it advertises, the
 * interface that it hears multicasts on, what its sockets are to be bound to. Found anew after each
 * change of the interfaces; sockets are opened again when it differs. */
#ifndef GLBP_NET_LOCAL_ADDRESS_H
#define GLBP_NET_LOCAL_ADDRESS_H

#include "agent/base/ifaces.h"
#include "agent/config/ownaddr.h"
#include "agent/net/unicast.h"

struct glbp_local_address {
    bool usable;             /* false: no socket can receive; of the rest only `why` counts */
    char why[128];           /* "interface eth0 is down", ... */
    struct glbp_addr own;    /* to be advertised */
    struct glbp_addr listen; /* to bind */
    bool multicast;          /* the rest counts */
    struct glbp_addr group;
    struct glbp_addr source; /* of multicasts; of the group's family */
    unsigned index;          /* of the interface */
    unsigned ttl;
};

/* The last automatic choice. A new one replaces it if its basis is at least as strong, and more
 * than a guess. Otherwise the agent stays on its interface, or waits for it: what is left when a
 * LAN fails may be a container bridge. Zeroed at first. */
struct glbp_local_address_memory {
    char interface[IF_NAMESIZE]; /* "": none yet, or only loopback */
    unsigned newest;             /* highest index of an interface while that one was there */
    struct glbp_addr address;
    enum glbp_iface_grade grade;
    enum glbp_ownaddr_basis basis;
    bool guessed;               /* neither a route nor a current setting chose the address */
    bool reached;               /* peers reach this agent at the address */
    uint64_t bypassed_since_ms; /* peers have reached only other addresses since then, or 0 */
    bool advertise_was_here;
};

void glbp_local_address_find(struct glbp_local_address_memory *memory,
                             const struct glbp_config *config, const struct glbp_ifaces *ifaces,
                             const struct glbp_unicast *peers, struct glbp_local_address *ret);

/* Records that a datagram from a peer arrived at the local address `at`. */
void glbp_local_address_reached(struct glbp_local_address_memory *memory,
                                const struct glbp_addr *at, uint64_t now_ms);

/* Forgets what depended on the previous configuration. */
void glbp_local_address_reload(struct glbp_local_address_memory *memory);

/* True if the same sockets serve both; `why` takes no part. */
bool glbp_local_address_eq(const struct glbp_local_address *a, const struct glbp_local_address *b);

#endif
