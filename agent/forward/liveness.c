#include "agent/forward/liveness.h"

void glbp_liveness_hear(struct glbp_ping_liveness *liveness, bool is_reply)
{
    liveness->heard = true;
    if (is_reply)
        liveness->replied = true;
    else
        liveness->forwarder_ticks = GLBP_STABLE_TICKS;
}

void glbp_liveness_hear_agent(struct glbp_ping_liveness *liveness, uint32_t age_ms, bool direct)
{
    if (liveness->state != GLBP_LIVENESS_UNKNOWN &&
        liveness->silent_ticks >= GLBP_FILTERED_TICKS + age_ms / GLBP_TICK_MS)
        liveness->state = direct ? GLBP_LIVENESS_UNKNOWN : GLBP_LIVENESS_UNREACHABLE;
}

void glbp_liveness_tick(struct glbp_ping_liveness *liveness)
{
    liveness->missed_ticks = liveness->heard ? 0 : liveness->missed_ticks + 1;
    liveness->heard = false;
    if (liveness->forwarder_ticks > 0)
        liveness->forwarder_ticks--;
    if (liveness->missed_ticks >= GLBP_SILENT_TICKS) {
        liveness->stable_ticks = 0;
        liveness->replied = false;
        if (liveness->state == GLBP_LIVENESS_ANSWERING)
            liveness->state = GLBP_LIVENESS_SILENT;
    } else if (++liveness->stable_ticks >= GLBP_STABLE_TICKS && liveness->replied) {
        liveness->state = GLBP_LIVENESS_ANSWERING;
    }
    liveness->silent_ticks =
        liveness->state == GLBP_LIVENESS_ANSWERING ? 0 : liveness->silent_ticks + 1;
}
