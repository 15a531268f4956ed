/* Opens, reads and writes unicast and multicast UDP sockets. */
#include "agent/net/udp.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/addr.h"

/* The receive buffer to request, which holds the backlog of a stall. The kernel may grant less. */
#define RECEIVE_BYTES (1024 * 1024)

/* The send buffer to request. This is the usual default size, and also the usual limit for a
 * request. The kernel doubles it, so rationing begins where a default buffer would be full. */
#define SEND_BYTES 212992

/* Linux 4.20; absent from glibc's headers. */
#ifndef IPV6_MULTICAST_ALL
#define IPV6_MULTICAST_ALL 29
#endif

#define CONTROL_SIZE CMSG_SPACE(sizeof(struct in6_pktinfo))

struct glbp_udp {
    uv_poll_t poll;
    int fd; /* -1: closed */
    size_t send_size;
    bool reading;
    const struct glbp_udp_callbacks *callbacks;
    struct mmsghdr msgs[GLBP_UDP_BATCH];
    struct iovec iovs[GLBP_UDP_BATCH];
    struct sockaddr_storage from[GLBP_UDP_BATCH];
    alignas(struct cmsghdr) char control[GLBP_UDP_BATCH][CONTROL_SIZE];
    uint8_t bytes[GLBP_UDP_BATCH][GLBP_DATAGRAM_MAX + 1];
};

static int set_int(int fd, int level, int option, int value)
{
    if (setsockopt(fd, level, option, &value, sizeof(value)) != 0)
        return uv_translate_sys_error(errno);
    return 0;
}

/* The size of the send buffer, or 0 if it is unknown. */
static size_t send_size_of(int fd)
{
    int size = 0;
    socklen_t len = sizeof(size);
    return getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, &len) == 0 && size > 0 ? (size_t)size : 0;
}

/* Receive only the groups that this socket joined, and only on the interface where it did. */
static int hear_own_groups_only(int fd, bool v4)
{
    return v4 ? set_int(fd, IPPROTO_IP, IP_MULTICAST_ALL, 0)
              : set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0);
}

/* Returns the descriptor or UV_E*. */
static int make_socket(bool v4)
{
    int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return uv_translate_sys_error(errno);
    int result = v4 ? 0 : set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    if (result != 0) {
        close(fd);
        return result;
    }
    (void)set_int(fd, SOL_SOCKET, SO_RCVBUF, RECEIVE_BYTES);
    if (send_size_of(fd) / 2 < SEND_BYTES) /* a host's larger default stays */
        (void)set_int(fd, SOL_SOCKET, SO_SNDBUF, SEND_BYTES);
    (void)set_int(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_PKTINFO : IPV6_RECVPKTINFO, 1);
    return fd;
}

static int bind_to(int fd, const struct glbp_addr *addr)
{
    struct sockaddr_storage sa;
    socklen_t len = glbp_addr_to_sockaddr(addr, &sa);
    return bind(fd, (struct sockaddr *)&sa, len) == 0 ? 0 : uv_translate_sys_error(errno);
}

static int join_v4(int fd, const struct glbp_addr *group, unsigned index,
                   const struct glbp_addr *source, unsigned ttl)
{
    struct ip_mreqn mreq = {.imr_ifindex = (int)index};
    memcpy(&mreq.imr_multiaddr, group->ip + 12, 4);
    if (setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &mreq, sizeof(mreq)) != 0)
        return uv_translate_sys_error(errno);
    /* With an index set, the address selects the source of sent datagrams instead of the
     * interface. */
    memcpy(&mreq.imr_address, source->ip + 12, 4);
    if (setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &mreq, sizeof(mreq)) != 0)
        return uv_translate_sys_error(errno);
    int result = set_int(fd, IPPROTO_IP, IP_MULTICAST_TTL, (int)ttl);
    return result != 0 ? result : set_int(fd, IPPROTO_IP, IP_MULTICAST_LOOP, 1);
}

