#include "proto/grace.h"

#include "proto/types.h"

enum glbp_grace glbp_grace_max(enum glbp_grace a, enum glbp_grace b)
{
    return a > b ? a : b;
}

/* Agents before 0.9.0 do not know the long period, so its flag accompanies that of the short one.
 */
uint32_t glbp_grace_to_hello(uint32_t flags, enum glbp_grace grace)
{
    static const uint32_t asking[] = {
        [GLBP_GRACE_NONE] = 0,
        [GLBP_GRACE_RESPONDING] = GLBP_FLAG_RESPONDING,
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
