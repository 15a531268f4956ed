#include "agent/modes/forward/relay_probe.h"

#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stdcountof.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/raw.h"
#include "agent/modes/forward/ruleset.h"

#define ATTEMPTS   5
#define ATTEMPT_MS 250

/* Tells this probe from the others of a test, and from those of other processes. */
static uint32_t sequence_of(const struct glbp_relay_probe *probe)
{
    return (uint32_t)getpid() << 8 | probe->relays;
}

/* The segment is addressed to the service but goes to probe->first, because a raw socket routes by
 * the address given to sendto(), not by the one in the header. */
int glbp_relay_probe_send(const struct glbp_relay_probe *probe)
{
    bool v4 = glbp_addr_is_v4(&probe->service);
    struct glbp_raw_segment segment = {.from = glbp_ruleset_hop(&probe->link->own, v4),
                                       .to = probe->service,
                                       .sequence = sequence_of(probe),
                                       .flags = TH_ACK,
                                       .ttl = (uint8_t)(probe->relays + 1)};
    segment.from.port = GLBP_RULESET_PROBE_PORT;
    struct glbp_addr hop = glbp_link_scoped(probe->link, glbp_ruleset_hop(&probe->first, v4));
    uint8_t bytes[GLBP_SEGMENT_MAX];
    size_t len = glbp_raw_write_segment(&segment, bytes);
    int fd = glbp_raw_open(v4, IPPROTO_RAW);
    if (fd < 0)
        return -errno;
    int result = glbp_raw_send(fd, bytes, len, &hop);
    close(fd);
    return result;
}

/* Captures only the probe with TTL 1. It may arrive on any interface that is on the link. */
static int start_capture(int fd, const struct glbp_relay_probe *probe)
{
    bool v4 = glbp_addr_is_v4(&probe->service);
    uint32_t ttl_at = v4 ? offsetof(struct iphdr, ttl) : offsetof(struct ip6_hdr, ip6_hlim);
    uint32_t tcp_at = v4 ? sizeof(struct iphdr) : sizeof(struct ip6_hdr);
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ttl_at),
        BPF_JUMP(BPF_JMP | BPF_JEQ, 1, 0, 5),
        BPF_STMT(BPF_LD | BPF_ABS, tcp_at),
        BPF_JUMP(BPF_JMP | BPF_JEQ, GLBP_RULESET_PROBE_PORT << 16 | probe->service.port, 0, 3),
        BPF_STMT(BPF_LD | BPF_ABS, tcp_at + (uint32_t)offsetof(struct tcphdr, th_seq)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, sequence_of(probe), 0, 1),
        BPF_STMT(BPF_RET, GLBP_SEGMENT_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    struct sock_fprog program = {.len = countof(code), .filter = code};
    struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
    if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) != 0 ||
        bind(fd, (struct sockaddr *)&all, sizeof(all)) != 0)
        return -errno;
    return 0;
}

static int send_until_captured(int fd, const struct glbp_relay_probe *probe)
{
    for (int i = 0; i < ATTEMPTS; i++) {
        int result = glbp_relay_probe_send(probe);
        struct pollfd capture = {.fd = fd, .events = POLLIN};
        if (result != 0 || poll(&capture, 1, ATTEMPT_MS) > 0)
            return result;
    }
    return -ETIMEDOUT;
}

int glbp_relay_probe_run(const struct glbp_relay_probe *probe)
{
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int result = start_capture(fd, probe);
    if (result == 0)
        result = send_until_captured(fd, probe);
    close(fd);
    return result;
}
