/* The interface that has the agent's address, and the ARP and ICMPv6 sockets on it. Functions that
 * return int return 0 or a negative errno. */
#ifndef GLBP_FORWARD_LINK_H
#define GLBP_FORWARD_LINK_H

#include <net/if.h>

#include "agent/modes/forward/packet.h"

struct glbp_interface {
    struct glbp_addr own;
    char name[IF_NAMESIZE];
    unsigned index;
    uint8_t mac[GLBP_MAC_LEN];
    bool up;            /* it has a carrier */
    int arp_fd, ndp_fd; /* -1 while no address of that IP version is watched */
};

/* -ENODEV: no interface has the address. -EMEDIUMTYPE: it is not Ethernet. Call glbp_link_close()
 * in any case. */
int glbp_link_open(struct glbp_interface *link, const struct glbp_addr *own);
void glbp_link_close(struct glbp_interface *link);

/* Reads the name, MAC address and carrier again. -ENODEV: the interface was removed. */
int glbp_link_refresh(struct glbp_interface *link);

/* The address with the interface as its scope, if it is link-local. */
struct glbp_addr glbp_link_scoped(const struct glbp_interface *link, struct glbp_addr addr);

/* Starts to receive the packets about a virtual address. */
int glbp_link_watch(struct glbp_interface *link, const struct glbp_addr *addr);

/* Sends the packet with the interface's MAC address as its sender. */
int glbp_link_send(const struct glbp_interface *link, struct glbp_packet packet);

typedef void glbp_link_packet_fn(void *ctx, const struct glbp_packet *packet);

/* Reads a bounded number of packets from other hosts. Returns true if none is left waiting. */
bool glbp_link_receive(const struct glbp_interface *link, glbp_link_packet_fn *on_packet,
                       void *ctx);

#endif
