/* Decides when the service signals nginx, and whether a reload has happened. Pure. */
#ifndef GLBP_HANDOVER_RELOADER_H
#define GLBP_HANDOVER_RELOADER_H

#include <sys/types.h>

#include "agent/modes/handover/messages.h"

#define GLBP_NGINX_WORKERS_MAX 1024 /* nginx starts no more processes than this */
#define GLBP_RELOAD_LIMIT_MS   5000 /* rule H4 */

/* nginx's processes at one moment. */
struct glbp_nginx_census {
    enum glbp_nginx_state state; /* READY, INACCESSIBLE or ABSENT; the last two have no workers */
    char detail[GLBP_HANDOVER_DETAIL_SIZE];
    size_t old_n; /* workers that are shutting down */
    size_t current_n;
    pid_t current[GLBP_NGINX_WORKERS_MAX];
};

/* Zeroed at first. */
struct glbp_reloader {
    struct glbp_handover_report report;
    uint64_t signalled;    /* the number of the last request for which nginx got a signal */
    uint64_t signalled_ms; /* when */
    struct glbp_nginx_census before; /* at that signal */
};

/* Brings the report up to date. Returns true if the caller must signal nginx now. */
bool glbp_reloader_step(struct glbp_reloader *reloader, const struct glbp_nginx_census *census,
                        const struct glbp_handover_request *request, uint64_t now_ms);

/* Whether a reload may be confirmed at any moment. */
bool glbp_reloader_is_waiting(const struct glbp_reloader *reloader, uint64_t now_ms);

#endif
