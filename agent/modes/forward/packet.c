#include "agent/modes/forward/packet.h"

#include <arpa/inet.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <string.h>

#include "agent/base/addr.h"

/* A forwarder's claims carry a tag of six bytes: 12 bits of magic, the reason, and the node's hash.
 * It goes where other receivers ignore it: into the target hardware address of an ARP request, or
 * into an experimental option (RFC 4727). */
#define TAG_MAGIC_HIGH 0x66
#define TAG_MAGIC_LOW  0xa0
#define ND_OPT_TAG     253
#define ND_OPT_UNIT    8

#define V4_OFFSET 12
#define V4_LEN    4

uint32_t glbp_packet_node(const char *node)
{
    return (uint32_t)(glbp_node_id(node, 0) >> 32);
}

void glbp_mac_text(const uint8_t mac[GLBP_MAC_LEN], char ret[GLBP_MAC_TEXT_SIZE])
{
    (void)snprintf(ret, GLBP_MAC_TEXT_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2],
                   mac[3], mac[4], mac[5]);
}

void glbp_packet_sender_text(const struct glbp_packet *packet, char ret[GLBP_MAC_TEXT_SIZE])
{
    glbp_mac_text(packet->mac, ret);
}

static void read_tag(const uint8_t *tag, struct glbp_packet *packet)
{
    unsigned reason = tag[1] & 0x0fU;
    if (tag[0] != TAG_MAGIC_HIGH || (tag[1] & 0xf0) != TAG_MAGIC_LOW || reason == GLBP_HOLD_NONE ||
        reason >= GLBP_HOLD_REASONS)
        return;
    uint32_t node;
    memcpy(&node, tag + 2, sizeof(node));
    packet->node = ntohl(node);
    packet->reason = (enum glbp_hold_reason)reason;
}

static void write_tag(const struct glbp_packet *packet, uint8_t *tag)
{
    uint32_t node = htonl(packet->node);
    tag[0] = TAG_MAGIC_HIGH;
    tag[1] = (uint8_t)(TAG_MAGIC_LOW | packet->reason);
    memcpy(tag + 2, &node, sizeof(node));
}

static struct glbp_addr read_v4(const uint8_t *bytes)
{
    struct glbp_addr addr = {.ip = {[10] = 0xff, [11] = 0xff}};
    memcpy(addr.ip + V4_OFFSET, bytes, V4_LEN);
    return addr;
}

bool glbp_packet_read_arp(const uint8_t *bytes, size_t len, struct glbp_packet *ret)
{
    struct ether_arp arp;
    if (len < sizeof(arp))
        return false;

    memcpy(&arp, bytes, sizeof(arp));
    bool request = ntohs(arp.arp_op) == ARPOP_REQUEST;
    bool from_multicast = (arp.arp_sha[0] & 1) != 0;
    if (ntohs(arp.arp_hrd) != ARPHRD_ETHER || ntohs(arp.arp_pro) != ETHERTYPE_IP ||
        arp.arp_hln != GLBP_MAC_LEN || arp.arp_pln != V4_LEN || from_multicast ||
        (!request && ntohs(arp.arp_op) != ARPOP_REPLY))
        return false;

    struct glbp_addr sender = read_v4(arp.arp_spa), target = read_v4(arp.arp_tpa);
    struct glbp_packet packet = {.addr = target, .peer = sender, .reason = GLBP_HOLD_FOREIGN};
    memcpy(packet.mac, arp.arp_sha, GLBP_MAC_LEN);
    if (glbp_addr_cmp(&sender, &target) == 0 || (!request && glbp_addr_is_any(&target))) {
        packet.kind = GLBP_PACKET_CLAIM;
        packet.addr = sender;
        if (request)
            read_tag(arp.arp_tha, &packet);
    } else if (request) {
        packet.kind = glbp_addr_is_any(&sender) ? GLBP_PACKET_PROBE : GLBP_PACKET_REQUEST;
    } else {
        return false;
    }

    *ret = packet;
    return true;
}

