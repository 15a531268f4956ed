#include "agent/modes/forward/ping_history.h"

void glbp_ping_history_hear(struct glbp_ping_history *pings, bool is_reply)
{
    pings->heard = true;
    if (is_reply)
        pings->replied = true;
    else
        pings->forwarder_ticks = GLBP_STABLE_TICKS;
}

void glbp_ping_history_hear_agent(struct glbp_ping_history *pings, uint32_t age_ms, bool direct)
{
    if (pings->state == GLBP_PING_UNKNOWN ||
        pings->silent_ticks < GLBP_FILTERED_TICKS + age_ms / GLBP_TICK_MS)
        return;
    pings->state = direct ? GLBP_PING_UNKNOWN : GLBP_PING_UNREACHABLE;
    if (direct)
        pings->silent_ticks = 0;
}

bool glbp_ping_history_is_due(const struct glbp_ping_history *pings)
{
    bool filtered = pings->state == GLBP_PING_UNKNOWN && !pings->replied &&
                    pings->silent_ticks >= GLBP_FILTERED_TICKS;
    return !filtered || pings->silent_ticks % GLBP_FILTERED_TICKS == 0;
}

void glbp_ping_history_tick(struct glbp_ping_history *pings)
{
    pings->missed_ticks = pings->heard ? 0 : pings->missed_ticks + 1;
    pings->heard = false;
    if (pings->forwarder_ticks > 0)
        pings->forwarder_ticks--;
    if (pings->missed_ticks >= GLBP_SILENT_TICKS) {
        pings->stable_ticks = 0;
        pings->replied = false;
        if (pings->state == GLBP_PING_ANSWERING)
            pings->state = GLBP_PING_SILENT;
    } else if (++pings->stable_ticks >= GLBP_STABLE_TICKS && pings->replied) {
        pings->state = GLBP_PING_ANSWERING;
    }
    pings->silent_ticks = pings->state == GLBP_PING_ANSWERING ? 0 : pings->silent_ticks + 1;
}
