#include "agent/modes/handover/reloader.h"

#include <string.h>

/* Rule H6: old workers, in multiples of the current ones. */
#define GENERATIONS_WARNING 6
#define GENERATIONS_MAX     8

#define HELPER_PROCESSES 4 /* the cache manager and loader, before and after a reload */

static bool is_current(const struct glbp_nginx_census *census, pid_t worker)
{
    for (size_t i = 0; i < census->current_n; i++)
        if (census->current[i] == worker)
            return true;
    return false;
}

/* Rule H4. One new worker proves nothing, since nginx also replaces a worker that has crashed. A
 * worker that hangs never becomes an old one, so the reload counts as failed until it continues or
 * is killed. */
static bool has_replaced_workers(const struct glbp_nginx_census *before,
                                 const struct glbp_nginx_census *census)
{
    for (size_t i = 0; i < before->current_n; i++)
        if (is_current(census, before->current[i]))
            return false;
    return census->current_n > 0;
}

static bool has_generations(const struct glbp_nginx_census *census, size_t generations)
{
    return census->old_n >= generations * census->current_n;
}

/* Rule H6. A reload for which nginx has no room would retire the workers and start none. */
static bool may_reload(const struct glbp_nginx_census *census, bool for_drain)
{
    return census->old_n + 2 * census->current_n + HELPER_PROCESSES <= GLBP_NGINX_WORKERS_MAX &&
           (for_drain || !has_generations(census, GENERATIONS_MAX));
}

/* A service that restarts forgets that a reload has failed. It tries again if the reload is still
 * due; otherwise the warning ends. */
static enum glbp_nginx_state find_state(const struct glbp_reloader *reloader,
                                        const struct glbp_nginx_census *census, bool is_waiting)
{
    if (census->state != GLBP_NGINX_READY)
        return census->state;
    /* During a reload, the workers of two generations may look current, or none. */
    if (is_waiting)
        return reloader->report.state;
    if (census->current_n == 0) /* it is starting or quitting */
        return GLBP_NGINX_ABSENT;
    if (reloader->report.confirmed < reloader->signalled)
        return GLBP_NGINX_UNCONFIRMED;
    if (!may_reload(census, false))
        return GLBP_NGINX_FULL;
    return has_generations(census, GENERATIONS_WARNING) ? GLBP_NGINX_CROWDED : GLBP_NGINX_READY;
}

bool glbp_reloader_is_waiting(const struct glbp_reloader *reloader, uint64_t now_ms)
{
    return reloader->report.confirmed < reloader->signalled &&
           now_ms - reloader->signalled_ms < GLBP_RELOAD_LIMIT_MS;
}

bool glbp_reloader_step(struct glbp_reloader *reloader, const struct glbp_nginx_census *census,
                        const struct glbp_handover_request *request, uint64_t now_ms)
{
    struct glbp_handover_report *report = &reloader->report;
    if (has_replaced_workers(&reloader->before, census))
        report->confirmed = reloader->signalled;
    bool is_waiting = glbp_reloader_is_waiting(reloader, now_ms);
    report->state = find_state(reloader, census, is_waiting);
    report->old_workers = (uint32_t)census->old_n;
    memcpy(report->detail, census->detail, sizeof(report->detail));

    if (request->number <= reloader->signalled || is_waiting || census->current_n == 0 ||
        !may_reload(census, request->for_drain))
        return false;
    reloader->signalled = request->number;
    reloader->signalled_ms = now_ms;
    reloader->before = *census;
    return true;
}
