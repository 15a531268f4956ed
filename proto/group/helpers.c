/* Helpers for all parts of a group: events, random numbers, and new terms and incarnations. */
#include "proto/group/group.h"

#include <string.h>

struct glbp_event *glbp_emit(struct glbp_group *group, enum glbp_event_kind kind)
{
    struct glbp_output *out = group->out;
    struct glbp_event *event = &group->spare;
    if (out != NULL && out->events_n < GLBP_OUT_EVENTS)
        event = &out->events[out->events_n++];
    else if (out != NULL) /* there is no output during glbp_group_init() */
        out->events_dropped++;
    memset(event, 0, sizeof(*event));
    event->kind = kind;
    event->at = group->now;
    return event;
}

uint64_t glbp_group_random(struct glbp_group *group, uint64_t bound)
{
    /* splitmix64: public domain constants of Steele, Lea and Flood, 2014 */
    uint64_t z = (group->random += UINT64_C(0x9e3779b97f4a7c15));
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    z ^= z >> 31;
    return bound == 0 ? 0 : z % bound;
}

bool glbp_group_is_future(const struct glbp_group *group, uint64_t wall_ms)
{
    return wall_ms > group->now.wall_ms + GLBP_AHEAD_MAX_MS;
}

uint64_t glbp_group_later(struct glbp_group *group, uint64_t than)
{
    if (than < group->now.wall_ms)
        return group->now.wall_ms;
    uint64_t later = than + 1 + glbp_group_random(group, 1U << 16);
    return glbp_group_is_future(group, later) ? than + 1 : later;
}
