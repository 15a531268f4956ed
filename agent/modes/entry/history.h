/* Recent failures of the gateways, by which a runner recognizes a flapping holder (rule E12). Pure.
 */
#ifndef GLBP_ENTRY_HISTORY_H
#define GLBP_ENTRY_HISTORY_H

#include "agent/modes/entry/view.h"

/* Times are GLBP_NEVER_MS while they do not apply. */
struct glbp_entry_record {
    uint64_t in_rotation_since_ms;
    uint64_t failed_ms, failed_before_ms; /* when its last two failures began */
};

/* A record for each listed value of the newest view, in the same order. */
struct glbp_entry_history {
    struct glbp_entry_record records[GLBP_MEMBERS_MAX];
};

/* Takes the view that follows `old`. The first `old` has an obstacle, which clears the history. */
void glbp_entry_history_note(struct glbp_entry_history *history, const struct glbp_entry_view *old,
                             const struct glbp_entry_view *view, uint64_t now_ms);

/*
 * If `holder` is failing for the second time within a minute, returns the value of a gateway that
 * has stayed healthy, preferably this host's. Otherwise returns NULL. `view` is the newest one.
 */
const char *glbp_entry_history_refuge(const struct glbp_entry_history *history,
                                      const struct glbp_entry_view *view, const char *holder,
                                      uint64_t now_ms);

#endif
