/* Bounds-checked access to bytes: a cursor for reading, and a sink for writing. */
#ifndef GLBP_BYTES_H
#define GLBP_BYTES_H

#include <stddef.h>
#include <stdint.h>

/* A read position in borrowed bytes. */
struct glbp_cursor {
    const uint8_t *at;
    const uint8_t *end;
};

static inline size_t glbp_cursor_left(const struct glbp_cursor *cursor)
{
    return (size_t)(cursor->end - cursor->at);
}

/* Consumes `len` bytes and returns their start. Returns NULL, consuming nothing, if fewer remain.
 * `len` has 64 bits so that no length from the wire is truncated before the check. */
static inline const uint8_t *glbp_cursor_take(struct glbp_cursor *cursor, uint64_t len)
{
    const uint8_t *at = cursor->at;

    if (len > glbp_cursor_left(cursor))
        return NULL;
    cursor->at += len;
    return at;
}

/* Big-endian number of `n` bytes, 0..8. */
static inline uint64_t glbp_be_load(const uint8_t *bytes, size_t n)
{
    uint64_t value = 0;

    for (size_t i = 0; i < n; i++)
        value = value << 8 | bytes[i];
    return value;
}

/* Big-endian number of eight bytes, written so that compilers emit a single load. */
static inline uint64_t glbp_be_load64(const uint8_t *bytes)
{
    return (uint64_t)bytes[0] << 56 | (uint64_t)bytes[1] << 48 | (uint64_t)bytes[2] << 40 |
           (uint64_t)bytes[3] << 32 | (uint64_t)bytes[4] << 24 | (uint64_t)bytes[5] << 16 |
           (uint64_t)bytes[6] << 8 | bytes[7];
}

/* A write position in a borrowed buffer. After one write does not fit, all later ones fail. */
struct glbp_sink {
    uint8_t *buf;
    size_t cap;
    size_t len;
    bool full;
};

void glbp_sink_init(struct glbp_sink *sink, uint8_t *buf, size_t cap);

/* Appends `len` bytes, all or none. `sink` is a struct glbp_sink; the signature is that of
 * msgpack-c's write callback. Returns 0, or -1 if they do not fit. */
int glbp_sink_write(void *sink, const char *bytes, size_t len);

#endif
