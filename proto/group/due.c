/* Schedules hellos (rules L1 and L5), and flags the work that a change of members causes. */
#include "proto/group/group.h"

#define HELLO_SPACING_MS 10
#define SOLICIT_GAP_MS   100
#define SOLICITS         3

void glbp_due_hello(struct glbp_group *group, uint64_t delay_ms)
{
    struct glbp_due *due = &group->due;
    uint64_t at_ms = group->now.mono_ms + delay_ms;
    if (due->sent_ms != 0 && at_ms < due->sent_ms + HELLO_SPACING_MS)
        at_ms = due->sent_ms + HELLO_SPACING_MS;
    if (at_ms < due->soon_ms)
        due->soon_ms = at_ms;
}

void glbp_due_hello_spread(struct glbp_group *group)
{
    uint64_t spread_ms = 2 * (uint64_t)group->members.n;
    if (spread_ms > group->config.hello_ms / 4)
        spread_ms = group->config.hello_ms / 4;
    glbp_due_hello(group, glbp_group_random(group, spread_ms + 1));
}

void glbp_due_repeats(struct glbp_group *group, uint32_t n, uint64_t delay_ms)
{
    group->due.repeats = n;
    group->due.repeat_ms = group->now.mono_ms + delay_ms;
}

void glbp_due_solicits(struct glbp_group *group)
{
    group->due.solicits = SOLICITS;
    glbp_due_hello(group, 0);
}

void glbp_due_want_table(struct glbp_group *group, uint64_t id)
{
    group->due.want_id = id;
    glbp_due_hello(group, 0);
}

void glbp_due_change(struct glbp_group *group)
{
    group->due.members = group->due.table = group->due.probes = true;
}

void glbp_due_probes(struct glbp_group *group)
{
    group->due.probes = true;
}

bool glbp_due_take(bool *due)
{
    bool was = *due;
    *due = false;
    return was;
}

uint64_t glbp_due_hello_ms(const struct glbp_group *group)
{
    const struct glbp_due *due = &group->due;
    bool speaks = group->role.state >= GLBP_LISTEN;
    uint64_t at_ms = GLBP_NEVER_MS;
    if (speaks)
        at_ms = due->soon_ms < due->hello_ms ? due->soon_ms : due->hello_ms;
    if ((speaks || group->shutdown.on) && due->repeats > 0 && due->repeat_ms < at_ms)
        at_ms = due->repeat_ms;
    return at_ms;
}

/* Schedules the next hello after one was sent, with 10% jitter. */
static void plan_hello(struct glbp_group *group)
{
    struct glbp_due *due = &group->due;
    uint64_t now_ms = group->now.mono_ms;
    uint64_t hello_ms = group->config.hello_ms;
    due->sent_ms = now_ms;
    due->soon_ms = GLBP_NEVER_MS;
    due->hello_ms = now_ms + hello_ms - hello_ms / 10 + glbp_group_random(group, hello_ms / 5 + 1);
    if (due->solicits > 0 && --due->solicits > 0)
        due->soon_ms = now_ms + SOLICIT_GAP_MS;
}

void glbp_due_sent(struct glbp_group *group)
{
    struct glbp_due *due = &group->due;
    uint64_t now_ms = group->now.mono_ms;
    if (due->repeats > 0 && now_ms >= due->repeat_ms) {
        due->repeats--;
        due->repeat_ms = now_ms + (due->repeats == 2 ? 10 : 20);
    }
    due->want_id = 0;
    if (!group->shutdown.on)
        plan_hello(group);
}
