/* A snapshot of this host's interfaces and their addresses. */
#ifndef GLBP_BASE_IFACES_H
#define GLBP_BASE_IFACES_H

#include <net/if.h>

#include "proto/types.h"

/* How suitable an address is to identify this host, from worst to best. */
enum glbp_iface_grade {
    GLBP_GRADE_UNUSABLE, /* no address; temporary (RFC 8981); tentative or a duplicate */
    GLBP_GRADE_LINK_LOCAL,
    GLBP_GRADE_FLOATING, /* like a virtual IP: secondary, deprecated, or a static /32 or /128 */
    GLBP_GRADE_NO_DAD,   /* added without duplicate detection, as keepalived does for IPv6 */
    GLBP_GRADE_STABLE,
};

/* One address of one interface. Each interface also has one entry with has_addr false. */
struct glbp_iface {
    char name[IF_NAMESIZE];
    unsigned index;
    bool up; /* administratively up, with a carrier */
    bool loopback;
    bool tunnel;       /* point-to-point or without ARP, like tun0 and WireGuard */
    bool guest_bridge; /* of this host's containers or virtual machines, like docker0 */
    bool has_addr;
    struct glbp_addr addr;
    unsigned prefix; /* subnet prefix length; 96 + n for IPv4 */
    enum glbp_iface_grade grade;
};

/* Zero it before the first glbp_ifaces_read(). */
struct glbp_ifaces {
    size_t n;
    struct glbp_iface *items;
};

/* Replaces the list with the current one, in the kernel's order. Returns 0 or UV_E*; *ifaces stays
 * as it was on failure. Only queries the kernel, so it may run on the protocol loop. */
int glbp_ifaces_read(struct glbp_ifaces *ifaces);
void glbp_ifaces_fini(struct glbp_ifaces *ifaces);

/* The entry with this address, or the loopback entry whose subnet contains it, or NULL. */
const struct glbp_iface *glbp_ifaces_find(const struct glbp_ifaces *ifaces,
                                          const struct glbp_addr *addr);

/* The first entry of the named interface, preferring one of the given family, or NULL. */
const struct glbp_iface *glbp_ifaces_named(const struct glbp_ifaces *ifaces, const char *name,
                                           bool v4);

/*
 * The first entry with the best grade among those that are up, or NULL if none is usable. A NULL
 * `name` searches all interfaces, excluding loopback and link-local addresses. Within a grade, a
 * guest bridge yields to a LAN.
 */
const struct glbp_iface *glbp_ifaces_best(const struct glbp_ifaces *ifaces, const char *name,
                                          bool v4);

/* The address to publish in place of `entry`: a better one of the same interface and subnet, or
 * else the entry itself. NULL if neither is usable. */
const struct glbp_iface *glbp_ifaces_stable(const struct glbp_ifaces *ifaces,
                                            const struct glbp_iface *entry);

/* True unless the interface is loopback, a tunnel or a guest bridge. */
bool glbp_iface_may_be_lan(const struct glbp_iface *iface);

/* True if the address lies in the subnet of that entry. */
bool glbp_iface_covers(const struct glbp_iface *iface, const struct glbp_addr *addr);

#endif
