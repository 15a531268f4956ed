/* The ICMP socket and the tick of rule V12, shared by all groups. */
#ifndef GLBP_FORWARD_PINGER_H
#define GLBP_FORWARD_PINGER_H

#include "agent/modes/forward/link.h"
#include "agent/modes/forward/membership.h"

struct glbp_pinger {
    int fd; /* -1 while closed */
    const struct glbp_interface *link;
    uint64_t due_ms; /* of the next tick */
    size_t pinged_n;
    struct glbp_addr pinged[GLBP_ROSTER_MAX]; /* in this tick */
};

/* Opens the socket on link->own, and closes any earlier one. Returns 0 or a negative errno. */
int glbp_pinger_open(struct glbp_pinger *pinger, const struct glbp_interface *link);
void glbp_pinger_close(struct glbp_pinger *pinger);

/* Starts a tick if one is due. Missed ticks are skipped. */
bool glbp_pinger_tick(struct glbp_pinger *pinger, uint64_t now_ms);

typedef void glbp_pinger_fn(void *ctx, const struct glbp_addr *from, bool is_reply);

/* Reads a bounded number of forwarders' pings and replies. Returns true if none is left waiting. */
bool glbp_pinger_receive(const struct glbp_pinger *pinger, glbp_pinger_fn *on_echo, void *ctx);

/* Pings the other hosts that are due, except those that were pinged in this tick. */
void glbp_pinger_send(struct glbp_pinger *pinger, const struct glbp_membership *membership);

#endif
