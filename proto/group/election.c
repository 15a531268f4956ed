/* The election state machine, as a table of transitions (rules C6 to C8, L6).
 *
 * The first row whose state, trigger and guard match fires, and glbp_election_run() repeats that
 * until none does. Guards have no side effects. A row marked `tick` depends on silence, so it fires
 * only on a tick, when all pending datagrams have been read. Between ticks it is skipped, and a
 * tick becomes due at once. */
#include "proto/group/election.h"

#include <stdcountof.h>
#include <string.h>

/* ---- guards ---- */

static uint64_t window_ms(const struct glbp_group *group)
{
    return group->config.hello_ms < 1000 ? group->config.hello_ms : 1000;
}

static bool draining(const struct glbp_member *member)
{
    return glbp_has_flag(&member->report, GLBP_FLAG_DRAINING);
}

static bool always(struct glbp_group *)
{
    return true;
}

static bool no_socket(struct glbp_group *group)
{
    return group->link == GLBP_LINK_DOWN;
}

static bool duplicate(struct glbp_group *group)
{
    return group->senders.duplicate.present;
}

static bool usable(struct glbp_group *group)
{
    return group->link != GLBP_LINK_DOWN && !group->senders.duplicate.present;
}

/* The name of the node with the greatest claim; "" if there is none. */
static const char *leader(const struct glbp_group *group)
{
    return group->claims.present ? group->claims.avg : "";
}

static bool beaten(struct glbp_group *group)
{
    return strcmp(leader(group), group->me.node) != 0;
}

/* True if the leader's table names this node as the standby. */
static bool named(struct glbp_group *group)
{
    return group->claims.present && !group->gather.restored &&
           strcmp(group->table.stamp.avg, group->claims.avg) == 0 &&
           strcmp(group->table.head.standby, group->me.node) == 0;
}

static bool follows(struct glbp_group *group)
{
    return group->claims.present && !named(group);
}

/* When this node will have listened for a whole window without hearing a claim. */
static uint64_t listened_ms(const struct glbp_group *group)
{
    uint64_t since_ms = group->role.listen_ms;
    if (group->claims.ended_ms > since_ms)
        since_ms = group->claims.ended_ms;
    return since_ms + window_ms(group);
}

static bool no_avg(struct glbp_group *group)
{
    return !group->claims.present && group->now.mono_ms >= listened_ms(group);
}

/* True if no neighbour in Speak outranks this node. */
static bool ranks_first(struct glbp_group *group)
{
    const struct glbp_member *self = glbp_member_self(group);
    for (size_t i = 0; i < group->members.n; i++) {
        const struct glbp_member *member = &group->members.all[i];
        if (member->report.state == GLBP_SPEAK && member->alive && !member->self &&
            glbp_member_is_neighbour(group, member) && glbp_rank_cmp(member, self) > 0)
            return false;
    }
    return true;
}

/* True if this node should claim leadership, once it has fetched any newer table. */
static bool wants_claim(struct glbp_group *group)
{
    if (group->claims.present)
        return false;
    return group->role.state == GLBP_STANDBY ||
           (group->role.state == GLBP_SPEAK && ranks_first(group) &&
            group->now.mono_ms >= group->role.since_ms + window_ms(group));
}

static bool may_claim(struct glbp_group *group)
{
    return wants_claim(group) && glbp_fetch_done(group);
}

static const struct glbp_member *ready_standby(struct glbp_group *group)
{
    const struct glbp_member *member = glbp_member_find(group, group->table.head.standby);
    bool ready = member != NULL && !member->self && member->alive &&
                 member->report.state == GLBP_STANDBY && !draining(member);
    return ready ? member : NULL;
}

bool glbp_election_can_yield(struct glbp_group *group)
{
    return ready_standby(group) != NULL;
}

static bool drains_with_standby(struct glbp_group *group)
{
    return draining(glbp_member_self(group)) && ready_standby(group) != NULL;
}

static bool preempted(struct glbp_group *group)
{
    const struct glbp_member *member = ready_standby(group);
    return member != NULL && glbp_member_preempts(group, member);
}

/* ---- the transition table ---- */

#define IN(state) (1U << (state))
#define SPEAK     IN(GLBP_SPEAK)
#define STANDBY   IN(GLBP_STANDBY)
#define ACTIVE    IN(GLBP_ACTIVE)
#define SPEAKING  (IN(GLBP_LISTEN) | SPEAK | STANDBY | ACTIVE)

