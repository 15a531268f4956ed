/* What the forwarder changes on its host besides nftables (rule V1), and how to undo it.
 *
 * The undo file records the interface's original settings, and its lock admits one forwarder per
 * network namespace. It is in $RUNTIME_DIRECTORY or /run/glbpd-forward, so that it lasts as long as
 * the settings do. Functions that return bool log their errors. */
#ifndef GLBP_FORWARD_HOST_H
#define GLBP_FORWARD_HOST_H

#include <limits.h>

#include "agent/modes/forward/link.h"

struct glbp_host {
    int undo_fd;
    char undo_path[PATH_MAX];
    struct glbp_interface link;
    size_t addresses_n;
    struct glbp_addr addresses[GLBP_GROUPS_MAX * GLBP_ADDRESSES_MAX]; /* of all groups */
};

/* Opens and locks the undo file. */
bool glbp_host_lock(struct glbp_host *host);
void glbp_host_unlock(struct glbp_host *host);

/* Whether an earlier forwarder used another interface. */
bool glbp_host_has_moved(const struct glbp_host *host);

/* Removes what an earlier forwarder left and this one does not need, and writes the undo file. */
bool glbp_host_prepare(const struct glbp_host *host);

/* Prepares the host for the agent's current address. Returns false, without logging, if that
 * address is not on the forwarder's interface. */
bool glbp_host_readdress(struct glbp_host *host, const struct glbp_addr *own);

/* Makes the host accept the addresses. Idempotent, and repeated every 5 s, so a change of
 * all.arp_ignore is followed that late. Returns 0 or a negative errno. */
int glbp_host_apply(const struct glbp_host *host);

/* Removes all routes, restores the interface and deletes the undo file. Needs only the lock. */
bool glbp_host_restore(const struct glbp_host *host);

#endif
