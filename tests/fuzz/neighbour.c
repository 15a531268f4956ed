/* The forwarder's readers of ARP and, with FUZZ_NDP, of IPv6 neighbour discovery. */
#include <string.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/packet.h"
#include "tests/fuzz/fuzz.h"

static bool read_packet(const uint8_t *data, size_t size, const struct glbp_addr *from,
                        struct glbp_packet *ret)
{
    FUZZ_REQUIRE(!glbp_packet_read_ndp(data, size, from, GLBP_NDP_HOP_LIMIT - 1, ret));
    return FUZZ_NDP ? glbp_packet_read_ndp(data, size, from, GLBP_NDP_HOP_LIMIT, ret)
                    : glbp_packet_read_arp(data, size, ret);
}

static void check(const uint8_t *data, size_t size, const struct glbp_addr *from)
{
    struct glbp_packet packet, again;
    if (!read_packet(data, size, from, &packet))
        return;
    FUZZ_REQUIRE(glbp_addr_is_v4(&packet.addr) != FUZZ_NDP);
    FUZZ_REQUIRE(packet.reason > GLBP_HOLD_NONE && packet.reason < GLBP_HOLD_REASONS);
    packet.kind = GLBP_PACKET_CLAIM;
    uint8_t bytes[GLBP_PACKET_MAX];
    FUZZ_REQUIRE(read_packet(bytes, glbp_packet_write(&packet, bytes), from, &again));
    FUZZ_REQUIRE(again.kind == packet.kind && glbp_addr_eq(&again.addr, &packet.addr));
    FUZZ_REQUIRE(again.reason == packet.reason && again.node == packet.node);
    FUZZ_REQUIRE(memcmp(again.mac, packet.mac, GLBP_MAC_LEN) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct glbp_addr unspecified, neighbour = {.ip = {0xfe, 0x80, [15] = 1}};
    check(data, size, &unspecified);
    check(data, size, &neighbour);
    return 0;
}
