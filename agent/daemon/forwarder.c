/* The agent's side of virtual addresses: the label of rule V2, and the forwarder's reports. */
#include <string.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "agent/forward/netlink.h"
#include "agent/forward/roster.h"

#define REPORT_TTL_MS 4000

static void look_up_route(struct glbp_agent_group *group, const struct glbp_addresses *addresses)
{
    enum glbp_route_kind route =
        addresses->n > 0 ? glbp_netlink_lookup(&addresses->items[0], 0) : GLBP_ROUTE_ELSEWHERE;
    if (route != GLBP_ROUTE_UNKNOWN)
        group->forwarder.has_route = route == GLBP_ROUTE_VIRTUAL;
}

void glbp_agent_forwarder_label(struct glbp_agent_group *group,
                                const struct glbp_group_section *section,
                                struct glbp_group_config *core)
{
    look_up_route(group, &section->addresses);
    if (!group->forwarder.has_route)
        return;
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    glbp_addresses_label(&section->addresses, label);
    size_t len = strlen(core->labels);
    (void)snprintf(core->labels + len, sizeof(core->labels) - len, "%s%s", len > 0 ? "," : "",
                   label);
}

static void refresh_label(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    bool had_route = group->forwarder.has_route;
    look_up_route(group, &group->section->addresses);
    if (group->forwarder.has_route != had_route && !agent->stopping)
        glbp_agent_configure_group(agent, group, group->section);
}

void glbp_agent_forwarder_refresh(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n; i++)
        refresh_label(agent, &agent->groups[i]);
}

int glbp_agent_forwarder_report(struct glbp_agent *agent, const struct glbp_control_request *req,
                                json_t **ret_result, char *err, size_t errcap)
{
    struct glbp_agent_group *group = glbp_agent_group_by_word(agent, req->group);
    if (group == NULL || group->section->addresses.n == 0) {
        (void)snprintf(err, errcap, "the agent has no addresses for group %s: run glbpctl reload",
                       req->group);
        return GLBP_E_REFUSED;
    }
    group->forwarder.holders = req->report;
    group->forwarder.until_ms = glbp_clock_mono_ms() + REPORT_TTL_MS;
    refresh_label(agent, group);
    *ret_result = glbp_roster_encode(group->group, glbp_clock_mono_ms());
    return 0;
}

const struct glbp_holders *glbp_agent_forwarder_holders(const struct glbp_agent_group *group)
{
    return glbp_clock_mono_ms() < group->forwarder.until_ms ? &group->forwarder.holders : NULL;
}

static bool is_same_list(const struct glbp_addresses *addresses, const struct glbp_holders *holders)
{
    bool same = addresses->n == holders->n;
    for (size_t i = 0; same && i < addresses->n; i++)
        same = glbp_addr_cmp(&addresses->items[i], &holders->items[i].addr) == 0;
    return same;
}

void glbp_agent_forwarder_warnings(struct glbp_agent *agent, const struct glbp_agent_group *group,
                                   glbp_forwarder_warning_fn *warn)
{
    const struct glbp_holders *holders = glbp_agent_forwarder_holders(group);
    if (group->section->addresses.n == 0)
        return;
    if (holders == NULL) {
        if (glbp_clock_mono_ms() >= agent->started_ms + REPORT_TTL_MS)
            warn(agent, group,
                 "no forwarder is running for its addresses; run systemctl restart glbpd-forward");
        return;
    }
    if (!is_same_list(&group->section->addresses, holders))
        warn(agent, group,
             "the agent and the forwarder have different addresses; run glbpctl reload and "
             "systemctl restart glbpd-forward");
    for (size_t i = 0; i < holders->warnings_n; i++)
        warn(agent, group, holders->warnings[i]);
}
