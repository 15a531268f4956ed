/* Recognises duplicates by a ring of the hashes of recent datagrams. */
#include "agent/net/dedup.h"

#include <string.h>

/* A fast hash is enough. A forged collision makes us drop one datagram, and forging one means
 * knowing that datagram's bytes before it arrives. */
static uint64_t hash_of(const uint8_t *bytes, size_t len)
{
    uint64_t hash = len;
    for (size_t at = 0; at < len; at += sizeof(hash)) {
        uint64_t word = 0;
        if (len - at >= sizeof(word))
            memcpy(&word, bytes + at, sizeof(word));
        else
            memcpy(&word, bytes + at, len - at);
        hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return hash;
}

bool glbp_dedup_is_duplicate(struct glbp_dedup *dedup, const uint8_t *bytes, size_t len,
                             bool multicast)
{
    uint64_t hash = hash_of(bytes, len);
    for (size_t i = 0; i < GLBP_DEDUP_ENTRIES; i++) {
        if (dedup->last[i].hash == hash && dedup->last[i].multicast != multicast) {
            dedup->last[i].hash = 0; /* a third copy is a real replay */
            return true;
        }
    }
    dedup->last[dedup->next].hash = hash;
    dedup->last[dedup->next].multicast = multicast;
    dedup->next = (dedup->next + 1) % GLBP_DEDUP_ENTRIES;
    return false;
}
