/* Tells a holder that keeps failing from an outage that all gateways share (rule E12). */
#include "agent/modes/entry/history.h"

#include <string.h>
#include <sys/param.h>

#include "proto/core.h"

#define RECENT_MS 60000

void glbp_entry_history_note(struct glbp_entry_history *history, const struct glbp_entry_view *old,
                             const struct glbp_entry_view *view, uint64_t now_ms)
{
    /* No gateway is known to have stayed healthy while there was no view, or in an outage of all.
     */
    bool continues = old->health_known && view->health_known;
    bool same_hosts = glbp_values_equal(&old->listed, &view->listed);

    for (size_t i = 0; i < view->listed.n; i++) {
        struct glbp_entry_record *record = &history->records[i];
        const char *value = view->listed.items[i];
        if (!continues || !same_hosts) {
            record->in_rotation_since_ms = GLBP_NEVER_MS;
            record->failed_ms = record->failed_before_ms = GLBP_NEVER_MS;
        }

        if (glbp_values_has(&view->rotation, value)) {
            record->in_rotation_since_ms = MIN(record->in_rotation_since_ms, now_ms);
            continue;
        }

        if (record->in_rotation_since_ms != GLBP_NEVER_MS &&
            glbp_values_has(&view->failing, value)) {
            record->failed_before_ms = record->failed_ms;
            record->failed_ms = now_ms;
        }
        record->in_rotation_since_ms = GLBP_NEVER_MS;
    }
}

static bool is_recent(uint64_t then_ms, uint64_t now_ms)
{
    return then_ms != GLBP_NEVER_MS && now_ms <= then_ms + RECENT_MS;
}

const char *glbp_entry_history_refuge(const struct glbp_entry_history *history,
                                      const struct glbp_entry_view *view, const char *holder,
                                      uint64_t now_ms)
{
    if (!glbp_values_has(&view->failing, holder))
        return NULL;
    size_t at = glbp_name_bound(view->listed.items, view->listed.n, GLBP_VALUE_SIZE, holder);
    uint64_t first_failure_ms = history->records[at].failed_before_ms;
    if (!is_recent(first_failure_ms, now_ms))
        return NULL;
    const char *refuge = NULL;
    for (size_t i = 0; i < view->listed.n; i++) {
        const struct glbp_entry_record *record = &history->records[i];
        /* A gateway that failed shortly before the holder may have noticed the same outage first.
         */
        bool stayed_healthy = record->in_rotation_since_ms <= first_failure_ms &&
                              !is_recent(record->failed_ms, now_ms);
        if (stayed_healthy && (refuge == NULL || strcmp(view->listed.items[i], view->own) == 0))
            refuge = view->listed.items[i];
    }
    return refuge;
}
