/* The internals of struct glbp_net, shared by net.c (sockets and link state) and send.c. */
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
    uv_timer_t tick; /* the next check of the local address and of failing sends */
    unsigned closing;
    bool stopped;

    struct glbp_ifaces ifaces;
    struct glbp_local_address_memory memory;
    struct glbp_local_address binding; /* what the sockets are opened for */
    bool open;                         /* the sockets are open */
    uint64_t gone_since_ms;            /* since when open sockets have no usable address, or 0 */
    uint64_t changed_ms;               /* when the kernel last reported a change */
    bool must_reopen;                  /* the multicast membership may have been lost */
    /* The logged reason for having no socket, or "". */
    char why[sizeof((struct glbp_local_address *)NULL)->why];
    struct glbp_udp *unicast_socks[GLBP_FAMILIES];
    bool tried[GLBP_FAMILIES]; /* an open was attempted since the last tick or closing */
    struct glbp_udp *multicast_sock;
    struct glbp_unicast unicast;
    struct glbp_destination unlisted; /* stands for all addresses outside the unicast set */
    size_t turn;                      /* the index in that set at which the next round begins */
    struct glbp_dedup dedup;

    bool reported; /* on_link() has been called, last with the two values below */
    enum glbp_link reported_link;
    struct glbp_addr reported_own;
    uint64_t failing_since_ms; /* since when sending fails for every destination, or 0 */
    bool cut_off;
    struct glbp_log_limit filtered; /* limits the warning about a firewall */
    uint64_t filtered_ms;           /* when a firewall last dropped a datagram; 0 never */
    unsigned peerless_ticks;        /* ticks without any destination */
    struct glbp_net_counters counters;
};

#define GLBP_NET_FILTERED "a firewall on this host drops datagrams of this agent: allow UDP port %u"

/* ---- net.c ---- */
/* The group with the shortest timers. */
const struct glbp_group_config *glbp_net_fastest(const struct glbp_config *config);
enum glbp_family glbp_net_family(const struct glbp_addr *addr);
/* Opens the unicast socket of one family, unless it is open. It is bound to the listen address; the
 * other family is available only if that is a wildcard. Returns 0 or UV_E*. */
int glbp_net_open_unicast(struct glbp_net *net, enum glbp_family family);
/* Schedules a check of the link one hello from now. Called when sending starts to fail. */
void glbp_net_check_soon(struct glbp_net *net);

#endif
