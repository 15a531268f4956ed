#include "agent/modes/forward/conflict.h"

#include <string.h>

#include "agent/modes/forward/ownership.h"

#define STREAK_CLAIMS      6
#define STREAK_MS          5000
#define CLUSTER_WARNING_MS 10000
#define FOREIGN_WARNING_MS 60000 /* other machines rarely repeat their claims */

/* Returns true once the streak is too long for a move or a healing partition. */
static bool extend_streak(struct glbp_conflict *conflict, uint64_t now_ms)
{
    if (now_ms >= conflict->last_ms + GLBP_SILENCE_MS)
        conflict->streak = 0;
    if (conflict->streak++ == 0)
        conflict->first_ms = now_ms;
    conflict->last_ms = now_ms;
    return conflict->streak >= STREAK_CLAIMS && now_ms >= conflict->first_ms + STREAK_MS;
}

static void describe_rivals(struct glbp_conflict *conflict)
{
    bool ordered = strcmp(conflict->latest, conflict->previous) < 0;
    (void)snprintf(conflict->warning, sizeof(conflict->warning),
                   "is announced by both %s and %s; check for another cluster with this address, "
                   "or a partition",
                   ordered ? conflict->latest : conflict->previous,
                   ordered ? conflict->previous : conflict->latest);
}

void glbp_conflict_hear(struct glbp_conflict *conflict, const struct glbp_packet *claim,
                        bool outsider, uint64_t now_ms)
{
    char sender[GLBP_MAC_TEXT_SIZE];
    glbp_packet_sender_text(claim, sender);

    if (claim->reason == GLBP_HOLD_FOREIGN) {
        (void)snprintf(conflict->warning, sizeof(conflict->warning),
                       "is also in use by another machine (%s); release it there", sender);
        conflict->until_ms = now_ms + FOREIGN_WARNING_MS;
        return;
    }

    bool changed = strcmp(sender, conflict->latest) != 0;
    if (changed) {
        memcpy(conflict->previous, conflict->latest, sizeof(sender));
        memcpy(conflict->latest, sender, sizeof(sender));
    }
    if ((!changed && !outsider) || !extend_streak(conflict, now_ms))
        return;

    bool reported = now_ms < conflict->until_ms;
    conflict->until_ms = now_ms + CLUSTER_WARNING_MS;
    if (reported)
        return; /* keep the text, because the agent would log each change of it */

    if (changed)
        describe_rivals(conflict);
    else
        (void)snprintf(conflict->warning, sizeof(conflict->warning),
                       "is announced by a forwarder outside this pool (%s); check for another "
                       "cluster with this address",
                       sender);
}

void glbp_conflict_expect_move(struct glbp_conflict *conflict)
{
    conflict->streak = 0;
}
