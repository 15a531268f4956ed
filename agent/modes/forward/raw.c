#include "agent/modes/forward/raw.h"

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

/* The Internet checksum of an even number of bytes, in network order. */
static uint16_t checksum(uint32_t sum, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i += 2)
        sum += (uint32_t)bytes[i] << 8 | bytes[i + 1];
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return htons((uint16_t)~sum);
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
    ip.check = checksum(0, ret, sizeof(ip));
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

size_t glbp_raw_write_segment(const struct glbp_raw_segment *segment, uint8_t ret[GLBP_SEGMENT_MAX])
{
    bool v4 = glbp_addr_is_v4(&segment->to);
    size_t ip_len = v4 ? write_ipv4(segment, ret) : write_ipv6(segment, ret);
    struct tcphdr tcp = {.th_sport = htons(segment->from.port),
                         .th_dport = htons(segment->to.port),
                         .th_seq = htonl(segment->sequence),
                         .th_ack = htonl(segment->acknowledgement),
                         .th_off = sizeof(tcp) / 4,
                         .th_flags = segment->flags,
                         .th_win = htons(segment->window)};
    memcpy(ret + ip_len, &tcp, sizeof(tcp));
    /* Both IP headers end with the two addresses, which the checksum covers. */
    size_t addresses_len = v4 ? 8 : 32;
    tcp.th_sum = checksum(IPPROTO_TCP + sizeof(tcp), ret + ip_len - addresses_len,
                          addresses_len + sizeof(tcp));
    memcpy(ret + ip_len, &tcp, sizeof(tcp));
    return ip_len + sizeof(tcp);
}

/* read_ipv4() and read_ipv6() return the IP header's length, or 0 if they reject the packet. */
static size_t read_ipv4(const uint8_t *bytes, size_t len, struct glbp_raw_segment *segment)
{
    struct iphdr ip;
    if (len < sizeof(ip))
        return 0;
    memcpy(&ip, bytes, sizeof(ip));
    if (ip.version != 4 || ip.ihl != sizeof(ip) / 4 || ip.protocol != IPPROTO_TCP ||
        (ntohs(ip.frag_off) & IP_OFFMASK) != 0)
        return 0;
    segment->from = segment->to = (struct glbp_addr){.ip = {[10] = 0xff, [11] = 0xff}};
    memcpy(segment->from.ip + 12, &ip.saddr, sizeof(ip.saddr));
    memcpy(segment->to.ip + 12, &ip.daddr, sizeof(ip.daddr));
    segment->ttl = ip.ttl;
    return sizeof(ip);
}

static size_t read_ipv6(const uint8_t *bytes, size_t len, struct glbp_raw_segment *segment)
{
    struct ip6_hdr ip;
    if (len < sizeof(ip))
        return 0;
    memcpy(&ip, bytes, sizeof(ip));
    if (ip.ip6_vfc >> 4 != 6 || ip.ip6_nxt != IPPROTO_TCP)
        return 0;
    memcpy(segment->from.ip, &ip.ip6_src, sizeof(ip.ip6_src));
    memcpy(segment->to.ip, &ip.ip6_dst, sizeof(ip.ip6_dst));
    /* A mapped address would pass for IPv4, and is not valid on a link. */
    if (glbp_addr_is_v4(&segment->from) || glbp_addr_is_v4(&segment->to))
        return 0;
    segment->ttl = ip.ip6_hlim;
    return sizeof(ip);
}

bool glbp_raw_read_segment(const uint8_t *bytes, size_t len, struct glbp_raw_segment *ret)
{
    struct glbp_raw_segment segment = {.ttl = 0};
    size_t ip_len = read_ipv4(bytes, len, &segment);
    if (ip_len == 0)
        ip_len = read_ipv6(bytes, len, &segment);
    struct tcphdr tcp;
    if (ip_len == 0 || len < ip_len + sizeof(tcp))
        return false;
    memcpy(&tcp, bytes + ip_len, sizeof(tcp));
    segment.from.port = ntohs(tcp.th_sport);
    segment.to.port = ntohs(tcp.th_dport);
    segment.sequence = ntohl(tcp.th_seq);
    segment.acknowledgement = ntohl(tcp.th_ack);
    segment.window = ntohs(tcp.th_win);
    segment.flags = tcp.th_flags;
    *ret = segment;
    return true;
}
