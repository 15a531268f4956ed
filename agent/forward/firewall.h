/* Notices when a firewall reload deletes the forwarder's nftables tables (rule V10). Connections
 * can be reset until the tables are back, so the next periodic renewal would be too late. */
#ifndef GLBP_FORWARD_FIREWALL_H
#define GLBP_FORWARD_FIREWALL_H

#include <stdbool.h>

/* A descriptor that becomes readable when the ruleset changes, or -1 with errno set. */
int glbp_firewall_watch(void);

/* Consumes the notifications. True if a table of the forwarder was deleted. if_lost: whether
 * lost notifications count as a deletion. */
bool glbp_firewall_was_flushed(int fd, bool if_lost);

#endif
