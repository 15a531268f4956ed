/* The sockets of the path test (rule V15), for one virtual address. Segments are captured at the
 * interface, so the test sees them before the host's firewall and after its queue. */
#ifndef GLBP_FORWARD_PATH_SOCKET_H
#define GLBP_FORWARD_PATH_SOCKET_H

#include "agent/modes/forward/link.h"
#include "agent/modes/forward/path_tester.h"

/* Zeroed at first. */
struct glbp_path_socket {
    const struct glbp_interface *link; /* NULL while closed */
    struct glbp_addr own;              /* the address that responses are captured for */
    int raw_fd, capture_fd;
    bool watching; /* outgoing segments are captured too */
};

/* Opens the sockets, unless they are open for the link's current address. Returns 0 or a negative
 * errno. */
int glbp_path_socket_open(struct glbp_path_socket *path, const struct glbp_interface *link,
                          const struct glbp_addr *service);
void glbp_path_socket_close(struct glbp_path_socket *path);

/* ctx is an open struct glbp_path_socket. */
glbp_path_send_fn glbp_path_socket_send;

/* Passes a bounded number of captured segments to the test. */
void glbp_path_socket_receive(struct glbp_path_socket *path, struct glbp_path_tester *test);

#endif
