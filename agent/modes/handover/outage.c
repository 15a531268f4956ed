#include "agent/modes/handover/outage.h"

#include "proto/grace.h"

#define RELAPSE_MS 60000

/* Only a gateway that fails alone is remembered. After a deploy or a shared outage, all hosts would
 * otherwise reload at once in the next hiccup.
 *
 * Two shared faults are missed. One that is shorter than the check's interval may reach only some
 * hosts, which then count as failing alone. And panic mode keeps failed gateways in rotation, so
 * those that still fail when it ends get the shorter wait. */
static void classify(struct glbp_outage *outage, const struct glbp_outage_facts *facts)
{
    if (facts->has_weight && !facts->has_withdrawn) {
        if (outage->kind == GLBP_OUTAGE_ALONE)
            outage->relapse_until_ms = facts->now_ms + RELAPSE_MS;
        outage->kind = GLBP_OUTAGE_NONE;
    } else if (!facts->has_weight && !facts->other_has_weight) {
        outage->kind = GLBP_OUTAGE_SHARED;
        outage->relapse_until_ms = 0;
    } else if (facts->has_withdrawn && outage->kind != GLBP_OUTAGE_SHARED) {
        bool is_other = outage->kind == GLBP_OUTAGE_OTHER || facts->is_certain || facts->panics;
        outage->kind = is_other ? GLBP_OUTAGE_OTHER : GLBP_OUTAGE_ALONE;
    }
}

/* Hosts notice a shared fault one after another, and recover one after another. Without a wait, the
 * pages would gather on the last to fail, and then on the first to return. A gateway that flaps may
 * never fail for a whole wait, so its second failure gets none.
 *
 * A crash gets no wait either, so if all gateways crash together, the first to return gets all busy
 * pages. */
static uint32_t wait_ms(const struct glbp_outage *outage, const struct glbp_outage_facts *facts)
{
    bool has_relapsed =
        outage->kind == GLBP_OUTAGE_ALONE && facts->now_ms < outage->relapse_until_ms;
    if (facts->is_certain || has_relapsed)
        return 0;
    return facts->wait_ms + (outage->kind == GLBP_OUTAGE_SHARED ? GLBP_SHARED_OUTAGE_MS : 0);
}

bool glbp_outage_update(struct glbp_outage *outage, const struct glbp_outage_facts *facts)
{
    classify(outage, facts);
    if (facts->has_weight || !facts->other_has_weight || !facts->has_withdrawn) {
        outage->refuge_since_ms = 0;
        return false;
    }
    if (outage->refuge_since_ms == 0)
        outage->refuge_since_ms = facts->now_ms;
    return facts->now_ms - outage->refuge_since_ms >= wait_ms(outage, facts);
}
