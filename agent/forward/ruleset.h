/* The nftables tables `ip glbpd` and `ip6 glbpd`, which relay TCP segments of unknown connections
 * to the next host (rules V8, V10). Scripts are built from numbers and binary addresses only. */
#ifndef GLBP_FORWARD_RULESET_H
#define GLBP_FORWARD_RULESET_H

#include "agent/base/program.h"
#include "agent/forward/ownership.h"

#define GLBP_RULESET_ERROR_SIZE GLBP_PROGRAM_TEXT_SIZE

/* The rules of one group. */
struct glbp_relay {
    uint32_t group_id;
    const struct glbp_addresses *addresses;
    const struct glbp_ring *ring; /* NULL: only track connections, and keep any existing rules */
    unsigned interface;
    uint64_t expires_s; /* Unix time */
};

/* The next hop for IPv6: the agent's address, or fe80::3222:A.B.C.D if that is IPv4. */
struct glbp_addr glbp_ruleset_ipv6_hop(const struct glbp_addr *agent);

/* The nft commands for one group. Heap, or NULL when out of memory. */
char *glbp_ruleset_script(const struct glbp_relay *relay);

/* The following run nft and wait for it. On failure they return false and fill ret_error, of
 * GLBP_RULESET_ERROR_SIZE bytes. */

/* Writes the rules of n groups in one transaction. With dry_run, the kernel only validates them. */
bool glbp_ruleset_write(const struct glbp_relay *relays, size_t n, bool dry_run, char *ret_error);

bool glbp_ruleset_exists(uint32_t group_id, bool v4, char *ret_error);

bool glbp_ruleset_remove(char *ret_error);

#endif
