/* Keeps room in the send buffer for live peers. A datagram for a host on the same link that is
 * switched off stays in the buffer until ARP or neighbour discovery fails, so a few such hosts
 * could fill it. A larger buffer is no cure, because hosts cap its size. One datagram is enough to
 * find a returning peer, which then stops rationing its sender. All groups share the ration. Pure.
 *
 * - With more than about 40 addresses switched off, their turns can be more than a hold apart, and
 *   a restarted cluster or a healed partition may take a few seconds longer to agree.
 * - A live peer that sends from another address than it is sent to, as behind some NATs, counts as
 *   silent. It may miss hellos while others keep the buffer half full.
 * - A peer that has just failed is not rationed for one hold. If the neighbour table is flushed
 *   just then, many groups can fill the buffer once, and cause elections for a few seconds. */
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
