/* ARP (RFC 826, RFC 5227) and IPv6 neighbour discovery (RFC 4861), reduced to the four messages
 * that a forwarder needs. Pure. The readers get unauthenticated bytes in a privileged process. */
#ifndef GLBP_FORWARD_PACKET_H
#define GLBP_FORWARD_PACKET_H

#include "agent/modes/forward/holders.h"

#define GLBP_MAC_LEN       6
#define GLBP_MAC_TEXT_SIZE 18
#define GLBP_PACKET_MAX    40 /* longest packet that is written */
#define GLBP_NDP_HOP_LIMIT 255

enum glbp_packet_kind {
    GLBP_PACKET_REQUEST, /* who has the address? */
    GLBP_PACKET_REPLY,   /* to a request; only written */
    GLBP_PACKET_PROBE,   /* is the address in use? */
    GLBP_PACKET_CLAIM,   /* the sender has it: an announcement, or the response to a probe */
};

struct glbp_packet {
    enum glbp_packet_kind kind;
    struct glbp_addr addr;     /* the address in question */
    uint8_t mac[GLBP_MAC_LEN]; /* of the sender; zero if an IPv6 packet omits it */
    struct glbp_addr peer;     /* the sender of a request or probe */
    uint8_t
        peer_mac[GLBP_MAC_LEN];   /* of that sender, in a response; zero: the packet goes to all */
    enum glbp_hold_reason reason; /* CLAIM: GLBP_HOLD_FOREIGN unless a forwarder sent it */
    uint32_t node;                /* CLAIM of a forwarder: see glbp_packet_node() */
};

/* Both return false for a packet that is invalid or irrelevant. `bytes` starts at the ARP or ICMPv6
 * header. */
bool glbp_packet_read_arp(const uint8_t *bytes, size_t len, struct glbp_packet *ret);
bool glbp_packet_read_ndp(const uint8_t *bytes, size_t len, const struct glbp_addr *from,
                          int hop_limit, struct glbp_packet *ret);

/* Writes a reply, probe or claim, and returns its length. The kernel adds ICMPv6 checksums. */
size_t glbp_packet_write(const struct glbp_packet *packet, uint8_t ret[GLBP_PACKET_MAX]);

/* The hash that stands for a node name in claims. */
uint32_t glbp_packet_node(const char *node);

void glbp_mac_text(const uint8_t mac[GLBP_MAC_LEN], char ret[GLBP_MAC_TEXT_SIZE]);
void glbp_packet_sender_text(const struct glbp_packet *packet, char ret[GLBP_MAC_TEXT_SIZE]);

#endif
