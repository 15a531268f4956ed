#include "agent/modes/forward/link.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "agent/base/addr.h"

#define READS_MAX    512 /* per socket and pass */
#define SOCKET_FLAGS (SOCK_NONBLOCK | SOCK_CLOEXEC)

enum reading { READ_NOTHING, READ_IGNORED, READ_PACKET };

static int query(struct glbp_interface *link, int fd)
{
    struct ifreq request = {.ifr_ifindex = (int)link->index};
    if (ioctl(fd, SIOCGIFNAME, &request) != 0 || ioctl(fd, SIOCGIFFLAGS, &request) != 0)
        return -errno;
    memcpy(link->name, request.ifr_name, sizeof(link->name));
    link->up = (request.ifr_flags & IFF_RUNNING) != 0;
    if (ioctl(fd, SIOCGIFHWADDR, &request) != 0)
        return -errno;
    memcpy(link->mac, request.ifr_hwaddr.sa_data, GLBP_MAC_LEN);
    return request.ifr_hwaddr.sa_family == ARPHRD_ETHER ? 0 : -EMEDIUMTYPE;
}

int glbp_link_refresh(struct glbp_interface *link)
{
    return query(link, link->arp_fd >= 0 ? link->arp_fd : link->ndp_fd);
}

int glbp_link_open(struct glbp_interface *link, const struct glbp_addr *own)
{
    *link = (struct glbp_interface){.own = *own, .arp_fd = -1, .ndp_fd = -1};
    struct ifaddrs *list;
    if (getifaddrs(&list) != 0)
        return -errno;
    for (const struct ifaddrs *at = list; at != NULL && link->index == 0; at = at->ifa_next) {
        struct glbp_addr addr;
        if (at->ifa_addr != NULL && glbp_addr_from_sockaddr(at->ifa_addr, &addr) &&
            glbp_addr_cmp(&addr, own) == 0 && (own->scope == 0 || own->scope == addr.scope))
            link->index = if_nametoindex(at->ifa_name);
    }
    freeifaddrs(list);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCKET_FLAGS, 0);
    if (fd < 0)
        return -errno;
    int result = query(link, fd);
    close(fd);
    return result;
}

void glbp_link_close(struct glbp_interface *link)
{
    if (link->arp_fd >= 0)
        close(link->arp_fd);
    if (link->ndp_fd >= 0)
        close(link->ndp_fd);
}

struct glbp_addr glbp_link_scoped(const struct glbp_interface *link, struct glbp_addr addr)
{
    addr.scope = glbp_addr_needs_scope(&addr) ? link->index : 0;
    return addr;
}

static struct sockaddr_ll arp_broadcast(const struct glbp_interface *link)
{
    return (struct sockaddr_ll){.sll_family = AF_PACKET,
                                .sll_protocol = htons(ETHERTYPE_ARP),
                                .sll_ifindex = (int)link->index,
                                .sll_halen = GLBP_MAC_LEN,
                                .sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
}

static bool open_arp(struct glbp_interface *link)
{
    struct sockaddr_ll address = arp_broadcast(link);
    link->arp_fd = socket(AF_PACKET, SOCK_DGRAM | SOCKET_FLAGS, 0);
    return link->arp_fd >= 0 &&
           bind(link->arp_fd, (struct sockaddr *)&address, sizeof(address)) == 0;
}

static bool set_ipv6_option(int fd, int name, int value)
{
    return setsockopt(fd, IPPROTO_IPV6, name, &value, sizeof(value)) == 0;
}

static bool open_ndp(struct glbp_interface *link)
{
    struct icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_SOLICIT, &filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    int fd = socket(AF_INET6, SOCK_RAW | SOCKET_FLAGS, IPPROTO_ICMPV6);
    link->ndp_fd = fd;
    return fd >= 0 &&
           setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, link->name, sizeof(link->name)) == 0 &&
           setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter)) == 0 &&
           set_ipv6_option(fd, IPV6_MULTICAST_HOPS, GLBP_NDP_HOP_LIMIT) &&
           set_ipv6_option(fd, IPV6_UNICAST_HOPS, GLBP_NDP_HOP_LIMIT) &&
           set_ipv6_option(fd, IPV6_MULTICAST_LOOP, 0) &&
           set_ipv6_option(fd, IPV6_RECVHOPLIMIT, 1) && set_ipv6_option(fd, IPV6_FREEBIND, 1);
}

/* ff02::1:ffXX:XXXX, where solicitations for an address are sent. */
static struct in6_addr solicited_node(const struct glbp_addr *addr)
{
    return (struct in6_addr){
        .s6_addr = {0xff, 0x02, [11] = 0x01, 0xff, addr->ip[13], addr->ip[14], addr->ip[15]}};
}

int glbp_link_watch(struct glbp_interface *link, const struct glbp_addr *addr)
{
    if (glbp_addr_is_v4(addr))
        return link->arp_fd >= 0 || open_arp(link) ? 0 : -errno;
    if (link->ndp_fd < 0 && !open_ndp(link))
        return -errno;
    struct ipv6_mreq group = {.ipv6mr_multiaddr = solicited_node(addr),
                              .ipv6mr_interface = link->index};
    int result = setsockopt(link->ndp_fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof(group));
    return result == 0 || errno == EADDRINUSE ? 0 : -errno; /* addresses can share a group */
}

