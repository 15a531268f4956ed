/* Checks that run before the forwarder changes anything. Each logs what is wrong and how to fix it.
 */
#ifndef GLBP_FORWARD_PREFLIGHT_H
#define GLBP_FORWARD_PREFLIGHT_H

#include <linux/capability.h>

#include "agent/modes/forward/host.h"

/* Whether the process has a capability, such as CAP_NET_ADMIN. Logs nothing. */
bool glbp_preflight_has_capability(unsigned capability);

bool glbp_preflight_privileges(void);

/* Opens host->link, and checks that every address is on that link and free for the group's use.
 * Claims of other forwarders go to on_claim (rule V14). Close the link in any case. */
bool glbp_preflight_network(struct glbp_host *host, const struct glbp_addr *own,
                            glbp_link_packet_fn *on_claim, void *ctx);

/* Call it after nftables refused the rules. In a user namespace, it logs what is missing there. */
void glbp_preflight_explain_container(void);

#endif
