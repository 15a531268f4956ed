/* What the agent shows of its forwarder: the label "fwd", which advertises that this host accepts
 * the virtual addresses (rule V2), and which hosts hold those addresses. */
#include <string.h>

#include "agent/base/clock.h"
#include "agent/check/advertise.h"
#include "agent/daemon/inside.h"
#include "agent/modes/forward/grace.h"
#include "agent/modes/forward/netlink.h"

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

uint32_t glbp_agent_recovery_ms(const struct glbp_group_section *section)
{
    size_t index = glbp_advertise_main_check(section);
    return index < section->checks_n ? glbp_grace_recovery_ms(&section->checks[index]) : 0;
}
