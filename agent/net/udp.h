/* One non-blocking UDP socket on the loop. It uses system calls under uv_poll instead of uv_udp, so
 * that it can also be read on demand before a deadline, in batches with recvmmsg(), and be bound as
 * multicast requires. */
#ifndef GLBP_NET_UDP_H
#define GLBP_NET_UDP_H

#include <uv.h>

#include "agent/net/ration.h"
#include "proto/types.h"

/* Datagrams per read. An agent has at most three sockets, which stays within GLBP_NET_READ_MAX. */
#define GLBP_UDP_BATCH 16

struct glbp_udp;

struct glbp_udp_callbacks {
    void *ctx;
    /* `len` is at least 1, and all pointers are borrowed. `to` is the destination address without a
     * port, or all zeros if the kernel does not report it. May close the socket. */
    void (*on_datagram)(void *ctx, const uint8_t *bytes, size_t len, const struct glbp_addr *from,
                        const struct glbp_addr *to);
    /* The socket has failed and will receive nothing more. The owner must close it. */
    void (*on_broken)(void *ctx);
};

/* Opens a unicast socket, bound exclusively to `local`. `callbacks` must outlive it. Close *ret
 * with glbp_udp_close(). Returns 0 or UV_E*. */
int glbp_udp_open(uv_loop_t *loop, const struct glbp_addr *local,
                  const struct glbp_udp_callbacks *callbacks, struct glbp_udp **ret);

/* Allows or forbids binding another socket to this port, which the agent's multicast socket needs.
 * Returns 0 or UV_E*. */
int glbp_udp_share_port(struct glbp_udp *udp, bool share);

/* Opens a socket that joins `group` (address and port) on interface `index`, and sends from
 * `source`. Several sockets of one host may share the group; each receives all its datagrams,
 * including its own. Returns 0 or UV_E*. */
int glbp_udp_open_multicast(uv_loop_t *loop, const struct glbp_addr *group, unsigned index,
                            const struct glbp_addr *source, unsigned ttl,
                            const struct glbp_udp_callbacks *callbacks, struct glbp_udp **ret);

/* Passes up to GLBP_UDP_BATCH pending datagrams to on_datagram. Returns true if none are left. */
bool glbp_udp_read(struct glbp_udp *udp);

/* Sends without blocking. `source` is an IPv6 address of this host, or NULL. Returns 0 or UV_E*. */
int glbp_udp_send(struct glbp_udp *udp, const struct glbp_addr *source, const struct glbp_addr *to,
                  const uint8_t *bytes, size_t len);

/* The size of the send buffer, and how much of it holds datagrams that have not left. Accepts
 * NULL. */
struct glbp_send_buffer glbp_udp_send_buffer(const struct glbp_udp *udp);

/* Closes the socket at once. The memory is freed once the loop has closed the handle. Accepts
 * NULL. */
void glbp_udp_close(struct glbp_udp *udp);

#endif
