/* Counts consecutive check results. */
#include "agent/check/rise_fall.h"

bool glbp_rise_fall_record(struct glbp_rise_fall *judge, bool ok, uint32_t rise, uint32_t fall)
{
    enum glbp_verdict verdict = ok ? GLBP_VERDICT_UP : GLBP_VERDICT_DOWN;
    if (ok != judge->last_ok)
        judge->streak = 0;
    judge->last_ok = ok;
    /* Saturates, because a streak can last for years. */
    if (judge->streak < UINT32_MAX)
        judge->streak++;
    if (verdict == judge->verdict || judge->streak < (ok ? rise : fall))
        return false;
    /* The first verdict does not count as a change. */
    if (judge->verdict != GLBP_VERDICT_UNKNOWN)
        judge->changes++;
    judge->verdict = verdict;
    return true;
}

bool glbp_rise_fall_is_unsettled(const struct glbp_rise_fall *judge)
{
    switch (judge->verdict) {
    case GLBP_VERDICT_UP:
        return !judge->last_ok;
    case GLBP_VERDICT_DOWN:
        return judge->last_ok;
    case GLBP_VERDICT_UNKNOWN:
        break;
    }
    return true;
}
