/* Rules V3 to V7 and V9 of agent/modes/forward/rules.md: which addresses this host owns and
 * holds, and where it is in the ring. Pure: time is an input, and packets to send are outputs. */
#ifndef GLBP_FORWARD_OWNERSHIP_H
#define GLBP_FORWARD_OWNERSHIP_H

#include "agent/modes/forward/holders.h"
#include "agent/modes/forward/steering.h"

#define GLBP_ANNOUNCE_MS 1000
#define GLBP_SILENCE_MS  3000
#define GLBP_STAGGER_MS  200

struct glbp_ring {
    size_t size;
    size_t position;       /* of this host, from 0 */
    struct glbp_addr next; /* agent address of the next host */
};

/* The decisions derived from the rosters so far: the ring, the steering, and the addresses that
 * this host owns. Zeroed at first. */
struct glbp_plan {
    bool current;       /* reliable enough to write the rules from (rule V10) */
    bool quorate;       /* reliable enough to own addresses (rule V7) */
    bool willing;       /* this gateway has weight, or none has */
    size_t lost_n;      /* other hosts that are outside the ring and have no live agent */
    bool maybe_cut_off; /* at least half of the hosts are lost, so the fault may be this host's */
    struct glbp_ring ring;
    struct glbp_steering steering;
    enum glbp_hold_reason owned[GLBP_ADDRESSES_MAX]; /* GLBP_HOLD_NONE: not by this host */
    bool was_down[GLBP_MEMBERS_MAX + 1];             /* by slot: down, or suspect since then */
    bool in_ring[GLBP_MEMBERS_MAX + 1];              /* by slot */
};

/* Recomputes the plan. The roster must hold only the gateways that take part; it is NULL without an
 * agent. */
void glbp_plan_update(struct glbp_plan *plan, const struct glbp_addresses *addresses,
                      const struct glbp_roster *roster);

bool glbp_plan_in_ring(const struct glbp_plan *plan, const struct glbp_roster_host *host);
bool glbp_plan_is_lost(const struct glbp_plan *plan, const struct glbp_roster_host *host);

/* This host's hold on one address. */
struct glbp_hold {
    enum glbp_hold_reason reason; /* GLBP_HOLD_NONE: not held */
    bool queued;                  /* its first packet has a turn in the ARP budget */
    bool probed;                  /* since the last announcement */
    unsigned announcements;       /* of the initial burst */
    uint64_t heard_ms;            /* start of the current silence */
    uint64_t due_ms;              /* of the next packet, while held */
    uint64_t defend_ms;           /* a rival gets no immediate response before this */
};

enum glbp_hold_action { GLBP_HOLD_WAIT, GLBP_HOLD_PROBE, GLBP_HOLD_ANNOUNCE };

/* Releases the address, and restarts the timer for how long nobody has announced it. */
void glbp_hold_reset(struct glbp_hold *hold, uint64_t now_ms);

enum glbp_rival {
    GLBP_RIVAL_ORDINARY,
    /* It took the address after silence, and ranks below this host. Without this tie-breaker, two
     * hosts that take an address together would both release it. */
    GLBP_RIVAL_OUTRANKED,
    GLBP_RIVAL_LOST, /* see glbp_plan_is_lost() */
};

/* Handles another host's claim of address `index`: decides whether to yield or to defend it. */
void glbp_hold_hear(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                    enum glbp_rival rival, uint64_t now_ms);

/* Applies the plan to address `index`. caught_up: no received packet is waiting to be read. */
enum glbp_hold_action glbp_hold_step(struct glbp_hold *hold, const struct glbp_plan *plan,
                                     size_t index, bool caught_up, uint64_t now_ms);

/* The ARP budget of the whole host (rule V4). Zeroed at first. */
struct glbp_arp_budget {
    uint64_t free_ms;       /* the earliest time that no periodic announcement has reserved */
    uint64_t first_free_ms; /* likewise, for the first packets of glbp_hold_queue() */
    uint64_t repeats_until_ms;
    unsigned repeats; /* packets granted to bursts until then */
};

/* Call it before each step for an IPv4 address that no host has announced since startup. Taking it
 * is no takeover, so its first packet waits for a turn in the budget, and is not repeated early. */
void glbp_hold_queue(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                     struct glbp_arp_budget *budget, uint64_t now_ms);

/* Call it after announcing an IPv4 address. Postpones the next announcement to fit the budget. */
void glbp_hold_pace(struct glbp_hold *hold, const struct glbp_plan *plan, size_t index,
                    struct glbp_arp_budget *budget, uint64_t now_ms);

/* When the next step is due if nothing else happens, or GLBP_NEVER_MS. */
uint64_t glbp_hold_deadline_ms(const struct glbp_hold *hold, const struct glbp_plan *plan);

#endif
