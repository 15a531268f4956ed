/* Forwards hellos, hop by hop, to a leader that does not hear their sender (rule G10). */
#include "proto/group/group.h"

#define HOPS_MAX 16 /* routes may loop briefly while they change */

/* The leader if it is a neighbour, otherwise the neighbour that delivered its claim, or NULL. */
static const struct glbp_member *next_hop(struct glbp_group *group)
{
    const struct glbp_member *avg = glbp_member_find(group, group->claims.avg);
    if (!group->claims.present || avg == NULL || avg->self)
        return NULL;
    if (glbp_member_is_neighbour(group, avg))
        return avg;
    const struct glbp_member *via = glbp_member_find_id(group, group->claims.greatest.via);
    return via != NULL && !via->self && glbp_member_is_neighbour(group, via) ? via : NULL;
}

void glbp_relay_forward(struct glbp_group *group)
{
    struct glbp_message *msg = &group->msg;
    const struct glbp_member *to = msg->hops < HOPS_MAX ? next_hop(group) : NULL;
    struct glbp_send *send = to != NULL ? glbp_self_reserve(group, GLBP_RELAY) : NULL;
    if (send == NULL)
        return; /* no retry: the next hello is relayed too */
    int len = glbp_relay_pack(msg, send->payload, sizeof(send->payload));
    if (len < 0)
        return;
    send->to_all = false;
    send->to = to->report.addr;
    glbp_self_commit(group, send, len);
}

void glbp_relay_begin(struct glbp_group *group)
{
    const struct glbp_member *avg = glbp_member_find(group, group->claims.avg);
    struct glbp_message *msg = &group->msg;
    uint8_t hello[GLBP_PAYLOAD_MAX];
    if (!group->claims.present || avg == NULL || avg->self ||
        glbp_member_hears_us(group, avg, 2 * (uint64_t)group->config.hello_ms))
        return;
    msg->seq = group->me.seq;
    msg->heard_n = msg->ask_n = msg->unproven_n = 0;
    msg->follows.present = msg->echo.present = false;
    int len = glbp_message_pack(msg, hello, sizeof(hello));
    if (len < 0)
        return;
    msg->relayed = hello;
    msg->relayed_len = (size_t)len;
    msg->hops = 0;
    glbp_relay_forward(group);
    msg->relayed = nullptr; /* `hello` ends with this call */
}
