/* Conditions of this host's forwarder, and of those that other hosts lack. */
#include <string.h>

#include "agent/diagnose/parts.h"

static bool has_addresses(const struct glbp_holders *holders, const struct glbp_addresses *wanted)
{
    bool same = wanted->n == holders->n;
    for (size_t i = 0; same && i < wanted->n; i++)
        same = glbp_addr_cmp(&wanted->items[i], &holders->items[i].addr) == 0;
    return same;
}

static bool has_ports(const struct glbp_holders *holders, const struct glbp_ports *wanted)
{
    return wanted->n == holders->ports.n &&
           memcmp(wanted->items, holders->ports.items, wanted->n * sizeof(*wanted->items)) == 0;
}

/* Reports the live members that announce a missing forwarder. A host without virtual addresses
 * never sets that flag. */
static void check_members(const struct glbp_group_facts *group, struct glbp_conditions *list)
{
    for (size_t i = 0; i < group->status.members_n; i++) {
        const struct glbp_member_view *member = &group->members[i];
        if (member->alive && glbp_has_flag(&member->report, GLBP_FLAG_NO_FORWARDER))
            glbp_conditions_add(
                list, GLBP_COND_PEER_NO_FORWARDER,
                (struct glbp_finding){.group = group->config->name, .node = member->node});
    }
}

void glbp_diagnose_forwarder(const struct glbp_facts *facts, const struct glbp_group_facts *group,
                             struct glbp_conditions *list)
{
    const struct glbp_holders *holders = group->holders;
    const char *name = group->config->name;
    check_members(group, list);
    if (group->section->addresses.n == 0)
        return;
    if (holders == NULL) {
        if (facts->forwarder_due)
            glbp_conditions_add(list, GLBP_COND_NO_FORWARDER, (struct glbp_finding){.group = name});
        return;
    }
    if (!has_addresses(holders, &group->section->addresses))
        glbp_conditions_add(list, GLBP_COND_FORWARDER_DIFFERS,
                            (struct glbp_finding){.group = name, .subject = "addresses"});
    if (!has_ports(holders, &group->section->ports))
        glbp_conditions_add(list, GLBP_COND_FORWARDER_DIFFERS,
                            (struct glbp_finding){.group = name, .subject = "ports"});
    /* Copy the forwarder's own warnings. They arrive as text, not as codes, because it is another
     * process, possibly of another version. */
    for (size_t i = 0; i < holders->warnings_n; i++)
        glbp_conditions_add(list, GLBP_COND_FORWARDER,
                            (struct glbp_finding){.group = name, .subject = holders->warnings[i]});
}
