#include "agent/modes/handover/stage.h"

#include <string.h>

#include "proto/group/pool.h"

/* Where a page goes when nginx closes its connection. */
enum destination {
    GOES_UNKNOWN,   /* or the wait of rule H9 is not over */
    GOES_HERE,      /* the gateway is in rotation */
    GOES_BACK,      /* it is not, but new connections still come to this host */
    GOES_ELSEWHERE, /* to a gateway in rotation */
};

/* Rule H1. A leader also lists a healthy gateway as down, such as after a pause of its link or a
 * restart of its agent, so the table alone is no reason to reload. */
static bool has_withdrawn(const struct glbp_report *report)
{
    if (glbp_has_flag(report, GLBP_FLAG_DRAINING))
        return true;
    return !glbp_has_flag(report, GLBP_FLAG_UNCHECKED) &&
           (!glbp_has_flag(report, GLBP_FLAG_HEALTHY) || report->weight == 0);
}

/* Rule H1. The forwarder needs a moment to follow the table. A page that came back in that moment
 * would reach a new worker, and stay. The router keeps sending a released address here until
 * another host announces it, which matters unless this one steers those connections away. */
static bool takes_connections(const struct glbp_holders *holders)
{
    for (size_t i = 0; holders != NULL && i < holders->n; i++)
        if (holders->items[i].local || (holders->items[i].node[0] == '\0' && !holders->steers))
            return true;
    for (size_t i = 0; holders != NULL && i < holders->hosts_n; i++)
        if (holders->hosts[i].local && holders->hosts[i].buckets > 0)
            return true;
    return false;
}

/* Rule H9. Only a gateway that has failed its checks offers a panic weight (rule G16). */
static bool is_certain(const struct glbp_handover_facts *facts)
{
    return glbp_has_flag(facts->report, GLBP_FLAG_DRAINING) || facts->report->panic_weight == 0 ||
           glbp_grace_is_closed(facts->checks_grace);
}

static struct glbp_outage_facts describe_outage(const struct glbp_handover_facts *facts)
{
    struct glbp_outage_facts outage = {
        .panics = (facts->table->head.flags & GLBP_HEAD_PANIC) != 0,
        .has_withdrawn = has_withdrawn(facts->report),
        .is_certain = is_certain(facts),
        .wait_ms = facts->wait_ms,
        .now_ms = facts->now_ms,
    };
    for (size_t i = 0; i < facts->table->n; i++) {
        const struct glbp_gateway *gateway = &facts->table->gateways[i];
        if (glbp_pool_weight(facts->table, gateway) == 0)
            continue;
        if (strcmp(gateway->node, facts->node) == 0)
            outage.has_weight = true;
        else
            outage.other_has_weight = true;
    }
    return outage;
}

/* Rule H1. The first report after a change of the table only fetches that table. The second shows
 * what the forwarder has made of it. */
static bool has_forwarder_followed(const struct glbp_handover *handover,
                                   const struct glbp_handover_facts *facts)
{
    return facts->holders == NULL || facts->reports >= handover->reports_before + 2;
}

static enum destination track_destination(struct glbp_handover *handover,
                                          const struct glbp_handover_facts *facts)
{
    if (facts->table == NULL)
        return GOES_UNKNOWN;
    const struct glbp_outage_facts outage = describe_outage(facts);
    bool should_move = glbp_outage_update(&handover->outage, &outage);
    if (outage.has_weight || !outage.other_has_weight) {
        handover->reports_before = facts->reports;
        return outage.has_weight ? GOES_HERE : GOES_BACK;
    }
    if (takes_connections(facts->holders))
        return GOES_BACK;
    return should_move && has_forwarder_followed(handover, facts) ? GOES_ELSEWHERE : GOES_UNKNOWN;
}

/* An agent that restarts while its gateway is out of rotation cannot tell that from a boot. Until
 * the gateway is back or drained, it requests no reload, and has forgotten a confirmed one. */
static bool needs_reload(const struct glbp_handover *handover, bool cached)
{
    return handover->stage == GLBP_STAGE_SERVING ||
           (handover->stage != GLBP_STAGE_IDLE && handover->repeats && !cached);
}

void glbp_handover_update(struct glbp_handover *handover, const struct glbp_handover_facts *facts)
{
    enum destination destination = track_destination(handover, facts);
    /* Rule H2: pages may come back, so an earlier reload is void. */
    if (destination == GOES_HERE ||
        (destination == GOES_BACK && handover->stage != GLBP_STAGE_IDLE))
        handover->stage = GLBP_STAGE_SERVING;
    if (destination == GOES_ELSEWHERE && handover->stage != GLBP_STAGE_DONE &&
        glbp_handover_link_lacks_nginx(facts->link))
        handover->stage = GLBP_STAGE_IDLE;
    if (destination == GOES_ELSEWHERE && needs_reload(handover, facts->cached)) {
        handover->stage = GLBP_STAGE_DUE;
        handover->request.number = facts->next_request;
        handover->repeats = facts->cached;
    }
    handover->request.for_drain = glbp_has_flag(facts->report, GLBP_FLAG_DRAINING);
    if (handover->stage == GLBP_STAGE_DUE &&
        facts->link->report.confirmed >= handover->request.number)
        handover->stage = GLBP_STAGE_DONE;
}

/* Rule H7. After an agent's restart nothing is known of the pages, and a failed reload deserves
 * another try. */
void glbp_handover_note_drain(struct glbp_handover *handover)
{
    if (handover->stage != GLBP_STAGE_DONE)
        handover->stage = GLBP_STAGE_SERVING;
}

/* Forwarders remember the long period while a gateway stays down. So the reset comes only after
 * hang_grace_ms if a reload becomes void and the next one fails or is not allowed, or if the
 * group's clients do not pass the one nginx that the service reloads. If the group also has an
 * entry, the short period keeps that on a crashed gateway too (rule E11). */
enum glbp_grace glbp_handover_grace(const struct glbp_handover *handover,
                                    const struct glbp_handover_link *link)
{
    if (handover->stage == GLBP_STAGE_DONE)
        return GLBP_GRACE_LONG;
    if (handover->stage != GLBP_STAGE_IDLE && glbp_handover_link_can_act(link))
        return GLBP_GRACE_SHORT;
    return GLBP_GRACE_NONE;
}

/* A drain with DNS records ends right after its second reload, so a browser's unused HTTP/1.1
 * connection may still be open then. */
bool glbp_handover_is_pending(const struct glbp_handover *handover,
                              const struct glbp_handover_link *link)
{
    if (link->presence == GLBP_HANDOVER_UNUSED || glbp_handover_link_lacks_nginx(link))
        return false;
    return handover->stage == GLBP_STAGE_DONE ? handover->repeats
                                              : handover->stage != GLBP_STAGE_IDLE;
}
