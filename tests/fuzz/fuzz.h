/*
 * Helpers for the fuzz targets. Each target defines LLVMFuzzerTestOneInput(). With clang it links
 * to libFuzzer, and with other compilers to replay.c.
 */
#ifndef FUZZ_H
#define FUZZ_H

#include <stddef.h>
#include <stdint.h>

/* Runs one input and returns 0. A violated invariant aborts the process. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

[[noreturn]] void fuzz_failed(const char *what, const char *file, int line);

/* An invariant. Stays on in every build. */
#define FUZZ_REQUIRE(what)                                                                         \
    do {                                                                                           \
        if (!(what))                                                                               \
            fuzz_failed(#what, __FILE__, __LINE__);                                                \
    } while (0)

/* The unread input. Reads past its end return 0. */
struct fuzz_bytes {
    const uint8_t *at, *end;
};

static inline size_t fuzz_left(const struct fuzz_bytes *bytes)
{
    return (size_t)(bytes->end - bytes->at);
}

static inline uint8_t fuzz_u8(struct fuzz_bytes *bytes)
{
    return fuzz_left(bytes) > 0 ? *bytes->at++ : 0;
}

static inline uint32_t fuzz_u16(struct fuzz_bytes *bytes)
{
    uint32_t high = fuzz_u8(bytes);

    return high << 8 | fuzz_u8(bytes);
}

/* Consumes a byte as a number below `bound`, which must be 1 to 256. */
static inline uint32_t fuzz_below(struct fuzz_bytes *bytes, uint32_t bound)
{
    return fuzz_u8(bytes) % bound;
}

#endif
