/* This node as a sender: its incarnation, the seq of each datagram, and its signing key. */
#include "proto/group/group.h"

#include <string.h>

void glbp_self_begin(struct glbp_group *group, uint64_t incarnation)
{
    struct glbp_self *me = &group->me;
    me->incarnation = incarnation;
    me->id = glbp_node_id(me->node, incarnation);
    me->seq = 1; /* 0 means none */
    memset(me->marks, 0, sizeof(me->marks));
    glbp_member_identify(group, glbp_member_self(group), incarnation);
}

void glbp_self_renew(struct glbp_group *group, uint64_t than, enum glbp_reason why)
{
    struct glbp_event *event = glbp_emit(group, GLBP_EV_INCARNATION);
    event->before = group->me.incarnation;
    event->reason = why;
    glbp_self_begin(group, glbp_group_later(group, than));
    event->value = group->me.incarnation;
    glbp_due_change(group);
    glbp_due_hello(group, 0);
}

void glbp_self_disown(struct glbp_group *group, uint64_t seq)
{
    if (seq >= group->me.seq)
        glbp_self_renew(group, group->me.incarnation, GLBP_WHY_NOT_OURS);
}

/* Records when the current seq is sent, at most eight times per hold (rule T3). */
static void mark(struct glbp_group *group)
{
    struct glbp_self *me = &group->me;
    uint64_t now_ms = group->now.mono_ms;
    size_t last = (me->mark + GLBP_SEQ_MARKS - 1) % GLBP_SEQ_MARKS;
    uint64_t step_ms = group->config.hold_ms / 8;
    if (me->marks[last].seq != 0 && now_ms < me->marks[last].mono_ms + step_ms)
        return;
    me->marks[me->mark].mono_ms = now_ms;
    me->marks[me->mark].seq = me->seq;
    me->mark = (me->mark + 1) % GLBP_SEQ_MARKS;
}

bool glbp_self_sent_recently(const struct glbp_group *group, uint64_t seq)
{
    const struct glbp_self *me = &group->me;
    uint64_t window_ms = 2 * (uint64_t)group->config.hold_ms;
    if (seq >= me->seq)
        return false;
    for (size_t i = 0; i < GLBP_SEQ_MARKS; i++)
        if (me->marks[i].seq != 0 && seq >= me->marks[i].seq &&
            me->marks[i].mono_ms + window_ms > group->now.mono_ms)
            return true;
    return false;
}

/* Hellos advertise only a node's newest key, so it is assumed to have the older ones too. If it has
 * removed the key that a third node still needs, it hears nobody and leads alone, until the others
 * have removed that key too. Following it at once would instead lock the third node out. */
void glbp_self_choose_key(struct glbp_group *group)
{
    struct glbp_self *me = &group->me;
    bool keyed = me->keyed_ms != 0 && group->now.mono_ms >= me->keyed_ms + group->config.hold_ms;
    uint32_t newest = group->config.key;
    bool alone = true;
    for (size_t i = 0; i < group->members.n; i++) {
        const struct glbp_member *member = &group->members.all[i];
        if (member->self || !member->heard_hello || (!member->alive && member->slot == 0))
            continue;
        alone = alone && !member->alive;
        uint32_t key = member->report.key;
        if (key == group->config.key && member->report.fingerprint != group->config.fingerprint)
            key--; /* a different key with the same id */
        if (key < newest && !(keyed && key == 0))
            newest = key;
    }
    if (newest == 0)
        me->keyed_ms = 0;
    else if (!alone && me->keyed_ms == 0)
        me->keyed_ms = group->now.mono_ms;
    me->newest_key = alone ? GLBP_KEY_ANY : newest;
}

struct glbp_send *glbp_self_reserve(struct glbp_group *group, enum glbp_kind kind)
{
    struct glbp_output *out = group->out;
    struct glbp_message *msg = &group->msg;
    if (out->sends_n == GLBP_OUT_SENDS)
        return NULL;
    msg->kind = kind;
    msg->group = group->config.id;
    memcpy(msg->node, group->me.node, sizeof(msg->node));
    msg->incarnation = group->me.incarnation;
    msg->seq = group->me.seq;
    msg->cluster = group->config.cluster;
    msg->id = group->me.id;
    struct glbp_send *send = &out->sends[out->sends_n];
    send->to_all = true;
    send->to_is_proven = false;
    send->every_key = false;
    return send;
}

void glbp_self_commit(struct glbp_group *group, struct glbp_send *send, int len)
{
    GLBP_ASSERT(len > 0);
    mark(group);
    send->len = (size_t)len;
    group->me.seq++;
    group->me.sent++;
    group->out->sends_n++;
}
