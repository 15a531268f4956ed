/* The unicast set: the addresses of the configured peers, as written or as resolved last, and those
 * of members, each once, without the own ones. With peers, each hello goes to all of them. Without,
 * hellos go by multicast, and by unicast to those members alone that multicast does not reach: a
 * switch may stop to pass it on, for one host or for all (IGMP snooping without a querier). */
#ifndef GLBP_NET_UNICAST_H
#define GLBP_NET_UNICAST_H

#include "agent/config/config.h"

struct glbp_unicast_peer;

struct glbp_destination {
    struct glbp_addr addr;
    bool believed; /* a peer, or said with a signature: else it must have been heard from first */
    uint64_t heard_ms;  /* when anything came from there last; 0 never */
    uint64_t called_ms; /* likewise, by unicast */
    uint64_t asked_ms;  /* when something was sent there first */
};

/* Zeroed at first. */
struct glbp_unicast {
    size_t peers_n;
    struct glbp_unicast_peer *peers;
    size_t learned_n;
    struct glbp_addr *learned;
    bool believes; /* what is learned now */
    size_t set_n;
    struct glbp_destination *set; /* valid until the next call */
};

/* True for an address at which this agent itself is reached. */
typedef bool (*glbp_unicast_is_own)(void *ctx, const struct glbp_addr *addr);

/* Makes these the peers; answers of hosts that stay are kept. Peers are copied. Returns 0 or
 * UV_ENOMEM (nothing changed). glbp_unicast_build() must follow, likewise below. */
int glbp_unicast_configure(struct glbp_unicast *unicast, const struct glbp_peer_config *peers,
                           size_t n);

/* The answer for a host, for each peer of that name. What memory does not allow is left as it was.
 */
void glbp_unicast_resolved(struct glbp_unicast *unicast, const char *host,
                           const struct glbp_addr *addrs, size_t n);

/* The addresses of members; replaces those of before. believed: nobody can have made them up: else
 * anybody could send this agent's datagrams to a third host. Returns false, and changes nothing, if
 * they are the same. */
bool glbp_unicast_learn(struct glbp_unicast *unicast, const struct glbp_addr *addrs, size_t n,
                        bool believed);

/* False for an address that was made up, for all that is known. */
bool glbp_unicast_is_real(const struct glbp_unicast *unicast, const struct glbp_addr *addr);

/* Makes the set anew. Zones of written addresses are looked up
 * again, since the index of an interface may change. */
void glbp_unicast_build(struct glbp_unicast *unicast, glbp_unicast_is_own is_own, void *ctx);

/* Records a datagram from that address. Returns false if the address is not in the set. */
bool glbp_unicast_heard(struct glbp_unicast *unicast, const struct glbp_addr *from, bool multicast,
                        uint64_t now_ms);

/* True if what goes to all has to go there by unicast. Without peers it has to if nothing came from
 * there for so long that its next hello is late, or if a unicast came from there just now: an
 * answer goes the way that the question came. */
bool glbp_unicast_is_due(const struct glbp_unicast *unicast, const struct glbp_destination *to,
                         const struct glbp_group_config *timers, uint64_t now_ms);

/* True if the address is one of a peer; the port takes no part. */
bool glbp_unicast_has_peer(const struct glbp_unicast *unicast, const struct glbp_addr *addr);

/* True if a configured peer has this address and port. */
bool glbp_unicast_is_configured(const struct glbp_unicast *unicast, const struct glbp_addr *addr);

void glbp_unicast_fini(struct glbp_unicast *unicast);

#endif
