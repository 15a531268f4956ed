/* Saves each group's state, and decides at startup whether its stored table is still its own
 * (rule R6). A foreign table would send this group's users to another site's gateways. */
#include <string.h>
#include <syslog.h>

#include "agent/daemon/inside.h"

/*
 * The tag to store with a table, or 0 for one that any cluster may use. That is the case without a
 * cluster name, so that a site keeps its pools when it gets its first name. A host that leaves such
 * a site therefore takes its pool along. A new key cannot tell the two apart, since a site may also
 * replace its key while a host is stopped.
 */
static uint64_t stored_tag(const struct glbp_config *config)
{
    return config->cluster[0] != '\0' ? glbp_name_tag(config->cluster) : 0;
}

void glbp_agent_save(struct glbp_agent *agent, const struct glbp_agent_group *group)
{
    struct glbp_group_status status;
    glbp_group_status(group->group, &status);
    struct glbp_table table = *glbp_group_table(group->group);
    table.cluster = stored_tag(agent->config);
    glbp_state_put(agent->state, glbp_group_config(group->group)->id, &status, &table);
}

/* Why the table that is stored under the group's ID is not the group's, or NULL if it is. A group
 * that was only renamed keeps its table. */
static const char *why_foreign(const struct glbp_config *config,
                               const struct glbp_group_config *core, const struct glbp_table *table)
{
    if (table->cluster != 0 && table->cluster != stored_tag(config))
        return "the \"cluster\" setting has changed";
    for (size_t i = 0; i < config->groups_n; i++) {
        const struct glbp_group_config *other = &config->groups[i].core;
        if (other->id != core->id && strcmp(other->name, table->head.group_name) == 0)
            return "another group had this ID";
    }
    return NULL;
}

bool glbp_agent_load_table(const struct glbp_agent *agent, const struct glbp_group_config *core,
                           struct glbp_table *ret)
{
    if (!glbp_state_table(agent->state, core->id, core->max_members, ret))
        return false;
    const char *why = why_foreign(agent->config, core, ret);
    if (why != NULL)
        glbp_log(LOG_NOTICE, "STATE", "group %s starts without its stored pool: %s", core->name,
                 why);
    return why == NULL;
}
