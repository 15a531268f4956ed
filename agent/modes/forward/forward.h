/* glbpctl forward: keeps a group's virtual addresses on healthy hosts (docs/modes/forwarders.md).
 */
#ifndef GLBP_FORWARD_H
#define GLBP_FORWARD_H

enum glbp_forward_exit {
    GLBP_FORWARD_DONE = 0,
    GLBP_FORWARD_FAILED = 1,
    GLBP_FORWARD_BAD_CONFIG = 2, /* restarting would not help */
};

/* Runs until SIGTERM, SIGINT or SIGHUP. Routes and rules stay in place afterwards.
 *   path     of the config file
 *   control  path of the control socket, or NULL for that in the file */
enum glbp_forward_exit glbp_forward_run(const char *path, const char *control);

/* Undoes all changes to the host. Needs no config file. Returns when the agent has taken the host
 * out of the ring, or after a warning that it has not.
 *   control  path of the control socket */
enum glbp_forward_exit glbp_forward_cleanup(const char *control);

#endif
