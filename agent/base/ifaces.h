/* The interfaces of this host and their addresses, as they are at one moment. */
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
    bool up; /* set up, and with a carrier */
    bool loopback;
    bool tunnel; /* point-to-point or without ARP, like tun0 and WireGuard */
    bool has_addr;
    struct glbp_addr addr;
    unsigned prefix; /* bits of addr.ip that are the subnet: 96 + n for IPv4 */
    enum glbp_iface_grade grade;
};

/* Zeroed at first. */
struct glbp_ifaces {
    size_t n;
    struct glbp_iface *items;
};

/* Replaces the list with the current one, in the kernel's order. Returns 0 or UV_E*; *ifaces stays
 * as it was on failure. Only queries the kernel, so it may run on the protocol loop. */
int glbp_ifaces_read(struct glbp_ifaces *ifaces);
void glbp_ifaces_fini(struct glbp_ifaces *ifaces);

/* The interface that holds the address; for one that no interface lists, the loopback interface if
 * its subnet holds it (127.0.0.2); else NULL. */
const struct glbp_iface *glbp_ifaces_find(const struct glbp_ifaces *ifaces,
                                          const struct glbp_addr *addr);

/* The first entry of that name that has an address of that family; else the first of that name;
 * else NULL. */
const struct glbp_iface *glbp_ifaces_named(const struct glbp_ifaces *ifaces, const char *name,
                                           bool v4);

/* The entry that is up and has the best grade, the first one of equals; NULL if none is usable.
 *   name  of the interface; NULL: any but loopback, and no link-local address */
const struct glbp_iface *glbp_ifaces_best(const struct glbp_ifaces *ifaces, const char *name,
                                          bool v4);

/* The address to publish in place of `entry`: a better one of the same interface and subnet, or
 * else the entry itself. NULL if neither is usable. */
const struct glbp_iface *glbp_ifaces_stable(const struct glbp_ifaces *ifaces,
                                            const struct glbp_iface *entry);

/* True if the address lies in the subnet of that entry. */
bool glbp_iface_covers(const struct glbp_iface *iface, const struct glbp_addr *addr);

#endif
