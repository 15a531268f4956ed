/* Before this node claims leadership, fetches the newest table that a live member has, so that
 * gateways keep their slots (rule C10). */
#include "proto/group/group.h"

#define EVERY_MS 100

/* True if `a` should get the next request rather than `b`, which has the same table. Prefers the
 * one heard last, but not twice in a row, because it may have died since. */
static bool is_next(const struct glbp_group *group, const struct glbp_member *a,
                    const struct glbp_member *b)
{
    if (a->id == group->fetch.id || b->id == group->fetch.id)
        return b->id == group->fetch.id;
    return a->direct_ms > b->direct_ms;
}

/* The live member with the newest table, or NULL if none is newer than this node's. */
static const struct glbp_member *ahead(const struct glbp_group *group)
{
    const struct glbp_member *best = NULL;
    for (size_t i = 0; i < group->members.n; i++) {
        const struct glbp_member *member = &group->members.all[i];
        if (member->self || !member->heard_hello || !member->alive)
            continue;
        int order =
            glbp_stamp_cmp(&member->report.stamp, best ? &best->report.stamp : &group->table.stamp);
        if (order > 0 || (order == 0 && best && is_next(group, member, best)))
            best = member;
    }
    return best;
}

bool glbp_fetch_done(const struct glbp_group *group)
{
    return ahead(group) == NULL || (group->fetch.on && group->now.mono_ms >= group->fetch.until_ms);
}

void glbp_fetch_settle(struct glbp_group *group, bool wanted)
{
    const struct glbp_member *best = wanted ? ahead(group) : NULL;
    uint64_t now_ms = group->now.mono_ms;
    if (best == NULL) {
        group->fetch.on = false;
        return;
    }
    if (!group->fetch.on) {
        group->fetch.on = true;
        group->fetch.until_ms = now_ms + GLBP_FETCH_MAX_MS;
        group->fetch.next_ms = now_ms;
    }
    if (now_ms >= group->fetch.next_ms) {
        group->fetch.id = best->id;
        group->fetch.next_ms = now_ms + EVERY_MS;
        glbp_due_want_table(group, best->id);
    }
}
