/* Reads rtnetlink notifications, and reduces each burst to one callback. */
#include "agent/net/watch.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdcountof.h>
#include <sys/socket.h>
#include <unistd.h>

/* The most reads per pass of the loop. The rest wait for the next pass. */
#define READS_MAX 16

/* True if the watched interface was deleted, went down or lost an address. */
static bool reports_loss(const struct glbp_watch *watch, const struct nlmsghdr *msg)
{
    const void *body = (const char *)msg + NLMSG_HDRLEN; /* NLMSG_DATA() drops the const */
    const struct ifinfomsg *link = body;
    const struct ifaddrmsg *addr = body;
    const unsigned up = IFF_UP | IFF_RUNNING;
    switch (msg->nlmsg_type) {
    case RTM_DELLINK:
        return (unsigned)link->ifi_index == watch->index;
    case RTM_NEWLINK:
        return (unsigned)link->ifi_index == watch->index && (link->ifi_flags & up) != up;
    case RTM_DELADDR:
        return addr->ifa_index == watch->index;
    default:
        return false;
    }
}

static bool scan(const struct glbp_watch *watch, const struct nlmsghdr *msg, size_t len)
{
    bool lost = false;
    /* NLMSG_OK and NLMSG_NEXT spelled out: the macros mix signed and unsigned lengths. */
    while (len >= sizeof(*msg) && msg->nlmsg_len >= sizeof(*msg) && msg->nlmsg_len <= len) {
        size_t step = NLMSG_ALIGN(msg->nlmsg_len);
        if (msg->nlmsg_len >= NLMSG_LENGTH(sizeof(struct ifaddrmsg)))
            lost = reports_loss(watch, msg) || lost;
        if (step >= len)
            break;
        len -= step;
        msg = (const struct nlmsghdr *)(const void *)((const char *)msg + step);
    }
    return lost;
}

static void on_readable(uv_poll_t *poll, int status, int)
{
    struct glbp_watch *watch = poll->data;
    alignas(struct nlmsghdr) char buf[16384];
    bool lost = false;
    for (int i = 0; i < READS_MAX; i++) {
        ssize_t n = recv(watch->fd, buf, sizeof(buf), MSG_DONTWAIT);
        if (n < 0 && errno == ENOBUFS)
            lost = true;
        else if (n <= 0)
            break;
        else
            lost = scan(watch, (const struct nlmsghdr *)(const void *)buf, (size_t)n) || lost;
    }
    /* After an overflow libuv has stopped watching. */
    if (status < 0)
        (void)uv_poll_start(poll, UV_READABLE, on_readable);
    /* One callback for all messages: starting a container, for example, causes a burst. */
    watch->on_change(watch->ctx, lost || status < 0);
}

/* A routing daemon may change thousands of routes a second. Only default routes wake the loop; the
 * periodic check finds the rest. Without the filter, the watch is only noisier. */
static void ignore_specific_routes(int fd)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, offsetof(struct nlmsghdr, nlmsg_type)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_NEWROUTE), 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, htons(RTM_DELROUTE), 0, 2),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, NLMSG_LENGTH(offsetof(struct rtmsg, rtm_dst_len))),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX), /* accept */
        BPF_STMT(BPF_RET | BPF_K, 0),          /* drop */
    };
    const struct sock_fprog program = {.len = countof(code), .filter = code};
    (void)setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

int glbp_watch_init(struct glbp_watch *watch, uv_loop_t *loop, glbp_watch_cb on_change, void *ctx)
{
    const struct sockaddr_nl addr = {
        .nl_family = AF_NETLINK,
        .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR | RTMGRP_IPV4_ROUTE |
                     RTMGRP_IPV6_ROUTE,
    };

    watch->on_change = on_change;
    watch->ctx = ctx;
    watch->index = 0;
    watch->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (watch->fd < 0)
        return uv_translate_sys_error(errno);

    ignore_specific_routes(watch->fd);
    int result = bind(watch->fd, (const struct sockaddr *)&addr, sizeof(addr));
    if (result != 0)
        result = uv_translate_sys_error(errno);
    if (result == 0)
        result = uv_poll_init(loop, &watch->poll, watch->fd);
    if (result != 0) {
        close(watch->fd);
        return result;
    }

    watch->poll.data = watch;
    return uv_poll_start(&watch->poll, UV_READABLE, on_readable);
}

void glbp_watch_close(struct glbp_watch *watch, uv_close_cb on_closed)
{
    uv_close((uv_handle_t *)&watch->poll, on_closed);
    close(watch->fd);
}
