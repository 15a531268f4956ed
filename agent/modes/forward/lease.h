/* Rule V10: extends the expiry of rules that are in place. It uses netlink, so that correct rules
 * stay valid while the host cannot start nft. */
#ifndef GLBP_FORWARD_LEASE_H
#define GLBP_FORWARD_LEASE_H

#include "agent/modes/forward/ruleset.h"

/* Moves the expiry of the group's rules to relay->expires_s, in one transaction. Returns 0 or a
 * negative errno; -ENOENT if the rules are missing. */
int glbp_lease_extend(const struct glbp_relay *relay);

#endif
