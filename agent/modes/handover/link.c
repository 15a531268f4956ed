#include "agent/modes/handover/link.h"

void glbp_handover_link_take(struct glbp_handover_link *link,
                             const struct glbp_handover_report *report, uint64_t now_ms)
{
    if (link->presence != GLBP_HANDOVER_CONNECTED || link->report.state != report->state)
        link->changed_ms = now_ms;
    link->presence = report->exiting ? GLBP_HANDOVER_UNUSED : GLBP_HANDOVER_CONNECTED;
    link->report = *report;
    link->reported_ms = now_ms;
}

void glbp_handover_link_watch(struct glbp_handover_link *link, bool is_open, uint64_t now_ms)
{
    bool is_silent = now_ms - link->reported_ms > GLBP_HANDOVER_SILENCE_MS;
    if (link->presence == GLBP_HANDOVER_CONNECTED && (!is_open || is_silent)) {
        link->presence = GLBP_HANDOVER_LOST;
        link->changed_ms = now_ms;
    }
}

bool glbp_handover_link_can_act(const struct glbp_handover_link *link)
{
    return link->presence == GLBP_HANDOVER_CONNECTED &&
           (link->report.state == GLBP_NGINX_READY || link->report.state == GLBP_NGINX_CROWDED);
}

bool glbp_handover_link_lacks_nginx(const struct glbp_handover_link *link)
{
    return link->presence == GLBP_HANDOVER_CONNECTED && link->report.state == GLBP_NGINX_ABSENT;
}

bool glbp_handover_link_is_steady(const struct glbp_handover_link *link, uint64_t now_ms)
{
    return now_ms >= link->changed_ms + GLBP_HANDOVER_WARNING_MS;
}

const char *glbp_handover_link_state_name(const struct glbp_handover_link *link)
{
    static const char *const names[] = {
        [GLBP_NGINX_READY] = "ready",
        [GLBP_NGINX_CROWDED] = "crowded",
        [GLBP_NGINX_FULL] = "full",
        [GLBP_NGINX_UNCONFIRMED] = "failed",
        [GLBP_NGINX_INACCESSIBLE] = "no_access",
        [GLBP_NGINX_ABSENT] = "no_nginx",
    };
    return link->presence == GLBP_HANDOVER_LOST ? "lost" : names[link->report.state];
}
