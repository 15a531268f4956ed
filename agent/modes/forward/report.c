#include "agent/modes/forward/report.h"

#include <string.h>

#define REPORT_MS 1000

static void collect_hosts(struct glbp_forward_group *group)
{
    const struct glbp_membership *membership = &group->membership;
    uint32_t buckets[GLBP_MEMBERS_MAX + 1];
    glbp_steering_count(&group->written_steering, buckets);
    group->holders.ports = group->ports;
    group->holders.steers = group->written_steering.n > 0;
    group->holders.hosts_n = membership->roster.n;
    for (size_t i = 0; i < membership->roster.n; i++) {
        const struct glbp_roster_host *host = &membership->roster.hosts[i];
        bool local = glbp_roster_is_self(&membership->roster, i);
        struct glbp_forwarding_host *entry = &group->holders.hosts[i];
        *entry = (struct glbp_forwarding_host){
            .addr = host->addr,
            .local = local,
            .in_ring = glbp_plan_in_ring(&group->plan, host),
            .answers_pings = local || membership->peers[i].pings.state == GLBP_PING_ANSWERING,
            .path = local ? glbp_path_state(&group->path)
                          : glbp_path_state_of(&group->path, host->node),
            .buckets = buckets[host->slot]};
        memcpy(entry->node, host->node, sizeof(entry->node));
    }
}

static void collect_warnings(struct glbp_forward_group *group, uint64_t now_ms)
{
    if (group->differing[0] != '\0')
        glbp_holders_warn(&group->holders,
                          "%s has a different list of addresses; use the same list, in the same "
                          "order, on every host",
                          group->differing);
    for (size_t i = 0; i < group->addresses.n; i++) {
        const struct glbp_conflict *conflict = &group->states[i].conflict;
        if (now_ms >= conflict->until_ms)
            continue;
        char address[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&group->addresses.items[i], address);
        glbp_holders_warn(&group->holders, "%s %s", address, conflict->warning);
    }
    for (size_t i = 0; i < group->path.warnings.n; i++)
        glbp_holders_warn(&group->holders, "%s", group->path.warnings.items[i]);
}

json_t *glbp_forward_report(struct glbp_forward_group *group, const char *host_error,
                            uint64_t now_ms)
{
    group->report_due_ms = now_ms + REPORT_MS;
    group->holders.warnings_n = 0;
    if (host_error[0] != '\0')
        glbp_holders_warn(&group->holders, "%s", host_error);
    collect_warnings(group, now_ms);
    collect_hosts(group);
    return json_pack("{ss, ss, so}", "cmd", "forward", "group", group->name, "report",
                     glbp_holders_encode(&group->holders));
}
