/* The warning that a host has no listener on a port of a virtual address (rule V15). The forwarder
 * writes it, and doctor recognises it, so that it does not blame that host's firewall. */
#ifndef GLBP_FORWARD_REFUSAL_H
#define GLBP_FORWARD_REFUSAL_H

#include "agent/modes/forward/holders.h"

/* Writes the warning that `node` refuses connections to `port` of `service`. Returns `ret`. */
const char *glbp_refusal_warning(const char *node, const struct glbp_addr *service, uint16_t port,
                                 char ret[GLBP_HOLDERS_WARNING_SIZE]);

/* True if `text` is that warning about this node and port, at any address. */
bool glbp_refusal_matches(const char *text, const char *node, uint16_t port);

#endif
