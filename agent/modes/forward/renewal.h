/* Rule V10: keeps the kernel's rules and routes in line with the groups' plans. */
#ifndef GLBP_FORWARD_RENEWAL_H
#define GLBP_FORWARD_RENEWAL_H

#include "agent/modes/forward/group.h"
#include "agent/modes/forward/host.h"

struct glbp_renewal {
    struct glbp_host *host;
    struct glbp_forward_group *groups;
    size_t groups_n;
    int firewall_fd; /* from glbp_firewall_watch(), or -1 */

    unsigned features;          /* of enum glbp_ruleset_feature, those that work on this host */
    bool flushed;               /* rules were deleted since they were written */
    struct glbp_interface link; /* as the rules describe it */
    uint64_t renewed_ms;        /* wall clock, which the rules expire by */
    uint64_t rewrite_due_ms;    /* monotonic; until then, unchanged rules only get a new expiry */
    struct glbp_ring installed[GLBP_GROUPS_MAX]; /* by group, as of the last success of nft */
    char error[GLBP_HOLDERS_WARNING_SIZE];       /* of the last renewal, or "" */
    struct glbp_log_limit error_log;
};

/* Finds out which rules the kernel accepts, without changing anything. Logs what is missing, and
 * returns false if the forwarder cannot work without it, or if that cannot be found out. */
bool glbp_renewal_check(struct glbp_renewal *renewal);

/* True if the rules are missing or have the wrong ring. No announcement may precede that repair. */
bool glbp_renewal_is_urgent(struct glbp_renewal *renewal);

/* True if the steering changed, or it is time for the periodic renewal. */
bool glbp_renewal_is_due(const struct glbp_renewal *renewal);

/* Rewrites the rules and routes. Blocks while nft runs. Logs a failure, and returns false. */
bool glbp_renewal_run(struct glbp_renewal *renewal);

#endif
