/* Finds the chains that an earlier forwarder wrote for a group ID that is no longer in use (rule
 * V10). They would act on the same packets as the current ones: one chain raises the TTL at the end
 * of a lap, and the other starts a new lap. */
#ifndef GLBP_FORWARD_LEFTOVERS_H
#define GLBP_FORWARD_LEFTOVERS_H

#include "agent/modes/forward/ruleset.h"

/* The nft commands that delete the hooked chains of all but these n groups; the caller frees them.
 * No packet reaches their other chains and their sets afterwards. NULL if there is none, or if the
 * kernel's list cannot be read. */
char *glbp_leftovers_script(const struct glbp_relay *relays, size_t n);

#endif