static size_t write_arp(const struct glbp_packet *packet, uint8_t *ret)
{
    bool reply = packet->kind == GLBP_PACKET_REPLY;
    struct ether_arp arp = {.ea_hdr = {
                                .ar_hrd = htons(ARPHRD_ETHER),
                                .ar_pro = htons(ETHERTYPE_IP),
                                .ar_hln = GLBP_MAC_LEN,
                                .ar_pln = V4_LEN,
                                .ar_op = htons(reply ? ARPOP_REPLY : ARPOP_REQUEST),
                            }};
    memcpy(arp.arp_sha, packet->mac, GLBP_MAC_LEN);
    if (packet->kind != GLBP_PACKET_PROBE)
        memcpy(arp.arp_spa, packet->addr.ip + V4_OFFSET, V4_LEN);
    if (reply)
        memcpy(arp.arp_tha, packet->peer_mac, GLBP_MAC_LEN);
    else if (packet->kind == GLBP_PACKET_CLAIM)
        write_tag(packet, arp.arp_tha);
    memcpy(arp.arp_tpa, (reply ? packet->peer.ip : packet->addr.ip) + V4_OFFSET, V4_LEN);
    memcpy(ret, &arp, sizeof(arp));
    return sizeof(arp);
}

static bool read_options(const uint8_t *bytes, size_t len, struct glbp_packet *packet)
{
    while (len > 0) {
        size_t size = len >= ND_OPT_UNIT ? (size_t)bytes[1] * ND_OPT_UNIT : 0;
        if (size == 0 || size > len)
            return false;
        if (bytes[0] == ND_OPT_SOURCE_LINKADDR || bytes[0] == ND_OPT_TARGET_LINKADDR)
            memcpy(packet->mac, bytes + 2, GLBP_MAC_LEN);
        else if (bytes[0] == ND_OPT_TAG)
            read_tag(bytes + 2, packet);
        bytes += size;
        len -= size;
    }
    return true;
}

bool glbp_packet_read_ndp(const uint8_t *bytes, size_t len, const struct glbp_addr *from,
                          int hop_limit, struct glbp_packet *ret)
{
    struct nd_neighbor_advert head; /* a solicitation has the same layout */
    if (len < sizeof(head) || hop_limit != GLBP_NDP_HOP_LIMIT)
        return false;
    memcpy(&head, bytes, sizeof(head));
    struct glbp_packet packet = {.peer = *from, .reason = GLBP_HOLD_FOREIGN};
    memcpy(packet.addr.ip, &head.nd_na_target, sizeof(packet.addr.ip));
    if (head.nd_na_type == ND_NEIGHBOR_ADVERT)
        packet.kind = GLBP_PACKET_CLAIM;
    else if (head.nd_na_type == ND_NEIGHBOR_SOLICIT)
        packet.kind = glbp_addr_is_any(from) ? GLBP_PACKET_PROBE : GLBP_PACKET_REQUEST;
    else
        return false;
    if (head.nd_na_code != 0 || glbp_addr_is_v4(&packet.addr) || glbp_addr_is_v4(from) ||
        !read_options(bytes + sizeof(head), len - sizeof(head), &packet))
        return false;
    if (packet.kind == GLBP_PACKET_REQUEST && packet.reason != GLBP_HOLD_FOREIGN)
        packet.kind = GLBP_PACKET_PROBE; /* a forwarder's probe has a source address and a tag */
    *ret = packet;
    return true;
}

/* Returns where the option's six bytes go. */
static uint8_t *add_option(uint8_t *bytes, size_t *len, uint8_t type)
{
    uint8_t *option = bytes + *len;
    option[0] = type;
    option[1] = 1;
    *len += ND_OPT_UNIT;
    return option + 2;
}

static size_t write_ndp(const struct glbp_packet *packet, uint8_t *ret)
{
    bool probe = packet->kind == GLBP_PACKET_PROBE;
    struct nd_neighbor_advert head = {
        .nd_na_hdr = {.icmp6_type = probe ? ND_NEIGHBOR_SOLICIT : ND_NEIGHBOR_ADVERT}};
    if (!probe)
        head.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
    if (packet->kind == GLBP_PACKET_REPLY)
        head.nd_na_flags_reserved |= ND_NA_FLAG_SOLICITED;
    memcpy(&head.nd_na_target, packet->addr.ip, sizeof(packet->addr.ip));
    size_t len = sizeof(head);
    memcpy(ret, &head, len);
    memcpy(add_option(ret, &len, probe ? ND_OPT_SOURCE_LINKADDR : ND_OPT_TARGET_LINKADDR),
           packet->mac, GLBP_MAC_LEN);
    write_tag(packet, add_option(ret, &len, ND_OPT_TAG));
    return len;
}

size_t glbp_packet_write(const struct glbp_packet *packet, uint8_t ret[GLBP_PACKET_MAX])
{
    return glbp_addr_is_v4(&packet->addr) ? write_arp(packet, ret) : write_ndp(packet, ret);
}
