/* Decides which silent destinations get a datagram while the send buffer is filling. */
#include "agent/net/ration.h"

static bool is_older(uint64_t then_ms, uint32_t age_ms, uint64_t now_ms)
{
    return then_ms == 0 || now_ms >= then_ms + age_ms;
}

bool glbp_ration_is_silent(const struct glbp_destination *to, uint32_t hold_ms, uint64_t now_ms)
{
    return is_older(to->heard_ms, hold_ms, now_ms);
}

bool glbp_ration_allows(const struct glbp_destination *to, struct glbp_send_buffer buffer,
                        uint32_t hold_ms, uint64_t now_ms)
{
    if (buffer.used == 0 || buffer.used < buffer.size / 2)
        return true;
    return buffer.used < buffer.size / 4 * 3 && is_older(to->sent_ms, hold_ms, now_ms);
}
