/* Tests the relay path with real TCP segments. They belong to no connection, so each host relays
 * them until their TTL is 1 (rule V8). Needs CAP_NET_RAW. */
#ifndef GLBP_FORWARD_RELAY_PROBE_H
#define GLBP_FORWARD_RELAY_PROBE_H

#include "agent/modes/forward/link.h"

struct glbp_relay_probe {
    const struct glbp_interface *link;
    struct glbp_addr service; /* a virtual address, with a port */
    struct glbp_addr first;   /* agent address of the host that gets the segment */
    uint8_t relays;           /* how often it is to be relayed */
};

/* Sends the segment through this host's firewall, like a relayed one. Returns 0 or a negative
 * errno: -EPERM if the firewall drops it. */
int glbp_relay_probe_send(const struct glbp_relay_probe *probe);

/* Also waits until the last relay is seen on this host's interface, in either direction. Returns
 * -ETIMEDOUT if it is not, after several attempts in about a second. */
int glbp_relay_probe_run(const struct glbp_relay_probe *probe);

#endif
