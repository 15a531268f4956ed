/* A bounded MessagePack reader. It allocates nothing, and checks every length and count against the
 * remaining bytes.
 *
 * The first error is kept in `error`. After it, every read returns 0 or "". A caller can therefore
 * read all its fields and check once; loops over elements should stop when `error` is set. */
#ifndef GLBP_MP_H
#define GLBP_MP_H

#include "proto/wire/bytes.h"
#include "proto/wire/reject.h"

/* The maximum nesting of arrays and maps. This version needs five levels, and leaves the rest for
 * later versions. */
#define GLBP_MP_DEPTH_MAX 8

struct glbp_mp {
    struct glbp_cursor in;
    unsigned depth;         /* containers that are open */
    enum glbp_reject error; /* GLBP_ACCEPTED: none so far */
};

/* `bytes` must outlive the reader. `depth` is the number of enclosing containers: 0 for a
 * payload. */
void glbp_mp_init(struct glbp_mp *mp, const uint8_t *bytes, size_t len, unsigned depth);

/* Records an error, unless there already is one. */
void glbp_mp_fail(struct glbp_mp *mp, enum glbp_reject error);

/* The slow path of glbp_mp_uint(); do not call it directly. */
uint64_t glbp_mp_uint_wide(struct glbp_mp *mp, uint64_t min, uint64_t max);

/* Reads an integer in min..max, in any encoding. A negative one is out of range. */
static inline uint64_t glbp_mp_uint(struct glbp_mp *mp, uint64_t min, uint64_t max)
{
    const uint8_t *at = mp->in.at;

    if (at == mp->in.end || *at >= 0x80 || *at < min || *at > max)
        return glbp_mp_uint_wide(mp, min, max);
    mp->in.at++;
    return *at;
}

/* Reads a string of at most `max` bytes, in any encoding, and returns its length. *ret points into
 * the input and is not NUL-terminated; it is "" after an error. */
size_t glbp_mp_str(struct glbp_mp *mp, size_t max, const char **ret);

/* Opens an array of at least `min` elements. Returns their number, or 0 after an error. */
uint32_t glbp_mp_array(struct glbp_mp *mp, uint32_t min);

/* Opens a map. Returns the number of its pairs. */
uint32_t glbp_mp_map(struct glbp_mp *mp);

/* Skips `surplus` unread elements, and closes the innermost container. */
void glbp_mp_close(struct glbp_mp *mp, uint32_t surplus);

/* Skips one value of any type. */
void glbp_mp_skip(struct glbp_mp *mp);

#endif
