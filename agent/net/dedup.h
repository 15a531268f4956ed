/* Drops the second copy of a datagram that arrives by both multicast and unicast, so that it is not
 * counted as a replay. */
#ifndef GLBP_NET_DEDUP_H
#define GLBP_NET_DEDUP_H

#include <stddef.h>
#include <stdint.h>

#define GLBP_DEDUP_ENTRIES 64 /* datagrams remembered; the two copies arrive close together */

/* Zero it before the first use. */
struct glbp_dedup {
    size_t next;
    struct {
        uint64_t hash;
        bool multicast;
    } last[GLBP_DEDUP_ENTRIES];
};

/* True if the same bytes recently arrived the other way. Otherwise remembers them. */
bool glbp_dedup_is_duplicate(struct glbp_dedup *dedup, const uint8_t *bytes, size_t len,
                             bool multicast);

#endif
