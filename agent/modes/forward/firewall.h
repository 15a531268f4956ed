/* Notices when a firewall reload deletes the forwarder's nftables tables (rule V10). Connections
 * can be reset until the tables are back, so the next periodic renewal would be too late. */
#ifndef GLBP_FORWARD_FIREWALL_H
#define GLBP_FORWARD_FIREWALL_H

#include <stdio.h>

/* A descriptor that becomes readable when the ruleset changes, or -1 with errno set. */
int glbp_firewall_watch(void);

/* Consumes the notifications. True if the forwarder's rules may have been deleted.
 * after_write: the forwarder has just replaced rules itself, which can also overflow the socket, so
 * only a deleted table counts. */
bool glbp_firewall_was_flushed(int fd, bool after_write);

/* The number of the first line of an nftables script that flushes the whole ruleset, or a family in
 * which the forwarder has tables. 0 if there is none. Included files are not read. */
unsigned glbp_firewall_find_flush(FILE *script);

#endif
