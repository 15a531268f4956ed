/* Generates the nftables tables named glbpd (rules V1, V8, V10, V11, V13). Pure. Scripts are built
 * from numbers, binary addresses and a validated interface name only. */
#ifndef GLBP_FORWARD_RULESET_H
#define GLBP_FORWARD_RULESET_H

#include "agent/modes/forward/link.h"
#include "agent/modes/forward/ownership.h"

#define GLBP_RULESET_CLIENTS    "clients" /* with the group ID, the set of connections to tickle */
#define GLBP_RULESET_PROBE_PORT 3222U     /* source port of relay probes */

/* Parts that are left out where the kernel or nft lacks them. */
enum glbp_ruleset_feature {
    GLBP_RULESET_TIMEOUTS = 1 << 0,
    GLBP_RULESET_ARP = 1 << 1,
    GLBP_RULESET_TICKLES = 1 << 2,
    GLBP_RULESET_TTL = 1 << 3,
    GLBP_RULESET_ALL = (1 << 4) - 1,
};

/* Where the rules deviate because of the path test (rule V15). */
struct glbp_detours {
    struct glbp_detour {
        bool resets;           /* unknown connections are reset here, and not relayed */
        uint64_t closed_ports; /* by index: new connections to them go to the next host */
    } v4, v6;
};

/* The rules of one group. */
struct glbp_relay {
    uint32_t group_id;
    const struct glbp_addresses *addresses;
    const struct glbp_ports *ports;
    const struct glbp_ring *ring; /* NULL: track connections, and keep any existing relay rules */
    const struct glbp_steering *steering;
    struct glbp_detours detours;
    const struct glbp_interface *link;
    unsigned features;
    bool lease_only;    /* the rules are in place, and only their expiry changes; needs a ring */
    bool new_successor; /* it has no copies of this host's connections yet */
    bool from_scratch;  /* the tables may hold rules that this process did not write */
    uint64_t expires_s; /* Unix time */
};

/* The next hop for an IP version: the agent's address, or fe80::3222:A.B.C.D for IPv6 if the agent
 * uses IPv4. */
struct glbp_addr glbp_ruleset_hop(const struct glbp_addr *agent, bool v4);

/* False for an interface name that nft would not read literally. */
bool glbp_ruleset_accepts_name(const char *name);

/* The nft commands for one group; the caller frees them. NULL when out of memory. The link's name
 * must be acceptable. */
char *glbp_ruleset_script(const struct glbp_relay *relay);

#endif
