#include "proto/grace.h"

#include "proto/types.h"

enum glbp_grace glbp_grace_max(enum glbp_grace a, enum glbp_grace b)
{
    return a > b ? a : b;
}

bool glbp_grace_is_closed(enum glbp_grace grace)
{
    return grace == GLBP_GRACE_NONE || grace == GLBP_GRACE_CLOSING;
}

/* The long period has both flags. */
uint32_t glbp_grace_to_hello(uint32_t flags, enum glbp_grace grace)
{
    static const uint32_t asking[] = {
        [GLBP_GRACE_NONE] = 0,
        [GLBP_GRACE_RESPONDING] = GLBP_FLAG_RESPONDING,
        [GLBP_GRACE_CLOSING] = GLBP_FLAG_SHORT_GRACE,
        [GLBP_GRACE_SHORT] = GLBP_FLAG_SHORT_GRACE,
        [GLBP_GRACE_LONG] = GLBP_FLAG_SHORT_GRACE | GLBP_FLAG_LONG_GRACE,
    };
    const uint32_t all = GLBP_FLAG_RESPONDING | GLBP_FLAG_SHORT_GRACE | GLBP_FLAG_LONG_GRACE;
    return (flags & ~all) | asking[grace];
}

/* An agent without check results has no evidence against its gateway. */
enum glbp_grace glbp_grace_from_hello(uint32_t flags)
{
    if ((flags & GLBP_FLAG_LONG_GRACE) != 0)
        return GLBP_GRACE_LONG;
    if ((flags & (GLBP_FLAG_SHORT_GRACE | GLBP_FLAG_UNCHECKED)) != 0)
        return GLBP_GRACE_SHORT;
    return (flags & GLBP_FLAG_RESPONDING) != 0 ? GLBP_GRACE_RESPONDING : GLBP_GRACE_NONE;
}

uint8_t glbp_grace_to_entry(uint8_t flags, enum glbp_grace grace)
{
    uint32_t others = flags & ~(GLBP_PROBED_SHORT_GRACE | GLBP_PROBED_LONG_GRACE);
    if (grace == GLBP_GRACE_NONE)
        return (uint8_t)others;
    return (uint8_t)(others |
                     (grace == GLBP_GRACE_LONG ? GLBP_PROBED_LONG_GRACE : GLBP_PROBED_SHORT_GRACE));
}

enum glbp_grace glbp_grace_from_entry(uint8_t flags)
{
    if ((flags & GLBP_PROBED_LONG_GRACE) != 0)
        return GLBP_GRACE_LONG;
    return (flags & GLBP_PROBED_SHORT_GRACE) != 0 ? GLBP_GRACE_SHORT : GLBP_GRACE_NONE;
}
