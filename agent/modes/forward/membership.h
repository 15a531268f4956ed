/* Combines a group's tables with the pings into the plan (rules V7, V9, V12, V16, V18), and decides
 * when the clients of a lost or removed host are tickled (rules V13, V17). Pure. */
#ifndef GLBP_FORWARD_MEMBERSHIP_H
#define GLBP_FORWARD_MEMBERSHIP_H

#include "agent/modes/forward/ownership.h"
#include "agent/modes/forward/ping_history.h"

struct glbp_forward_peer {
    struct glbp_ping_history pings;
    bool closing;           /* as last reported by a live agent */
    enum glbp_grace grace;  /* likewise */
    unsigned restart_ticks; /* for how long that report still applies while its agent restarts */
    unsigned pause_ticks;   /* for how long it may stay in the ring after a short silence */
    unsigned grace_ticks;   /* how much of its grace period is used up */
    bool grace_over;        /* stays set even if a new configuration lengthens the period */
    enum glbp_grace longest_grace; /* asked for since its gateway went down (rule V16) */
    bool is_outage_shared;         /* no gateway had weight at some time since then */
    bool in_ring;                  /* at the last tick */
    uint64_t lost_ticks; /* for how long its clients have been waiting in vain (rule V13) */
};

/* Rule V17: a former predecessor in the ring, which the roster no longer lists. */
struct glbp_departure {
    bool unlisted;
    struct glbp_addr addr;
    uint64_t quiet_ticks; /* since it was unlisted, or since its forwarder's last ping */
};

/* Zeroed at first. */
struct glbp_membership {
    struct glbp_roster roster; /* the last one that was current and listed this host */
    struct glbp_forward_peer peers[GLBP_ROSTER_MAX]; /* in the order of roster.hosts */
    bool fresh;                                      /* the agent still confirms that roster */
    unsigned rejoin_ticks; /* left for lost hosts to reappear after a partition */
    struct glbp_departure departure;
};

/* Adopts the roster if it is current and lists this host, and sets `fresh` accordingly. The roster
 * must hold only the gateways that take part; it is NULL without an agent. */
void glbp_membership_update(struct glbp_membership *membership, const struct glbp_roster *roster);

/* Records a ping or a reply. Ignores senders that are not in the roster. */
void glbp_membership_hear(struct glbp_membership *membership, const struct glbp_addr *from,
                          bool is_reply);

/* Ends a tick. Returns true if a round of tickles is due. */
bool glbp_membership_tick(struct glbp_membership *membership, const struct glbp_plan *plan);

/* Brings the plan up to date. Call it after each update and each tick. */
void glbp_membership_plan(struct glbp_membership *membership,
                          const struct glbp_addresses *addresses, struct glbp_plan *plan);

#endif
