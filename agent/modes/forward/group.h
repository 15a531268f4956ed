/* One group in the forwarder: applies the ownership rules on the link, and keeps track of who holds
 * each address for the log and the agent. */
#ifndef GLBP_FORWARD_GROUP_H
#define GLBP_FORWARD_GROUP_H

#include "agent/base/log.h"
#include "agent/config/config.h"
#include "agent/modes/forward/conflict.h"
#include "agent/modes/forward/link.h"
#include "agent/modes/forward/membership.h"
#include "agent/modes/forward/path.h"
#include "agent/modes/forward/tickle.h"

struct glbp_forward_address {
    struct glbp_hold hold;
    struct glbp_packet claim; /* the latest, from any host including this one */
    uint64_t claim_until_ms;  /* when it no longer shows that the address is held */
    struct glbp_log_limit move_log;
    struct glbp_conflict conflict;
};

struct glbp_forward_group {
    char name[GLBP_GROUP_NAME_SIZE];
    uint32_t id;
    struct glbp_addresses addresses;
    struct glbp_ports ports;
    const struct glbp_interface *link;
    struct glbp_arp_budget *arp_budget; /* shared by all groups */

    struct glbp_roster roster;      /* the latest, as the agent sent it */
    uint64_t current_since_ms;      /* since when the rosters have been current, or 0 */
    uint64_t roster_until_ms;       /* when it is too old to act on */
    char differing[GLBP_NODE_SIZE]; /* a node with another list of addresses, or "" */
    bool agent_lost;                /* the agent is unavailable, and that has been logged */
    struct glbp_membership membership;
    struct glbp_log_limit ping_log;
    struct glbp_plan plan;
    struct glbp_ring written; /* the ring in nftables */
    struct glbp_steering written_steering;
    struct glbp_detours written_detours;
    struct glbp_path path;
    struct glbp_tickle tickle_v4, tickle_v6;

    struct glbp_forward_address states[GLBP_ADDRESSES_MAX];
    struct glbp_holders holders;
    uint64_t report_due_ms;
};

void glbp_forward_group_init(struct glbp_forward_group *group,
                             const struct glbp_group_section *section,
                             const struct glbp_interface *link, struct glbp_arp_budget *arp_budget);
void glbp_forward_group_fini(struct glbp_forward_group *group);

/* Applies the agent's response to a report. */
void glbp_forward_group_follow(struct glbp_forward_group *group, const json_t *response,
                               uint64_t now_ms);

/* Logs once that the agent is unavailable, and updates the plan: without an agent, this host owns
 * no address, but may still hold some (rule V7). */
void glbp_forward_group_lose_agent(struct glbp_forward_group *group, const char *why);

/* Handles a packet if it is about one of the group's addresses. */
void glbp_forward_group_hear(struct glbp_forward_group *group, const struct glbp_packet *packet,
                             uint64_t now_ms);

/* Ends a tick of the pings (rule V12), and updates the plan. */
void glbp_forward_group_tick(struct glbp_forward_group *group, uint64_t now_ms);

/* Takes, announces and releases addresses, and sends tickles. Returns when the next step is due. */
uint64_t glbp_forward_group_step(struct glbp_forward_group *group, bool caught_up, uint64_t now_ms);

/* Announces the held addresses before exiting, so that a restart has the full 3 s of rule V6. */
void glbp_forward_group_stop(const struct glbp_forward_group *group);

/* The other host in the agent's roster that sent a claim, or NULL. */
const struct glbp_roster_host *glbp_forward_group_claimant(const struct glbp_forward_group *group,
                                                           const struct glbp_packet *claim);

#endif
