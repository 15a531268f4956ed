/* The agent's record of the handover service on its host (rule H5). Pure. */
#ifndef GLBP_HANDOVER_LINK_H
#define GLBP_HANDOVER_LINK_H

#include "agent/modes/handover/messages.h"

#define GLBP_HANDOVER_SILENCE_MS 3000 /* after which a connected service counts as hung */
#define GLBP_HANDOVER_WARNING_MS 4000 /* in which the service or nginx may restart unreported */

/* Zeroed at first. */
struct glbp_handover_link {
    enum {
        GLBP_HANDOVER_UNUSED, /* no service has reported, or it has signed off */
        GLBP_HANDOVER_CONNECTED,
        GLBP_HANDOVER_LOST,
    } presence;
    struct glbp_handover_report report; /* the last one */
    uint64_t reported_ms;
    uint64_t changed_ms; /* when `presence` or report.state last changed */
};

void glbp_handover_link_take(struct glbp_handover_link *link,
                             const struct glbp_handover_report *report, uint64_t now_ms);

/* Notices a service that has died or hangs. is_open: the connection of its last report. */
void glbp_handover_link_watch(struct glbp_handover_link *link, bool is_open, uint64_t now_ms);

/* Whether a reload that is requested now can be expected to happen. */
bool glbp_handover_link_can_act(const struct glbp_handover_link *link);

/* Whether the service reports that nginx is not running. */
bool glbp_handover_link_lacks_nginx(const struct glbp_handover_link *link);

/* Whether the present state has lasted for longer than a restart takes. */
bool glbp_handover_link_is_steady(const struct glbp_handover_link *link, uint64_t now_ms);

/* The keyword for /status, such as "ready" or "lost". */
const char *glbp_handover_link_state_name(const struct glbp_handover_link *link);

#endif