/* clang-format off */
static const struct glbp_election_row rows[] = {
    /* from                       trigger           guard                    to             why                 tick */
    {SPEAKING,                    GLBP_ON_SETTLE,   no_socket,               GLBP_INITIAL,  GLBP_WHY_NO_SOCKET, 0, "no usable socket"},
    {SPEAKING,                    GLBP_ON_SETTLE,   duplicate,               GLBP_INITIAL,  GLBP_WHY_DUPLICATE, 0, "the name is taken"},
    {IN(GLBP_INITIAL),            GLBP_ON_SETTLE,   usable,                  GLBP_LISTEN,   GLBP_WHY_SOCKET,    0, "socket usable, name free"},
    {IN(GLBP_LISTEN) | SPEAK,     GLBP_ON_SETTLE,   named,                   GLBP_STANDBY,  GLBP_WHY_NAMED,     0, "named by the AVG"},
    {SPEAK | STANDBY,             GLBP_ON_SETTLE,   follows,                 GLBP_LISTEN,   GLBP_WHY_AVG,       0, "an AVG that names another"},
    {IN(GLBP_LISTEN),             GLBP_ON_SETTLE,   no_avg,                  GLBP_SPEAK,    GLBP_WHY_NO_AVG,    1, "no AVG after its window"},
    {SPEAK,                       GLBP_ON_SETTLE,   may_claim,               GLBP_ACTIVE,   GLBP_WHY_ELECTED,   1, "end of window, highest rank"},
    {STANDBY,                     GLBP_ON_SETTLE,   may_claim,               GLBP_ACTIVE,   GLBP_WHY_AVG_LOST,  1, "no AVG"},
    {ACTIVE,                      GLBP_ON_SETTLE,   beaten,                  GLBP_LISTEN,   GLBP_WHY_BEATEN,    0, "a greater claim"},
    {ACTIVE,                      GLBP_ON_SETTLE,   drains_with_standby,     GLBP_LISTEN,   GLBP_WHY_DRAINING,  0, "draining, a standby is ready"},
    {ACTIVE,                      GLBP_ON_SETTLE,   preempted,               GLBP_LISTEN,   GLBP_WHY_PREEMPTS,  0, "the standby preempts"},
    {ACTIVE,                      GLBP_ON_RESIGN,   glbp_election_can_yield, GLBP_LISTEN,   GLBP_WHY_COMMAND,   0, "a standby is ready"},
    {SPEAK | STANDBY | ACTIVE,    GLBP_ON_STALL,    always,                  GLBP_LISTEN,   GLBP_WHY_STALLED,   0, "stalled for its hold"},
    {SPEAKING | IN(GLBP_INITIAL), GLBP_ON_SHUTDOWN, always,                  GLBP_DISABLED, GLBP_WHY_SHUTDOWN,  0, "shutting down"},
};
/* clang-format on */

const struct glbp_election_row *glbp_election_rows(size_t *ret_n)
{
    *ret_n = countof(rows);
    return rows;
}

/* True if a row leads from `from` to `to`. Disabled -> Initial, at startup, needs no row. */
static bool allowed(enum glbp_state from, enum glbp_state to)
{
    if (from == GLBP_DISABLED)
        return to == GLBP_INITIAL;
    for (size_t i = 0; i < countof(rows); i++)
        if ((rows[i].from & IN(from)) != 0 && rows[i].to == to)
            return true;
    return false;
}

/* ---- firing a transition ---- */

/* Adds to the event how the previous leader went: it fell silent, shut down or stepped down. */
static void explain_loss(struct glbp_group *group, struct glbp_event *event)
{
    const struct glbp_member *avg = glbp_member_find(group, group->claims.avg);
    if (avg == NULL)
        return;
    event->silent_ms = group->tick_ms - avg->claim.announced_ms;
    event->limit = avg->report.hold_ms;
    if (avg->resigned)
        event->reason = GLBP_WHY_AVG_RESIGNED;
    else if (avg->claim.since == 0)
        event->reason = GLBP_WHY_AVG_YIELDED;
}

static void explain(struct glbp_group *group, enum glbp_reason why, struct glbp_event *event)
{
    event->reason = why;
    if (why == GLBP_WHY_AVG_LOST) {
        memcpy(event->node, group->claims.avg, sizeof(event->node));
        explain_loss(group, event);
    } else if (why == GLBP_WHY_NAMED || why == GLBP_WHY_AVG || why == GLBP_WHY_BEATEN) {
        memcpy(event->node, group->claims.avg, sizeof(event->node));
    } else if (why == GLBP_WHY_PREEMPTS) {
        memcpy(event->node, group->table.head.standby, sizeof(event->node));
    } else if (why == GLBP_WHY_DUPLICATE) {
        memcpy(event->node, group->me.node, sizeof(event->node));
    } else if (why == GLBP_WHY_STALLED) {
        event->silent_ms = group->now.mono_ms - group->stall.begun_ms;
        event->limit = group->config.hold_ms;
    }
}

void glbp_election_set_state(struct glbp_group *group, enum glbp_state to, enum glbp_reason why)
{
    GLBP_ASSERT(allowed(group->role.state, to));
    struct glbp_event *event = glbp_emit(group, GLBP_EV_STATE);
    event->from = (uint8_t)group->role.state;
    event->to = (uint8_t)to;
    event->term = group->claims.term;
    explain(group, why, event);

    group->role.reason = *event;
    group->role.state = to;
    group->role.since_ms = group->now.mono_ms;
    group->role.changes++;
    glbp_member_self(group)->report.state = to;
    glbp_fetch_settle(group, false);
    if (to != GLBP_ACTIVE)
        glbp_claim_end(group);
    glbp_due_change(group);
    if (to >= GLBP_LISTEN)
        glbp_due_hello(group, 0);
}

