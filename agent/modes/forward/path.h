/* Rule V15 for one group: runs the path test for each IP version, and turns its results into
 * changes of the rules, warnings and log lines. */
#ifndef GLBP_FORWARD_PATH_H
#define GLBP_FORWARD_PATH_H

#include "agent/base/log.h"
#include "agent/modes/forward/path_socket.h"
#include "agent/modes/forward/ruleset.h"

#define GLBP_PATH_FAMILIES 2

struct glbp_forward_group;

struct glbp_path_warnings {
    size_t n;
    char items[GLBP_HOLDERS_WARNINGS][GLBP_HOLDERS_WARNING_SIZE];
};

/* Zeroed at first. */
struct glbp_path {
    struct glbp_path_socket sockets[GLBP_PATH_FAMILIES]; /* IPv4, IPv6 */
    struct glbp_path_tester tests[GLBP_PATH_FAMILIES];
    bool blocked; /* this host's firewall drops relayed segments for some address and port */
    struct glbp_detours detours; /* what the rules should be */
    struct glbp_path_warnings warnings;
    struct glbp_log_limit error_log;
};

/* Call it at least once per tick of the pings. */
void glbp_path_run(struct glbp_forward_group *group, uint64_t now_ms);
void glbp_path_fini(struct glbp_path *path);

/* Sends one segment per address and port into this host's firewall, and sets path.blocked. */
void glbp_path_check_firewall(struct glbp_forward_group *group);

/* The state of this host's path, or what another host reported about its own. A fault in either IP
 * version counts. */
enum glbp_path_state glbp_path_state(const struct glbp_path *path);
enum glbp_path_state glbp_path_state_of(const struct glbp_path *path, const char *node);

#endif
