/* The inside of a net, shared by net.c (where the agent lives, its sockets, the link) and send.c.
 */
#ifndef GLBP_NET_INSIDE_H
#define GLBP_NET_INSIDE_H

#include "agent/base/log.h"
#include "agent/net/dedup.h"
#include "agent/net/local_address.h"
#include "agent/net/net.h"
#include "agent/net/udp.h"
#include "agent/net/unicast.h"
#include "agent/net/watch.h"

enum glbp_family { GLBP_V4, GLBP_V6, GLBP_FAMILIES };

struct glbp_net {
    uv_loop_t *loop;
    const struct glbp_config *config;
    struct glbp_net_callbacks callbacks;
    struct glbp_udp_callbacks unicast_callbacks;
    struct glbp_udp_callbacks multicast_callbacks;
    struct glbp_watch watch;
    uv_timer_t tick; /* the next look at the place and at what was sent */
    unsigned closing;
    bool stopped;

    struct glbp_ifaces ifaces;
    struct glbp_local_address_memory memory;
    struct glbp_local_address place; /* what the sockets were opened for */
    bool open;                       /* they are */
    uint64_t gone_since_ms;          /* the place is, though they are open */
    bool must_reopen;                /* they may have lost their membership */
    char why[sizeof((struct glbp_local_address *)NULL)->why]; /* said last, "" none */
    struct glbp_udp *unicast_socks[GLBP_FAMILIES];
    bool tried[GLBP_FAMILIES]; /* since the last opening */
    struct glbp_udp *multicast_sock;
    struct glbp_unicast unicast;
    struct glbp_dedup copies;

    bool said; /* the link was told at least once */
    enum glbp_link said_link;
    struct glbp_addr said_own;
    uint64_t failing_since_ms; /* every destination failed since; 0: not */
    bool cut_off;
    struct glbp_log_limit filtered; /* the line about a firewall */
    uint64_t filtered_ms;           /* when it dropped a datagram last; 0 never */
    unsigned lonely;                /* ticks without anybody to send to */
    struct glbp_net_counters counters;
};

#define GLBP_NET_FILTERED "a firewall on this host drops datagrams of this agent: allow UDP port %u"

/* ---- net.c ---- */
/* The group with the shortest timers. */
const struct glbp_group_config *glbp_net_fastest(const struct glbp_config *config);
enum glbp_family glbp_net_family(const struct glbp_addr *addr);
/* The socket of one family: bound to the listen address, or to any address of the other family if
 * the listen address names none. Returns 0 or UV_E*. */
int glbp_net_open_unicast(struct glbp_net *net, enum glbp_family family);
/* Looks again after a hello: nothing could be sent. */
void glbp_net_look_soon(struct glbp_net *net);

#endif