static void hand_over(struct glbp_group *group, enum glbp_reason why)
{
    struct glbp_event *event = glbp_emit(group, GLBP_EV_RESIGN);
    event->reason = why;
    memcpy(event->node, group->table.head.standby, sizeof(event->node));
    /* Do not take leadership straight back by preempting (rule C8). */
    group->role.preempt_wait_ms = group->now.mono_ms;
    group->role.has_yielded = true;
    glbp_due_repeats(group, 2, 10);
}

bool glbp_election_may_preempt(const struct glbp_group *group)
{
    const struct glbp_group_config *config = &group->config;
    uint64_t wait_ms = group->role.has_yielded ? config->hold_ms : config->preempt_delay_ms;
    return config->preempt && group->now.mono_ms >= group->role.preempt_wait_ms + wait_ms;
}

void glbp_election_listen(struct glbp_group *group)
{
    group->role.listen_ms = group->now.mono_ms;
    glbp_due_solicits(group);
}

static void move(struct glbp_group *group, const struct glbp_election_row *row)
{
    enum glbp_state from = group->role.state;
    if (row->why == GLBP_WHY_COMMAND || row->why == GLBP_WHY_DRAINING ||
        row->why == GLBP_WHY_PREEMPTS)
        hand_over(group, row->why);
    if (row->to == GLBP_ACTIVE) {
        glbp_claim_begin(group);
        glbp_table_adopt(group, group->claims.term);
    }
    glbp_election_set_state(group, row->to, row->why);
    if (row->to == GLBP_LISTEN)
        glbp_election_listen(group);
    if (row->to == GLBP_LISTEN && from == GLBP_INITIAL) {
        group->role.preempt_wait_ms = group->now.mono_ms;
        group->role.has_yielded = false;
    }
    if (from == GLBP_ACTIVE || row->to == GLBP_ACTIVE)
        glbp_claim_settle(group);
}

static const struct glbp_election_row *firing_row(struct glbp_group *group,
                                                  enum glbp_trigger trigger)
{
    bool tick = group->tick_ms == group->now.mono_ms;
    for (size_t i = 0; i < countof(rows); i++) {
        const struct glbp_election_row *row = &rows[i];
        if ((row->from & IN(group->role.state)) == 0 || row->trigger != trigger ||
            !row->guard(group))
            continue;
        if (tick || !row->on_tick)
            return row;
        group->role.tick_wanted = true;
    }
    return NULL;
}

bool glbp_election_run(struct glbp_group *group, enum glbp_trigger trigger)
{
    unsigned moves = 0;
    group->role.tick_wanted = false;
    for (bool again = true; again;) {
        if (trigger == GLBP_ON_SETTLE)
            glbp_fetch_settle(group, wants_claim(group));
        const struct glbp_election_row *row = firing_row(group, trigger);
        if (row != NULL) {
            move(group, row);
            moves++;
            GLBP_ASSERT(moves < 2 * GLBP_STATES); /* the transitions must not form a cycle */
        }
        again = row != NULL && trigger == GLBP_ON_SETTLE;
    }
    return moves > 0;
}

/* ---- deadlines ---- */

/* Lowers *due_ms to at_ms, if that is earlier and still in the future. */
static void sooner(uint64_t now_ms, uint64_t at_ms, uint64_t *due_ms)
{
    if (at_ms > now_ms && at_ms < *due_ms)
        *due_ms = at_ms;
}

/* When the leader's claim expires, unless it is announced again. */
static uint64_t claim_expiry_ms(struct glbp_group *group)
{
    const struct glbp_member *avg = glbp_member_find(group, group->claims.avg);
    bool lives = group->claims.present && avg != NULL && !avg->self;
    return lives ? avg->claim.announced_ms + avg->report.hold_ms : GLBP_NEVER_MS;
}

uint64_t glbp_election_deadline_ms(struct glbp_group *group)
{
    uint64_t due_ms = group->role.tick_wanted ? group->now.mono_ms : GLBP_NEVER_MS;
    uint64_t now_ms = group->now.mono_ms;
    sooner(now_ms, claim_expiry_ms(group), &due_ms);
    if (group->role.state == GLBP_LISTEN)
        sooner(now_ms, listened_ms(group), &due_ms);
    if (group->role.state == GLBP_SPEAK)
        sooner(now_ms, group->role.since_ms + window_ms(group), &due_ms);
    if (group->fetch.on) {
        sooner(now_ms, group->fetch.next_ms, &due_ms);
        sooner(now_ms, group->fetch.until_ms, &due_ms);
    }
    return due_ms;
}
