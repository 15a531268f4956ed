/* Sends and receives datagrams: the UDP sockets, their interface, and the unicast destinations. It
 * never blocks and parses no datagram. All functions run on the protocol thread.
 *
 * An rtnetlink socket reports changes of interfaces and addresses, and a periodic check catches any
 * that it missed. While the interface is down or the address is gone, the sockets are closed and
 * the link is DOWN; they reopen by themselves when it returns. A lost address is never replaced by
 * loopback. */
#ifndef GLBP_NET_H
#define GLBP_NET_H

#include <uv.h>

#include "agent/config/config.h"
#include "proto/core.h"

struct glbp_net;

/* An upper bound on the datagrams that one glbp_net_drain() reads. */
#define GLBP_NET_READ_MAX 64

struct glbp_net_callbacks {
    void *ctx;

    /* A non-empty datagram arrived; that includes this agent's own multicasts. An oversized one is
     * truncated to GLBP_DATAGRAM_MAX + 1 bytes, so it is still too long. The pointers are borrowed
     * for the call, which may use any function below. */
    void (*on_datagram)(void *ctx, const uint8_t *bytes, size_t len, const struct glbp_addr *from);

    /* The link state or the advertised address changed. The first call comes from the loop, right
     * after glbp_net_new(). `own` is the advertised address and port, or NULL with GLBP_LINK_DOWN.
     * May call any function below. */
    void (*on_link)(void *ctx, enum glbp_link link, const struct glbp_addr *own);
};

/* Opens the sockets that config.transport describes. Takes a reference to `config`, and copies
 * `callbacks`. Free *ret with glbp_net_free().
 *
 * Returns 0, or an error that waiting would not cure, such as UV_EADDRINUSE or UV_EACCES. A missing
 * interface or address is not an error: the link is DOWN until it appears. */
int glbp_net_new(uv_loop_t *loop, const struct glbp_config *config,
                 const struct glbp_net_callbacks *callbacks, struct glbp_net **ret);

/* Applies `peers`, `multicast` and `advertise` of a new configuration. Keeps the resolved addresses
 * of peers that remain, and reopens the sockets only if necessary. The listen address and port need
 * a restart; see glbp_config_needs_restart(). */
void glbp_net_reload(struct glbp_net *net, const struct glbp_config *config);

/* Closes the sockets, and stops all callbacks. The memory is freed once the loop has closed the
 * handles. May be called from a callback, or with NULL. */
void glbp_net_free(struct glbp_net *net);

/* Sends 1..GLBP_DATAGRAM_MAX bytes to the multicast group, if any, and to the unicast destinations
 * that need it; see glbp_unicast_is_due(). Errors are counted. Once sending has failed for every
 * destination for a whole hello, the link is CUT_OFF until a send succeeds.
 *
 * This function and the next skip silent destinations while the send buffer is filling; see
 * ration.h. That is not an error. */
void glbp_net_send_all(struct glbp_net *net, const uint8_t *bytes, size_t len);

/* Sends to one address. A link-local one without a scope goes to each link on which it is known, or
 * else to this agent's interface. */
void glbp_net_send(struct glbp_net *net, const struct glbp_addr *to, const uint8_t *bytes,
                   size_t len);

/* Reads up to GLBP_NET_READ_MAX pending datagrams, and passes them to on_datagram. Returns true if
 * none are left. Only then may a tick declare a member lost, since its hello could be queued after
 * a stall (rule L6). */
bool glbp_net_drain(struct glbp_net *net);

/* Replaces the members' addresses, which together with `peers` form the unicast destinations.
 * `addrs` is copied, and n may be 0. */
void glbp_net_learn(struct glbp_net *net, const struct glbp_addr *addrs, size_t n);

/* False for an address known only from an unsigned datagram. Nothing may be sent to it until a
 * datagram has come from it. */
bool glbp_net_is_verified(const struct glbp_net *net, const struct glbp_addr *addr);

/* Stores the n >= 1 addresses to which the peer name `host` resolved. They are copied, and get the
 * peer's configured port. Unknown names are ignored, so a lookup may overlap a reload. Do not call
 * it for a failed lookup: the old addresses then stay. */
void glbp_net_resolved(struct glbp_net *net, const char *host, const struct glbp_addr *addrs,
                       size_t n);

/* True if the address, ignoring its port, is in `peers` or in a subnet of the multicast interface.
 * An agent without keys accepts new members only from these (rule T4). */
bool glbp_net_known_source(const struct glbp_net *net, const struct glbp_addr *addr);

struct glbp_net_problems {
    const char *socket_error; /* such as "this host has no interface eth0", or NULL; borrowed */
    bool no_peers;            /* there is no address to send to */
    bool filtered;            /* the local firewall has recently dropped a datagram */
};

struct glbp_net_problems glbp_net_problems(const struct glbp_net *net);

/* The first name of transport.peers that has had no address for some seconds, apart from this
 * node's own, or NULL. Borrowed. */
const char *glbp_net_unresolved_peer(const struct glbp_net *net, const char *own_node);

struct glbp_silent_peer {
    struct glbp_addr addr;
    uint64_t heard_ms; /* 0 never */
    bool awaited;      /* never heard, but for so short a time that it may still be starting */
};

/* Finds the first address of transport.peers, from *index on, that has been silent for some
 * seconds; see glbp_unicast_is_missed() for names. Returns false if there is none. */
bool glbp_net_next_silent_peer(const struct glbp_net *net, size_t *index,
                               struct glbp_silent_peer *ret);

/* Describes the local address, as in "10.0.0.11 port 3222 on eth0, by multicast". `ret` needs
 * GLBP_NET_WHERE_SIZE bytes. */
#define GLBP_NET_WHERE_SIZE 192
void glbp_net_where(const struct glbp_net *net, char *ret);

struct glbp_net_counters {
    uint64_t sent;        /* datagrams that the kernel accepted */
    uint64_t send_errors; /* datagrams that could not be sent */
    uint64_t received;
    uint64_t reopened; /* times that open sockets were closed in order to reopen them */
};
void glbp_net_counters(const struct glbp_net *net, struct glbp_net_counters *ret);

#endif
