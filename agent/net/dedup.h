/* A datagram to all goes by multicast and by unicast, too, to some nodes. They get it twice: the
 * second copy, which comes the other way, is no replay, and is left out here. */
#ifndef GLBP_NET_DEDUP_H
#define GLBP_NET_DEDUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GLBP_DEDUP_ENTRIES 64 /* datagrams that are remembered: both copies come within moments */

/* Zeroed at first. */
struct glbp_dedup {
    size_t next;
    struct {
        uint64_t hash;
        bool multicast;
    } last[GLBP_DEDUP_ENTRIES];
};

/* True if the same bytes came the other way lately. Remembers them if not. */
bool glbp_dedup_is_duplicate(struct glbp_dedup *copies, const uint8_t *bytes, size_t len,
                             bool multicast);

#endif