static int join_v6(int fd, const struct glbp_addr *group, unsigned index, unsigned ttl)
{
    struct ipv6_mreq mreq = {.ipv6mr_interface = index};
    memcpy(&mreq.ipv6mr_multiaddr, group->ip, 16);
    if (setsockopt(fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &mreq, sizeof(mreq)) != 0)
        return uv_translate_sys_error(errno);
    int result = set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, (int)index);
    if (result == 0)
        result = set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, (int)ttl);
    return result != 0 ? result : set_int(fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1);
}

static void on_poll(uv_poll_t *poll, int status, int)
{
    struct glbp_udp *udp = poll->data;
    if (status < 0)
        udp->callbacks->on_broken(udp->callbacks->ctx);
    else
        glbp_udp_read(udp);
}

/* Starts polling `fd`. Takes ownership of it, even on failure. */
static int watch(uv_loop_t *loop, int fd, const struct glbp_udp_callbacks *callbacks,
                 struct glbp_udp **ret)
{
    struct glbp_udp *udp = calloc(1, sizeof(*udp));
    int result = UV_ENOMEM;
    if (udp == NULL)
        goto err;
    result = uv_poll_init(loop, &udp->poll, fd);
    if (result != 0)
        goto err;
    udp->poll.data = udp;
    udp->fd = fd;
    udp->send_size = send_size_of(fd);
    udp->callbacks = callbacks;
    for (size_t i = 0; i < GLBP_UDP_BATCH; i++) {
        udp->iovs[i].iov_base = udp->bytes[i];
        udp->iovs[i].iov_len = sizeof(udp->bytes[i]);
        udp->msgs[i].msg_hdr.msg_iov = &udp->iovs[i];
        udp->msgs[i].msg_hdr.msg_iovlen = 1;
        udp->msgs[i].msg_hdr.msg_name = &udp->from[i];
        udp->msgs[i].msg_hdr.msg_control = udp->control[i];
    }
    result = uv_poll_start(&udp->poll, UV_READABLE, on_poll);
    if (result != 0) {
        glbp_udp_close(udp);
        return result;
    }
    *ret = udp;
    return 0;

err:
    close(fd);
    free(udp);
    return result;
}

int glbp_udp_open(uv_loop_t *loop, const struct glbp_addr *local,
                  const struct glbp_udp_callbacks *callbacks, struct glbp_udp **ret)
{
    int fd = make_socket(glbp_addr_is_v4(local));
    if (fd < 0)
        return fd;
    /* Some sandboxes lack this option, and an agent without multicast can do without it. */
    (void)hear_own_groups_only(fd, glbp_addr_is_v4(local));
    int result = bind_to(fd, local);
    if (result != 0) {
        close(fd);
        return result;
    }
    return watch(loop, fd, callbacks, ret);
}

int glbp_udp_open_multicast(uv_loop_t *loop, const struct glbp_addr *group, unsigned index,
                            const struct glbp_addr *source, unsigned ttl,
                            const struct glbp_udp_callbacks *callbacks, struct glbp_udp **ret)
{
    struct glbp_addr local = *group;
    bool v4 = glbp_addr_is_v4(group);
    int fd = make_socket(v4);
    if (fd < 0)
        return fd;
    /* Bind to the group's address, so that this socket receives no unicasts. */
    local.scope = glbp_addr_needs_scope(group) ? index : 0;
    int result = set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
    if (result == 0)
        result = hear_own_groups_only(fd, v4);
    if (result == 0)
        result = bind_to(fd, &local);
    if (result == 0)
        result = v4 ? join_v4(fd, group, index, source, ttl) : join_v6(fd, group, index, ttl);
    if (result != 0) {
        close(fd);
        return result;
    }
    return watch(loop, fd, callbacks, ret);
}

/* The packet information is the only control message that the socket requests. */
static struct glbp_addr destination_of(const struct msghdr *message)
{
    struct glbp_addr to = {.port = 0};
    const struct cmsghdr *header = CMSG_FIRSTHDR(message);
    if (header == NULL)
        return to;
    if (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_PKTINFO) {
        to.ip[10] = to.ip[11] = 0xff;
        memcpy(to.ip + 12, CMSG_DATA(header) + offsetof(struct in_pktinfo, ipi_addr), 4);
    } else if (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_PKTINFO) {
        memcpy(to.ip, CMSG_DATA(header) + offsetof(struct in6_pktinfo, ipi6_addr), sizeof(to.ip));
    }
    return to;
}

