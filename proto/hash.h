/* FNV-1a with 64 bits. It offers no protection against deliberate collisions. */
#ifndef GLBP_HASH_H
#define GLBP_HASH_H

#include <stddef.h>
#include <stdint.h>

#define GLBP_FNV1A_INIT UINT64_C(0xcbf29ce484222325)

/* Continues `hash`, which is GLBP_FNV1A_INIT or an earlier result, over `len` bytes. */
static inline uint64_t glbp_fnv1a(uint64_t hash, const void *data, size_t len)
{
    const uint8_t *bytes = data;
    for (size_t i = 0; i < len; i++)
        hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
    return hash;
}

#endif
