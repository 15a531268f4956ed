/* Takes the reports of glbpctl apply, and responds with views of the pool. */
#include <stdlib.h>
#include <sys/param.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "proto/group/pool.h"

static void mark_if_gone(const struct glbp_table *table, const char *node,
                         const struct glbp_report *report, bool *gone)
{
    const struct glbp_gateway *gateway = glbp_pool_find(table, node);
    if (gateway != NULL)
        gone[gateway - table->gateways] = glbp_entry_reports_gone(report);
}

/* Sets gone[i] if gateway i of the table is gone or was taken out on purpose, so that an entry need
 * not wait for it to recover (rule E11). The table does not show how a gateway fails, so this reads
 * our own report and the hellos of the agents that are heard directly. */
static void find_gone(const struct glbp_group *group, uint64_t now_ms, bool *gone)
{
    const struct glbp_table *table = glbp_group_table(group);
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group, (struct glbp_now){.mono_ms = now_ms}, i, &member);
         i++)
        if (member.direct)
            mark_if_gone(table, member.node, &member.report, gone);
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    mark_if_gone(table, status.node, &status.report, gone);
}

static void build_view(const struct glbp_agent *agent, const struct glbp_agent_group *group,
                       const struct glbp_entry_report *report, struct glbp_entry_view *ret)
{
    const struct glbp_group_config *config = glbp_group_config(group->group);
    uint64_t confirmed_ms = glbp_group_confirmed_ms(group->group);
    uint64_t now_ms = glbp_clock_mono_ms();
    bool gone[GLBP_MEMBERS_MAX] = {false};
    find_gone(group->group, now_ms, gone);
    struct glbp_entry_source source = {
        .table = glbp_group_table(group->group),
        .node = agent->config->node,
        .labels = config->labels,
        .hello_ms = config->hello_ms,
        .uptime_ms = now_ms - agent->started_ms,
        .pool_age_ms = confirmed_ms != 0 ? now_ms - MIN(confirmed_ms, now_ms) : GLBP_NEVER_MS,
        .drain = agent->started_ms + group->drain_commands, /* also changes with a restart */
        .gone = gone,
    };
    glbp_entry_view_build(&source, report->mode, report->label, ret);
}

void glbp_agent_entries_note_drain(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    group->drain_commands++;
    glbp_runners_note_drain(&agent->runners, glbp_group_config(group->group)->id);
}

int glbp_agent_entry_report(struct glbp_agent *agent, const struct glbp_control_request *req,
                            json_t **ret_result, char *err, size_t errcap)
{
    const struct glbp_agent_group *group = glbp_agent_find_group(agent, req->group);
    if (group == NULL) {
        (void)snprintf(err, errcap, "this agent has no group %s: glbpctl status --brief lists them",
                       req->group);
        return GLBP_E_REFUSED;
    }
    struct glbp_entry_view *view = malloc(sizeof(*view));
    if (view == NULL) {
        (void)snprintf(err, errcap, "out of memory");
        return GLBP_E_REFUSED;
    }
    build_view(agent, group, &req->entry, view);
    bool stored = glbp_runners_update(&agent->runners, glbp_group_config(group->group)->id,
                                      &req->entry, view, glbp_clock_mono_ms());
    if (stored)
        *ret_result = glbp_entry_view_encode(view);
    else
        (void)snprintf(err, errcap, "this host has %d runners already: stop one", GLBP_RUNNERS_MAX);
    free(view);
    return stored ? 0 : GLBP_E_REFUSED;
}