static void deliver(struct glbp_udp *udp, const struct mmsghdr *msg)
{
    const struct glbp_udp_callbacks *callbacks = udp->callbacks;
    const struct sockaddr *sa = msg->msg_hdr.msg_name;
    struct glbp_addr from;
    /* Ignore empty datagrams, and those without a source address. */
    if (msg->msg_len == 0 || !glbp_addr_from_sockaddr(sa, &from))
        return;
    const struct glbp_addr to = destination_of(&msg->msg_hdr);
    callbacks->on_datagram(callbacks->ctx, msg->msg_hdr.msg_iov->iov_base, msg->msg_len, &from,
                           &to);
}

bool glbp_udp_read(struct glbp_udp *udp)
{
    if (udp->fd < 0)
        return true;
    if (udp->reading)
        return false; /* called from on_datagram(), while the buffers are in use */
    for (size_t i = 0; i < GLBP_UDP_BATCH; i++) {
        udp->from[i].ss_family = AF_UNSPEC;
        udp->msgs[i].msg_hdr.msg_namelen = sizeof(udp->from[i]);
        udp->msgs[i].msg_hdr.msg_controllen = CONTROL_SIZE;
    }
    /* This call also clears a pending error, such as one from ICMP. Any error counts as no data. */
    int n = recvmmsg(udp->fd, udp->msgs, GLBP_UDP_BATCH, MSG_DONTWAIT, NULL);
    /* A callback may close the socket, which ends the batch. The loop frees *udp only later. */
    udp->reading = true;
    for (int i = 0; i < n && udp->fd >= 0; i++)
        deliver(udp, &udp->msgs[i]);
    udp->reading = false;
    return n < GLBP_UDP_BATCH;
}

int glbp_udp_send(struct glbp_udp *udp, const struct glbp_addr *source, const struct glbp_addr *to,
                  const uint8_t *bytes, size_t len)
{
    struct sockaddr_storage sa;
    struct iovec payload = {.iov_base = (void *)(uintptr_t)bytes, .iov_len = len};
    struct msghdr message = {.msg_name = &sa,
                             .msg_namelen = glbp_addr_to_sockaddr(to, &sa),
                             .msg_iov = &payload,
                             .msg_iovlen = 1};

    union {
        struct cmsghdr header;
        char bytes[CONTROL_SIZE];
    } control = {.bytes = {}};
    if (source != NULL) {
        struct in6_pktinfo info = {.ipi6_ifindex = 0};
        memcpy(&info.ipi6_addr, source->ip, sizeof(source->ip));
        control.header.cmsg_len = CMSG_LEN(sizeof(info));
        control.header.cmsg_level = IPPROTO_IPV6;
        control.header.cmsg_type = IPV6_PKTINFO;
        memcpy(CMSG_DATA(&control.header), &info, sizeof(info));
        message.msg_control = &control;
        message.msg_controllen = sizeof(control);
    }

    if (sendmsg(udp->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
        return uv_translate_sys_error(errno);
    return 0;
}

struct glbp_send_buffer glbp_udp_send_buffer(const struct glbp_udp *udp)
{
    int used = 0;
    if (udp == NULL || udp->send_size == 0 || ioctl(udp->fd, TIOCOUTQ, &used) != 0)
        return (struct glbp_send_buffer){.size = 0};
    return (struct glbp_send_buffer){.size = udp->send_size, .used = (size_t)used};
}

int glbp_udp_share_port(struct glbp_udp *udp, bool share)
{
    return set_int(udp->fd, SOL_SOCKET, SO_REUSEADDR, share ? 1 : 0);
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void glbp_udp_close(struct glbp_udp *udp)
{
    if (udp == NULL)
        return;
    uv_close((uv_handle_t *)&udp->poll, on_closed);
    close(udp->fd);
    udp->fd = -1;
}
