#include "agent/modes/forward/path_socket.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <stdcountof.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/ruleset.h"

#define READS_MAX 512

static uint32_t last_word(const struct glbp_addr *addr)
{
    uint32_t word;
    memcpy(&word, addr->ip + sizeof(addr->ip) - sizeof(word), sizeof(word));
    return ntohl(word);
}

static uint16_t ether_type(const struct glbp_addr *addr)
{
    return glbp_addr_is_v4(addr) ? ETH_P_IP : ETH_P_IPV6;
}

/* The filter runs on every frame of the interface. It passes segments from the virtual address to
 * this host's own, and marked ones for the virtual address. The test checks the rest. */
static int attach_filter(const struct glbp_path_socket *path, const struct glbp_addr *service)
{
    bool v4 = glbp_addr_is_v4(service);
    uint32_t tcp_at = v4 ? sizeof(struct iphdr) : sizeof(struct ip6_hdr);
    uint32_t to_at = tcp_at - 4, from_at = tcp_at - (v4 ? 8 : 20); /* their last words */
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ether_type(service), 0, 11),
        BPF_STMT(BPF_LD | BPF_ABS, to_at),
        BPF_JUMP(BPF_JMP | BPF_JEQ, last_word(service), 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, last_word(&path->own), 0, 8),
        BPF_STMT(BPF_LD | BPF_ABS, from_at),
        BPF_JUMP(BPF_JMP | BPF_JEQ, last_word(service), 5, 6),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, tcp_at + (uint32_t)offsetof(struct tcphdr, th_sport)),
        BPF_JUMP(BPF_JMP | BPF_JGE, GLBP_PATH_FIRST_PORT, 0, 4),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, tcp_at + (uint32_t)offsetof(struct tcphdr, th_win)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, GLBP_PATH_WINDOW, 1, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, GLBP_PATH_TRIAL_WINDOW, 0, 1),
        BPF_STMT(BPF_RET, GLBP_SEGMENT_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    struct sock_fprog program = {.len = countof(code), .filter = code};
    return setsockopt(path->capture_fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program));
}

/* The kernel clones every outgoing packet for a socket that watches them, so that is only switched
 * on to find out where a trial gets lost. */
static int watch_outgoing(struct glbp_path_socket *path, bool watching)
{
    int ignore = !watching;
    path->watching = watching;
    return setsockopt(path->capture_fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &ignore,
                      sizeof(ignore));
}

int glbp_path_socket_open(struct glbp_path_socket *path, const struct glbp_interface *link,
                          const struct glbp_addr *service)
{
    bool v4 = glbp_addr_is_v4(service);
    struct glbp_addr own = glbp_ruleset_hop(&link->own, v4);
    if (path->link != NULL && glbp_addr_cmp(&path->own, &own) == 0)
        return 0;
    glbp_path_socket_close(path);
    *path = (struct glbp_path_socket){.link = link, .own = own};
    path->raw_fd = glbp_raw_open(v4, IPPROTO_RAW);
    path->capture_fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct sockaddr_ll interface = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = (int)link->index};
    if (path->raw_fd >= 0 && path->capture_fd >= 0 && attach_filter(path, service) == 0 &&
        watch_outgoing(path, false) == 0 &&
        bind(path->capture_fd, (struct sockaddr *)&interface, sizeof(interface)) == 0)
        return 0;
    int result = -errno;
    glbp_path_socket_close(path);
    return result;
}

void glbp_path_socket_close(struct glbp_path_socket *path)
{
    if (path->link != NULL && path->raw_fd >= 0)
        close(path->raw_fd);
    if (path->link != NULL && path->capture_fd >= 0)
        close(path->capture_fd);
    path->link = NULL;
}

/* Sends a frame to this host's own MAC address, so that it gets only as far as the switch. A switch
 * discards a frame for the port that it came from. */
static int send_to_own_port(const struct glbp_path_socket *path, const uint8_t *bytes, size_t len)
{
    struct sockaddr_ll to = {.sll_family = AF_PACKET,
                             .sll_protocol = htons(ether_type(&path->own)),
                             .sll_ifindex = (int)path->link->index,
                             .sll_halen = GLBP_MAC_LEN};
    memcpy(to.sll_addr, path->link->mac, GLBP_MAC_LEN);
    return sendto(path->capture_fd, bytes, len, 0, (struct sockaddr *)&to, sizeof(to)) < 0 ? -errno
                                                                                           : 0;
}

/* The segment goes to `hop` whatever its destination is, because a raw socket routes by the address
 * given to sendto(), not by the one in the header. */
int glbp_path_socket_send(void *ctx, const struct glbp_raw_segment *segment,
                          const struct glbp_addr *hop)
{
    const struct glbp_path_socket *path = ctx;
    uint8_t bytes[GLBP_SEGMENT_MAX];
    size_t len = glbp_raw_write_segment(segment, bytes);
    if (hop == NULL)
        return send_to_own_port(path, bytes, len);
    struct glbp_addr scoped = glbp_link_scoped(path->link, *hop);
    return glbp_raw_send(path->raw_fd, bytes, len, &scoped);
}

/* True if the capture may have dropped packets since the last call. Reading the counters clears
 * them. */
static bool has_overflowed(const struct glbp_path_socket *path)
{
    struct tpacket_stats counters = {};
    socklen_t len = sizeof(counters);
    return getsockopt(path->capture_fd, SOL_PACKET, PACKET_STATISTICS, &counters, &len) != 0 ||
           counters.tp_drops > 0;
}

void glbp_path_socket_receive(struct glbp_path_socket *path, struct glbp_path_tester *test)
{
    bool overflowed = has_overflowed(path);
    for (int i = 0; i < READS_MAX; i++) {
        if (overflowed)
            glbp_path_tester_overflow(test);
        uint8_t bytes[GLBP_SEGMENT_MAX];
        struct sockaddr_ll from = {};
        socklen_t from_len = sizeof(from);
        ssize_t len = recvfrom(path->capture_fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from,
                               &from_len);
        if (len < 0)
            break;
        bool outgoing = from.sll_pkttype == PACKET_OUTGOING;
        struct glbp_raw_segment segment;
        if ((outgoing || from.sll_pkttype == PACKET_HOST) &&
            glbp_raw_read_segment(bytes, (size_t)len, &segment))
            glbp_path_tester_hear(test, &segment, outgoing);
    }
    if (path->watching != (test->watch_rounds > 0))
        (void)watch_outgoing(path, !path->watching); /* it worked when the socket was opened */
}
