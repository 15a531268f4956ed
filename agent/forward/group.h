/* One group in the forwarder: applies the ownership rules on the link, and keeps track of who holds
 * each address for the log and the agent. */
#ifndef GLBP_FORWARD_GROUP_H
#define GLBP_FORWARD_GROUP_H

#include "agent/base/log.h"
#include "agent/config/config.h"
#include "agent/forward/link.h"
#include "agent/forward/ownership.h"

struct glbp_forward_address {
    struct glbp_hold hold;
    struct glbp_packet claim; /* the latest, from any host including this one */
    uint64_t claim_until_ms;  /* when it no longer shows that the address is held */
    struct glbp_log_limit move_log;
    char rival[GLBP_NODE_SIZE]; /* a machine outside the group that claimed the address */
    uint64_t rival_until_ms;
};

struct glbp_forward_group {
    char name[GLBP_GROUP_NAME_SIZE];
    uint32_t id;
    struct glbp_addresses addresses;
    const struct glbp_interface *link;

    struct glbp_roster roster;      /* the latest, reduced to the gateways that take part */
    uint64_t roster_until_ms;       /* when it is too old to act on */
    char differing[GLBP_NODE_SIZE]; /* a node with another list of addresses, or "" */
    bool agent_lost;                /* and that was logged */
    struct glbp_plan plan;
    struct glbp_ring written; /* the ring in nftables */

    struct glbp_forward_address states[GLBP_ADDRESSES_MAX];
    struct glbp_holders holders;
    uint64_t report_due_ms;
};

void glbp_forward_group_init(struct glbp_forward_group *group,
                             const struct glbp_group_section *section,
                             const struct glbp_interface *link);

/* Takes the agent's response to a report. */
void glbp_forward_group_follow(struct glbp_forward_group *group, const json_t *response,
                               uint64_t now_ms);

/* The agent is unavailable (rule V7). */
void glbp_forward_group_lose_agent(struct glbp_forward_group *group, const char *why);

/* Handles a packet if it is about one of the group's addresses. */
void glbp_forward_group_hear(struct glbp_forward_group *group, const struct glbp_packet *packet,
                             uint64_t now_ms);

/* Takes, announces and releases addresses. Returns when the next step is due. */
uint64_t glbp_forward_group_step(struct glbp_forward_group *group, bool caught_up, uint64_t now_ms);

/* Announces the held addresses before exiting, so that a restart has the full 3 s of rule V6. */
void glbp_forward_group_stop(const struct glbp_forward_group *group);

/* The request that reports to the agent. host_error: a further warning, or "". */
json_t *glbp_forward_group_report(struct glbp_forward_group *group, const char *host_error,
                                  uint64_t now_ms);

#endif
