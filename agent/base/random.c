/* Wraps getrandom(), with the clock as a fallback. */
#include "agent/base/random.h"

#include <sys/random.h>

#include "agent/base/clock.h"

uint32_t glbp_random_below(uint32_t bound)
{
    uint64_t bits;
    if (getrandom(&bits, sizeof(bits), GRND_NONBLOCK) != sizeof(bits))
        bits = glbp_clock_mono_us(); /* early in boot, the kernel has no entropy yet */
    return (uint32_t)(bits % bound);
}
