/* Decides when a change of latency alone needs a new table (rule R1). Every client fetches each
 * version, so the change must be large, and must last. */
#include "proto/group/group.h"

/* How long a change must last. At the default check interval, one slow check has faded from the
 * smoothed latency by then, and a real change has settled. */
#define LASTING_MS 30000
/* Smaller changes are ignored, since a latency of a few milliseconds often doubles by chance. */
#define NOISE_US 20000

/* True if one latency is at least twice the other, beyond noise, or if only one is known. */
static bool differ_materially(uint32_t a_us, uint32_t b_us)
{
    uint32_t low_us = a_us < b_us ? a_us : b_us;
    uint32_t change_us = (a_us < b_us ? b_us : a_us) - low_us;
    if (low_us == 0)
        return change_us > 0;
    return change_us >= low_us && change_us >= NOISE_US;
}

void glbp_latency_update(struct glbp_group *group, struct glbp_member *member)
{
    if (group->role.state != GLBP_ACTIVE)
        return;
    const struct glbp_gateway *gateway = glbp_pool_find(&group->table, member->node);
    bool differs =
        gateway != NULL && differ_materially(gateway->latency_us, member->report.latency_us);

    /* While the reported latency is close to the table's, the time already waited counts back down
     * to 0. If it were reset instead, an occasional slow check could keep the high latency of a
     * cold start in the table for ever. */
    struct glbp_latency_wait *wait = &member->latency_wait;
    uint64_t now_ms = group->now.mono_ms;
    if (!differs && wait->due_ms != 0) {
        uint64_t waited_ms = now_ms + LASTING_MS - wait->due_ms;
        wait->undone_ms = now_ms + waited_ms;
        wait->due_ms = 0;
    } else if (differs && wait->due_ms == 0) {
        uint64_t waited_ms = wait->undone_ms > now_ms ? wait->undone_ms - now_ms : 0;
        wait->due_ms = now_ms + LASTING_MS - waited_ms;
        glbp_due_change(group); /* so that the table sets its timer */
    }
}

uint64_t glbp_latency_due_ms(const struct glbp_group *group)
{
    uint64_t next_ms = GLBP_NEVER_MS;
    for (size_t i = 0; i < group->members.n; i++) {
        uint64_t due_ms = group->members.all[i].latency_wait.due_ms;
        if (due_ms != 0 && due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}

void glbp_latency_published(struct glbp_group *group)
{
    for (size_t i = 0; i < group->members.n; i++)
        group->members.all[i].latency_wait = (struct glbp_latency_wait){.due_ms = 0};
}
