/* The condition of two running hosts that use one node name, as after cloning a host. With
 * transport.peers the second host gets no datagrams, so only the others can notice (rule T7). */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "agent/diagnose/parts.h"

#define OVERLAP_MS 30000 /* both hosts must run this long to confirm a conflict */
#define GAP_MS     10000 /* a pause that ends a conflict; outlasts packet loss or a restart */

static bool is_ongoing(const struct glbp_group_facts *group,
                       const struct glbp_name_conflict *conflict, uint64_t now_ms)
{
    return conflict->last_ms != 0 &&
           now_ms < conflict->last_ms + MAX(GAP_MS, group->config->hold_ms);
}

static bool involves(const struct glbp_name_conflict *conflict, const struct glbp_addr *addr)
{
    return glbp_addr_eq(&conflict->addrs[0], addr) || glbp_addr_eq(&conflict->addrs[1], addr);
}

void glbp_names_note_duplicate(const struct glbp_group_facts *group, const char *node,
                               const struct glbp_addr *addr, uint64_t now_ms)
{
    struct glbp_node_history *entry = glbp_history_find(group->history, node);
    const struct glbp_member_view *member = glbp_facts_member(group, node);
    bool own = strcmp(node, group->status.node) == 0;
    if (entry == NULL || (member == NULL && !own))
        return;
    struct glbp_name_conflict *conflict = &entry->conflict;
    const struct glbp_addr *holder = own ? &group->status.report.addr : &member->report.addr;
    if (!is_ongoing(group, conflict, now_ms) || !involves(conflict, holder)) {
        /* Sorted, because either host may hold the name, and the other may take it over. */
        bool holder_first = glbp_addr_cmp(holder, addr) < 0;
        *conflict = (struct glbp_name_conflict){
            .addrs = {holder_first ? *holder : *addr, holder_first ? *addr : *holder},
            .first_ms = now_ms};
    }
    if (!involves(conflict, addr))
        return; /* a third host of that name is reported once this conflict has ended */
    conflict->last_ms = now_ms;
    /* Confirm the conflict only if the name's holder was still heard OVERLAP_MS after it began. A
     * rejection alone proves nothing: a dead host's replacement is rejected too, until hold_ms has
     * passed. */
    if (now_ms >= conflict->first_ms + OVERLAP_MS + (own ? 0 : member->age_ms))
        conflict->confirmed = true;
}

/* The ports are shown only where the addresses do not differ. */
static void describe(const struct glbp_addr addrs[2], char ret[GLBP_PARAMETER_SIZE])
{
    char first[GLBP_ADDR_TEXT_SIZE], second[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&addrs[0], first);
    glbp_addr_text(&addrs[1], second);
    if (glbp_addr_cmp(&addrs[0], &addrs[1]) != 0)
        (void)snprintf(ret, GLBP_PARAMETER_SIZE, "%s and %s", first, second);
    else
        (void)snprintf(ret, GLBP_PARAMETER_SIZE, "%s ports %u and %u", first, addrs[0].port,
                       addrs[1].port);
}

/* Reports each confirmed name conflict that is still ongoing. A node has the same name in all
 * groups, so the condition has no group. */
void glbp_diagnose_names(const struct glbp_group_facts *group, struct glbp_now now,
                         struct glbp_conditions *list)
{
    for (size_t i = 0; i < group->history->n; i++) {
        const struct glbp_node_history *entry = &group->history->nodes[i];
        if (!entry->conflict.confirmed || !is_ongoing(group, &entry->conflict, now.mono_ms))
            continue;
        char addresses[GLBP_PARAMETER_SIZE];
        describe(entry->conflict.addrs, addresses);
        /* If this node has withdrawn because of the conflict, it already reports duplicate_name, so
         * this condition is secondary. */
        bool withdrawn = group->status.duplicate && strcmp(entry->node, group->status.node) == 0;
        glbp_conditions_add(list, GLBP_COND_NAME_SHARED,
                            (struct glbp_finding){
                                .node = entry->node, .detail = addresses, .secondary = withdrawn});
    }
}
