/* Finds this host's listening sockets, and the programs that have them, in /proc. */
#ifndef GLBP_FORWARD_LISTENERS_H
#define GLBP_FORWARD_LISTENERS_H

#include <sys/types.h>

#include "agent/modes/forward/holders.h"

#define GLBP_PROGRAM_NAME_SIZE 16

enum glbp_socket_kind { GLBP_SOCKET_TCP, GLBP_SOCKET_UDP };

struct glbp_process {
    pid_t pid, parent;
    char name[GLBP_PROGRAM_NAME_SIZE];
    bool is_nginx;
};

/*
 * Returns the inode of a socket that listens on `port`, at a wildcard address or at one of the
 * virtual addresses in `site`. If `site` is NULL, any address but loopback counts. 0: none.
 */
ino_t glbp_listeners_find(enum glbp_socket_kind kind, uint16_t port,
                          const struct glbp_holders *site);

/* Finds a process that has the socket. Only root sees the sockets of other users. */
bool glbp_listeners_find_owner(ino_t inode, struct glbp_process *ret);

/* Returns false if there is no such process. */
bool glbp_listeners_read_process(pid_t pid, struct glbp_process *ret);

#endif
