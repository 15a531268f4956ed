/* Explains why a valid command does not change the traffic as its user would expect. */
#include <string.h>

#include "agent/daemon/inside.h"
#include "proto/group/pool.h"

static bool is_down(const struct glbp_group_status *status)
{
    return !glbp_has_flag(&status->report, GLBP_FLAG_HEALTHY) &&
           !glbp_has_flag(&status->report, GLBP_FLAG_UNCHECKED);
}

static bool has_drain_file(const struct glbp_agent_group *group)
{
    for (size_t i = 0; i < group->tracks_n && i < group->section->checks_n; i++)
        if (group->section->checks[i].drain && group->tracks[i].view.known &&
            !group->tracks[i].view.up)
            return true;
    return false;
}

static bool is_last_in_rotation(const struct glbp_agent_group *group, const char *node)
{
    const struct glbp_table *table = glbp_group_table(group->group);
    const struct glbp_gateway *own = glbp_pool_find(table, node);
    if (own == NULL || glbp_pool_weight(table, own) == 0)
        return false;
    return glbp_pool_serving(table) == (own->state == GLBP_GATEWAY_DRAINING ? 0 : 1);
}

static const char *drain_caveat(const struct glbp_agent_group *group,
                                const struct glbp_group_status *before)
{
    if (is_last_in_rotation(group, before->node))
        return before->commands.drain ? "nothing changed: this gateway was already drained, but "
                                        "keeps its traffic until another one is in rotation"
                                      : "the drain is set, but this gateway keeps its traffic "
                                        "until another one is in rotation";
    return before->commands.drain ? "nothing changed: this gateway was already drained" : NULL;
}

static const char *undrain_caveat(const struct glbp_agent_group *group,
                                  const struct glbp_group_status *before)
{
    const struct glbp_commands *commands = &before->commands;
    if (has_drain_file(group))
        return "this gateway keeps draining because a check's drain file exists: remove that file";
    if (commands->has_weight && commands->weight < glbp_group_config(group->group)->weight_lower)
        return "no drain is set now, but this gateway's manual weight keeps it out of rotation: "
               "set the weight to auto";
    if (is_down(before))
        return commands->drain
                   ? "the drain is cleared; this gateway gets traffic as soon as its checks pass"
                   : "nothing changed: this gateway was not drained; it gets traffic as soon as "
                     "its checks pass";
    return commands->drain ? NULL : "nothing changed: this gateway was not drained";
}

static const char *weight_caveat(const struct glbp_agent_group *group,
                                 const struct glbp_group_status *before)
{
    struct glbp_group_status after;
    glbp_group_status(group->group, &after);
    const struct glbp_commands *commands = &after.commands;

    if (!commands->has_weight && !before->commands.has_weight)
        return "nothing changed: the weight was already automatic";
    if (commands->has_weight && before->commands.has_weight &&
        commands->weight == before->commands.weight)
        return "nothing changed: the weight was already set to that value";

    if (commands->has_weight && commands->weight < glbp_group_config(group->group)->weight_lower)
        return commands->weight == 0
                   ? NULL
                   : "the weight is set, but below weighting.lower, so this gateway is down";
    if (is_down(&after))
        return commands->has_weight
                   ? "the weight is set, but has no effect until this gateway's checks pass"
                   : "the weight is automatic, and stays 0 until this gateway's checks pass";
    if (glbp_has_flag(&after.report, GLBP_FLAG_DRAINING))
        return commands->has_weight
                   ? "the weight is set, but has no effect while this gateway is draining"
                   : "the weight is automatic, but has no effect while this gateway is draining";

    uint32_t method = glbp_group_table(group->group)->head.load_balancing;
    if (!is_down(before) && (method == GLBP_LB_ROUND_ROBIN || method == GLBP_LB_NONE))
        return "the weight is set, but the group's load_balancing method ignores weights";
    return NULL;
}

static const char *resign_caveat(const struct glbp_agent_group *group,
                                 const struct glbp_group_status *before)
{
    const struct glbp_group_config *config = glbp_group_config(group->group);
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group->group, (struct glbp_now){0}, i, &member); i++)
        if (config->preempt && strcmp(member.node, before->standby) == 0 &&
            member.report.priority < config->priority)
            return "leadership is handed over, but will return: this node has the higher priority "
                   "and preempt is on";
    return NULL;
}

const char *glbp_agent_command_caveat(const struct glbp_agent_group *group,
                                      enum glbp_command command,
                                      const struct glbp_group_status *before)
{
    switch ((int)command) {
    case GLBP_CMD_DRAIN:
        return drain_caveat(group, before);
    case GLBP_CMD_UNDRAIN:
        return undrain_caveat(group, before);
    case GLBP_CMD_WEIGHT:
    case GLBP_CMD_WEIGHT_AUTO:
        return weight_caveat(group, before);
    case GLBP_CMD_RESIGN:
        return resign_caveat(group, before);
    default:
        return NULL;
    }
}
