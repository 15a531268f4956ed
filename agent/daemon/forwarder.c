/* What the agent shows of its forwarder: the label of rule V2, holders and warnings. */
#include <string.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "agent/forward/netlink.h"

void glbp_agent_forwarder_look_up(struct glbp_agent_group *group,
                                  const struct glbp_addresses *addresses)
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
    glbp_agent_forwarder_look_up(group, &section->addresses);
    if (!group->forwarder.has_route)
        return;
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    glbp_addresses_label(&section->addresses, label);
    size_t len = strlen(core->labels);
    (void)snprintf(core->labels + len, sizeof(core->labels) - len, "%s%s", len > 0 ? "," : "",
                   label);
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
        if (glbp_clock_mono_ms() >= agent->started_ms + GLBP_REPORT_TTL_MS)
            warn(agent, group,
                 "no forwarder is running for its addresses; run systemctl restart glbpd-forward");
        return;
    }
    if (!is_same_list(&group->section->addresses, holders))
        warn(agent, group,
             "the agent and the forwarder have different addresses; run glbpctl reload and "
             "systemctl restart glbpd-forward");
    const struct glbp_ports *ports = &group->section->ports;
    if (ports->n != holders->ports.n ||
        memcmp(ports->items, holders->ports.items, ports->n * sizeof(*ports->items)) != 0)
        warn(agent, group,
             "the agent and the forwarder have different ports; run glbpctl reload and systemctl "
             "restart glbpd-forward");
    for (size_t i = 0; i < holders->warnings_n; i++)
        warn(agent, group, holders->warnings[i]);
}