/* True for a response to a request or probe. The response to a probe goes only to its sender, so
 * that it redirects no traffic. */
static bool is_unicast(const struct glbp_packet *packet)
{
    static const uint8_t none[GLBP_MAC_LEN];
    return packet->kind == GLBP_PACKET_REPLY || memcmp(packet->peer_mac, none, sizeof(none)) != 0;
}

static ssize_t send_arp(const struct glbp_interface *link, const struct glbp_packet *packet,
                        struct iovec data)
{
    struct sockaddr_ll to = arp_broadcast(link);
    if (is_unicast(packet))
        memcpy(to.sll_addr, packet->peer_mac, GLBP_MAC_LEN);
    return sendto(link->arp_fd, data.iov_base, data.iov_len, 0, (struct sockaddr *)&to, sizeof(to));
}

/* Replies come from the virtual address, like the kernel's; ndisc6 expects that. Claims must not:
 * the address is local on the other hosts too, so their reverse-path filters would drop them. */
static ssize_t send_ndp(const struct glbp_interface *link, const struct glbp_packet *packet,
                        struct iovec data)
{
    static const struct in6_addr all_nodes = {.s6_addr = {0xff, 0x02, [15] = 0x01}};
    struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_addr = all_nodes};
    struct in6_pktinfo from = {.ipi6_ifindex = link->index};
    if (packet->kind == GLBP_PACKET_PROBE)
        to.sin6_addr = solicited_node(&packet->addr);
    else if (packet->kind == GLBP_PACKET_REPLY)
        memcpy(&from.ipi6_addr, packet->addr.ip, sizeof(from.ipi6_addr));
    if (is_unicast(packet) && !glbp_addr_is_any(&packet->peer))
        memcpy(&to.sin6_addr, packet->peer.ip, sizeof(to.sin6_addr));

    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(from))] = {};
    struct msghdr message = {.msg_name = &to,
                             .msg_namelen = sizeof(to),
                             .msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = IPPROTO_IPV6;
    header->cmsg_type = IPV6_PKTINFO;
    header->cmsg_len = CMSG_LEN(sizeof(from));
    memcpy(CMSG_DATA(header), &from, sizeof(from));

    return sendmsg(link->ndp_fd, &message, 0);
}

int glbp_link_send(const struct glbp_interface *link, struct glbp_packet packet)
{
    memcpy(packet.mac, link->mac, GLBP_MAC_LEN);
    uint8_t bytes[GLBP_PACKET_MAX];
    struct iovec data = {.iov_base = bytes, .iov_len = glbp_packet_write(&packet, bytes)};
    ssize_t sent = glbp_addr_is_v4(&packet.addr) ? send_arp(link, &packet, data)
                                                 : send_ndp(link, &packet, data);
    return sent < 0 ? -errno : 0;
}

static enum reading read_arp(int fd, struct glbp_packet *ret)
{
    uint8_t bytes[sizeof(struct ether_arp)];
    struct sockaddr_ll from = {};
    socklen_t from_len = sizeof(from);
    ssize_t len = recvfrom(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&from, &from_len);
    if (len < 0)
        return READ_NOTHING;
    /* OTHERHOST: a frame of another VLAN, or one seen only in promiscuous mode. */
    return from.sll_pkttype != PACKET_OTHERHOST && glbp_packet_read_arp(bytes, (size_t)len, ret)
               ? READ_PACKET
               : READ_IGNORED;
}

static enum reading read_ndp(int fd, struct glbp_packet *ret)
{
    uint8_t bytes[ETH_DATA_LEN];
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
    struct sockaddr_in6 sender = {};
    struct iovec data = {.iov_base = bytes, .iov_len = sizeof(bytes)};
    struct msghdr message = {.msg_name = &sender,
                             .msg_namelen = sizeof(sender),
                             .msg_iov = &data,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof(control)};

    ssize_t len = recvmsg(fd, &message, 0);
    if (len < 0)
        return READ_NOTHING;

    int hop_limit = 0;
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    if (header != NULL && header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_HOPLIMIT)
        memcpy(&hop_limit, CMSG_DATA(header), sizeof(hop_limit));

    struct glbp_addr from;
    return glbp_addr_from_sockaddr((struct sockaddr *)&sender, &from) &&
                   glbp_packet_read_ndp(bytes, (size_t)len, &from, hop_limit, ret)
               ? READ_PACKET
               : READ_IGNORED;
}

static bool drain(const struct glbp_interface *link, int fd, glbp_link_packet_fn *on_packet,
                  void *ctx)
{
    if (fd < 0)
        return true;
    for (int i = 0; i < READS_MAX; i++) {
        struct glbp_packet packet;
        enum reading result = fd == link->arp_fd ? read_arp(fd, &packet) : read_ndp(fd, &packet);
        if (result == READ_NOTHING)
            return true;
        if (result == READ_PACKET && memcmp(packet.mac, link->mac, GLBP_MAC_LEN) != 0)
            on_packet(ctx, &packet);
    }
    return false;
}

bool glbp_link_receive(const struct glbp_interface *link, glbp_link_packet_fn *on_packet, void *ctx)
{
    bool arp_done = drain(link, link->arp_fd, on_packet, ctx);
    return drain(link, link->ndp_fd, on_packet, ctx) && arp_done;
}
