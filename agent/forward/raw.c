#include "agent/forward/raw.h"

#include <errno.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <string.h>

#include "agent/base/addr.h"

/* Packets for a dead neighbour occupy the buffer until ARP fails, and must not block the others. */
#define SEND_BUFFER_BYTES (8 << 20)

int glbp_raw_open(bool v4, int protocol)
{
    int fd = socket(v4 ? AF_INET : AF_INET6, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
    int size = SEND_BUFFER_BYTES;
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) != 0)
        (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
    return fd;
}

int glbp_raw_send(int fd, const void *bytes, size_t len, const struct glbp_addr *to)
{
    struct glbp_addr host = *to;
    host.port = 0;
    struct sockaddr_storage address;
    socklen_t address_len = glbp_addr_to_sockaddr(&host, &address);
    return sendto(fd, bytes, len, 0, (struct sockaddr *)&address, address_len) < 0 ? -errno : 0;
}

static size_t write_ipv4(const struct glbp_raw_segment *segment, uint8_t *ret)
{
    struct iphdr ip = {.version = 4,
                       .ihl = sizeof(ip) / 4,
                       .tot_len = htons(sizeof(ip) + sizeof(struct tcphdr)),
                       .ttl = segment->ttl,
                       .protocol = IPPROTO_TCP};
    memcpy(&ip.saddr, segment->from.ip + 12, sizeof(ip.saddr));
    memcpy(&ip.daddr, segment->to.ip + 12, sizeof(ip.daddr));
    memcpy(ret, &ip, sizeof(ip));
    return sizeof(ip);
}

static size_t write_ipv6(const struct glbp_raw_segment *segment, uint8_t *ret)
{
    struct ip6_hdr ip = {.ip6_flow = htonl(6U << 28),
                         .ip6_plen = htons(sizeof(struct tcphdr)),
                         .ip6_nxt = IPPROTO_TCP,
                         .ip6_hlim = segment->ttl};
    memcpy(&ip.ip6_src, segment->from.ip, sizeof(ip.ip6_src));
    memcpy(&ip.ip6_dst, segment->to.ip, sizeof(ip.ip6_dst));
    memcpy(ret, &ip, sizeof(ip));
    return sizeof(ip);
}

static uint32_t sum_words(const uint8_t *bytes, size_t len)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < len; i += 2)
        sum += (uint32_t)bytes[i] << 8 | bytes[i + 1];
    return sum;
}

size_t glbp_raw_write_segment(const struct glbp_raw_segment *segment, uint8_t ret[GLBP_SEGMENT_MAX])
{
    bool v4 = glbp_addr_is_v4(&segment->to);
    size_t ip_len = v4 ? write_ipv4(segment, ret) : write_ipv6(segment, ret);
    struct tcphdr tcp = {.th_sport = htons(segment->from.port),
                         .th_dport = htons(segment->to.port),
                         .th_seq = htonl(segment->sequence),
                         .th_off = sizeof(tcp) / 4,
                         .th_flags = segment->flags,
                         .th_win = htons(segment->window)};
    memcpy(ret + ip_len, &tcp, sizeof(tcp));
    /* Both IP headers end with the two addresses, which the checksum covers. */
    size_t addresses_len = v4 ? 8 : 32;
    uint32_t sum = IPPROTO_TCP + sizeof(tcp);
    sum += sum_words(ret + ip_len - addresses_len, addresses_len + sizeof(tcp));
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    tcp.th_sum = htons((uint16_t)~sum);
    memcpy(ret + ip_len, &tcp, sizeof(tcp));
    return ip_len + sizeof(tcp);
}
