/* Keeps room in the send buffer for live peers. A datagram for a host on the same link that is
 * switched off stays in the buffer until ARP or neighbour discovery fails, so a few such hosts
 * could fill it. See "Sending to silent peers" in docs/internals/protocol.md. Pure. */
#ifndef GLBP_NET_RATION_H
#define GLBP_NET_RATION_H

#include "agent/net/unicast.h"

/* A socket's send buffer, in bytes as the kernel counts them. Zeros if it is unknown. */
struct glbp_send_buffer {
    size_t size;
    size_t used;
};

/* True if nothing has come from the destination for a hold time, or ever. */
bool glbp_ration_is_silent(const struct glbp_destination *to, uint32_t hold_ms, uint64_t now_ms);

/* True if a silent destination may get a datagram now: always while less than half of the buffer is
 * in use, once per hold time up to three quarters, and never beyond that. */
bool glbp_ration_allows(const struct glbp_destination *to, struct glbp_send_buffer buffer,
                        uint32_t hold_ms, uint64_t now_ms);

#endif
