#include "agent/modes/forward/pinger.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <stdcountof.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/ping_history.h"
#include "agent/modes/forward/raw.h"

#define ECHO_ID   0x3222U /* with sequence number 0, it marks a forwarder's ping */
#define READS_MAX 512

/* Keeps other ICMP traffic from filling the socket, which would look like silence. Only an IPv4
 * socket receives the IP header. */
static int attach_filter(int fd, bool v4)
{
    struct sock_filter code[] = {
        BPF_STMT(v4 ? BPF_LDX | BPF_B | BPF_MSH : BPF_LDX | BPF_IMM, 0),
        BPF_STMT(BPF_LD | BPF_IND, offsetof(struct icmphdr, un)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ECHO_ID << 16, 0, 1),
        BPF_STMT(BPF_RET, UINT16_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    struct sock_fprog program = {.len = countof(code), .filter = code};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

int glbp_pinger_open(struct glbp_pinger *pinger, const struct glbp_interface *link)
{
    glbp_pinger_close(pinger);
    bool v4 = glbp_addr_is_v4(&link->own);
    struct glbp_addr own = glbp_link_scoped(link, link->own);
    struct sockaddr_storage address;
    socklen_t len = glbp_addr_to_sockaddr(&own, &address);
    pinger->link = link;
    pinger->fd = glbp_raw_open(v4, v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
    if (pinger->fd >= 0 && attach_filter(pinger->fd, v4) == 0 &&
        bind(pinger->fd, (struct sockaddr *)&address, len) == 0)
        return 0;
    int result = -errno;
    glbp_pinger_close(pinger);
    return result;
}

void glbp_pinger_close(struct glbp_pinger *pinger)
{
    if (pinger->fd >= 0)
        close(pinger->fd);
    pinger->fd = -1;
}

bool glbp_pinger_tick(struct glbp_pinger *pinger, uint64_t now_ms)
{
    if (now_ms < pinger->due_ms)
        return false;
    bool on_time = now_ms < pinger->due_ms + GLBP_TICK_MS / 2;
    pinger->due_ms = (on_time ? pinger->due_ms : now_ms) + GLBP_TICK_MS;
    pinger->pinged_n = 0;
    return true;
}

bool glbp_pinger_receive(const struct glbp_pinger *pinger, glbp_pinger_fn *on_echo, void *ctx)
{
    for (int i = 0; i < READS_MAX; i++) {
        uint8_t bytes[64] = {}; /* the longest IPv4 header, and the ICMP type */
        struct sockaddr_storage sender = {};
        socklen_t len = sizeof(sender);
        struct glbp_addr from;
        if (recvfrom(pinger->fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&sender, &len) < 0 ||
            !glbp_addr_from_sockaddr((struct sockaddr *)&sender, &from))
            return true;
        bool v4 = sender.ss_family == AF_INET;
        uint8_t type = bytes[v4 ? 4 * (bytes[0] & 0x0f) : 0];
        on_echo(ctx, &from, type == (v4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY));
    }
    return false;
}

static void ping_once(struct glbp_pinger *pinger, const struct glbp_addr *host)
{
    for (size_t i = 0; i < pinger->pinged_n; i++)
        if (glbp_addr_cmp(&pinger->pinged[i], host) == 0)
            return;
    if (pinger->pinged_n < GLBP_ROSTER_MAX)
        pinger->pinged[pinger->pinged_n++] = *host;
    /* ICMPv6 has the same layout, and the kernel replaces its checksum. */
    struct icmphdr echo = {.type = glbp_addr_is_v4(host) ? ICMP_ECHO : ICMP6_ECHO_REQUEST,
                           .checksum = htons(UINT16_MAX - (ICMP_ECHO << 8) - ECHO_ID),
                           .un.echo.id = htons(ECHO_ID)};
    struct glbp_addr to = glbp_link_scoped(pinger->link, *host);
    (void)glbp_raw_send(pinger->fd, &echo, sizeof(echo), &to); /* a failure shows as silence */
}

void glbp_pinger_send(struct glbp_pinger *pinger, const struct glbp_membership *membership)
{
    const struct glbp_roster *roster = &membership->roster;
    for (size_t i = 0; i < roster->n && pinger->fd >= 0; i++)
        if (!glbp_roster_is_self(roster, i) &&
            glbp_ping_history_is_due(&membership->peers[i].pings))
            ping_once(pinger, &roster->hosts[i].addr);
}
