/*
 * Finds a reload that passes a group's ID to another group. Datagrams name a group only by its ID,
 * so the restart that applies such a file would mix two apps in one pool until all hosts have it.
 * A start is never refused for this: the agent cannot know then which IDs the other hosts have.
 */
#include <string.h>

#include "agent/daemon/inside.h"

/* The group with this name, or NULL. */
static const struct glbp_group_config *find(const struct glbp_config *config, const char *name)
{
    for (size_t i = 0; i < config->groups_n; i++)
        if (strcmp(config->groups[i].core.name, name) == 0)
            return &config->groups[i].core;
    return NULL;
}

/* True if `next` gives an ID the name that its leader uses, and that this host does not use yet.
 * Only tables carry names, so a host that leads all of its groups cannot see that it is wrong. */
static bool corrects_ids(const struct glbp_agent *agent, const struct glbp_config *next)
{
    for (size_t i = 0; i < agent->groups_n; i++) {
        const struct glbp_group_config *running = &agent->groups[i].section->core;
        const char *leaders_name = glbp_group_table(agent->groups[i].group)->head.group_name;
        const struct glbp_group_config *named = find(next, leaders_name);
        if (named != NULL && named->id == running->id && strcmp(leaders_name, running->name) != 0)
            return true;
    }
    return false;
}

/* True if `core`, a group of `next`, is the running group `holder`, perhaps under a new name. */
static bool is_same_group(const struct glbp_agent *agent, const struct glbp_group_config *holder,
                          const struct glbp_config *next, const struct glbp_group_config *core)
{
    return strcmp(holder->name, core->name) == 0 ||
           (find(next, holder->name) == NULL && find(agent->config, core->name) == NULL);
}

bool glbp_agent_mixes_groups(struct glbp_agent *agent, const struct glbp_config *next, char *err,
                             size_t errcap)
{
    if (corrects_ids(agent, next))
        return false;
    for (size_t i = 0; i < next->groups_n; i++) {
        const struct glbp_group_config *core = &next->groups[i].core;
        const struct glbp_agent_group *holder = glbp_agent_group_by_id(agent, core->id);
        if (holder == NULL || is_same_group(agent, &holder->section->core, next, core))
            continue;
        (void)snprintf(err, errcap,
                       "groups[%zu].id: %u belongs to group %s, so their pools would mix: keep the "
                       "old IDs, or restart if the other hosts have the new ones",
                       i, core->id, holder->section->core.name);
        return true;
    }
    return false;
}
