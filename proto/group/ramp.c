/* Slow start (rule G17). Only the leader can tell a returning gateway from a restarting agent, so
 * the leader applies it. The progress is part of the table, and the next leader resumes there. */
#include "proto/group/group.h"

#include <string.h>

/* True if the gateway drains, is unhealthy or has failed its probes, and so needs a slow start when
 * it returns. One that is `down` only because it has no result yet does not count: its agent may
 * merely have restarted. */
static bool is_cold(const struct glbp_member *member, const struct glbp_gateway *gateway)
{
    if (gateway->state != GLBP_GATEWAY_DOWN)
        return gateway->state == GLBP_GATEWAY_DRAINING;
    return member->probing.failed ||
           !glbp_has_flag(&member->report, GLBP_FLAG_HEALTHY | GLBP_FLAG_UNCHECKED);
}

/* True if the current table has neither the gateway's name nor its URL. Always false during a
 * leader's first hold, since the gateways that it finds then were probably running already. */
static bool is_new(const struct glbp_group *group, const struct glbp_gateway *gateway)
{
    if (group->now.mono_ms < group->role.since_ms + group->config.hold_ms ||
        glbp_pool_find(&group->table, gateway->node) != NULL)
        return false;
    for (size_t i = 0; i < group->table.n; i++)
        if (strcmp(group->table.gateways[i].url, gateway->url) == 0)
            return false; /* only its agent has a new name (rule G6) */
    return true;
}

/* Takes the steps that are due. Returns when the next one is. */
static uint64_t advance(const struct glbp_group *group, struct glbp_ramp *ramp)
{
    uint64_t step_ms = group->config.slow_start_ms / (GLBP_RAMP_STEPS - 1);
    if (ramp->since_ms == 0)
        ramp->since_ms = group->now.mono_ms;
    while (ramp->step != 0 && ramp->since_ms + step_ms <= group->now.mono_ms) {
        ramp->since_ms += step_ms;
        ramp->step = (uint8_t)((ramp->step + 1) % GLBP_RAMP_STEPS);
    }
    return ramp->step == 0 ? GLBP_NEVER_MS : ramp->since_ms + step_ms;
}

static uint64_t apply_one(struct glbp_group *group, struct glbp_gateway *gateway)
{
    struct glbp_member *member = glbp_member_find(group, gateway->node);
    struct glbp_ramp *ramp = &member->ramp;
    if (group->config.slow_start_ms == 0 || glbp_pool_is_reserve(gateway))
        *ramp = (struct glbp_ramp){.step = 0};
    else if (is_cold(member, gateway) || is_new(group, gateway))
        *ramp = (struct glbp_ramp){.step = 1};

    bool in_rotation =
        gateway->state == GLBP_GATEWAY_ACTIVE || gateway->state == GLBP_GATEWAY_SUSPECT;
    uint64_t due_ms = in_rotation ? advance(group, ramp) : GLBP_NEVER_MS;
    gateway->ramp_step = ramp->step;
    gateway->full_weight = ramp->step == 0 ? 0 : gateway->weight;
    if (in_rotation && ramp->step != 0) /* rounded up, so never to 0 */
        gateway->weight = (gateway->weight * ramp->step + GLBP_RAMP_STEPS - 1) / GLBP_RAMP_STEPS;
    return due_ms;
}

uint64_t glbp_ramp_apply(struct glbp_group *group)
{
    struct glbp_table *draft = &group->decision.draft;
    uint64_t next_ms = GLBP_NEVER_MS;
    for (size_t i = 0; i < draft->n; i++) {
        uint64_t due_ms = apply_one(group, &draft->gateways[i]);
        if (due_ms < next_ms)
            next_ms = due_ms;
    }
    return next_ms;
}

void glbp_ramp_learn(struct glbp_member *member, const struct glbp_gateway *gateway)
{
    member->ramp = (struct glbp_ramp){.step = gateway->ramp_step};
}
