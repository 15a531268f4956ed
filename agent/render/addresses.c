/* Renders the forwarder's report as status fields and metrics. */
#include "agent/render/addresses.h"

#include <inttypes.h>
#include <stdcountof.h>

#include "agent/render/metric_head.h"

/* No label below needs escaping: names and addresses are validated when they are read. */
struct address_metric {
    const char *name, *type, *help;
    void (*finish)(FILE *out, const struct glbp_holder *holder); /* further labels, and the value */
};

static bool has_addresses(const struct glbp_group_view *group)
{
    return group->section != NULL && group->section->addresses.n > 0;
}

void glbp_render_address_status(struct glbp_fields *fields, const struct glbp_group_view *group)
{
    if (!has_addresses(group))
        return;
    struct glbp_holders unknown = {.n = group->section->addresses.n,
                                   .ports = group->section->ports};
    for (size_t i = 0; i < unknown.n; i++)
        unknown.items[i] = (struct glbp_holder){.addr = group->section->addresses.items[i],
                                                .reason = GLBP_HOLD_UNKNOWN};
    glbp_fields_bool(fields, "forwarder", group->holders != NULL);
    glbp_holders_fields(fields, group->holders != NULL ? group->holders : &unknown);
}

static void finish_held(FILE *out, const struct glbp_holder *holder)
{
    fprintf(out, "} %d\n", holder->local);
}

static void finish_holder(FILE *out, const struct glbp_holder *holder)
{
    fprintf(out, ",holder=\"%s\",reason=\"%s\"} 1\n", holder->node,
            glbp_hold_reason_name(holder->reason));
}

static void finish_moves(FILE *out, const struct glbp_holder *holder)
{
    fprintf(out, "} %" PRIu64 "\n", holder->moves);
}

static const struct address_metric metrics[] = {
    {"glbp_address_held", "gauge", "1 if this host holds the virtual address.", finish_held},
    {"glbp_address_info", "gauge", "Holder of the virtual address, and the reason.", finish_holder},
    {"glbp_address_moves_total", "counter", "Moves of the virtual address between hosts.",
     finish_moves},
};

static void put_metric(FILE *out, const struct glbp_view *view, const struct address_metric *metric)
{
    glbp_metric_head(out, metric->name, metric->type, metric->help);
    for (size_t i = 0; i < view->groups_n; i++) {
        const struct glbp_holders *holders = view->groups[i].holders;
        for (size_t k = 0; holders != NULL && k < holders->n; k++) {
            char address[GLBP_ADDR_TEXT_SIZE];
            glbp_addr_text(&holders->items[k].addr, address);
            fprintf(out, "%s{group=\"%s\",address=\"%s\"", metric->name,
                    view->groups[i].section->core.name, address);
            metric->finish(out, &holders->items[k]);
        }
    }
}

static void put_shares(FILE *out, const struct glbp_view *view)
{
    glbp_metric_head(out, "glbp_forwarder_share_ratio", "gauge",
                     "Share of new connections that is steered to the host.");
    for (size_t i = 0; i < view->groups_n; i++) {
        const struct glbp_holders *holders = view->groups[i].holders;
        for (size_t k = 0; holders != NULL && holders->steers && k < holders->hosts_n; k++)
            fprintf(out, "glbp_forwarder_share_ratio{group=\"%s\",node=\"%s\"} %.4f\n",
                    view->groups[i].section->core.name, holders->hosts[k].node,
                    (double)holders->hosts[k].buckets / GLBP_BUCKETS);
    }
}

void glbp_render_address_metrics(FILE *out, const struct glbp_view *view)
{
    size_t groups_n = 0;
    for (size_t i = 0; i < view->groups_n; i++) {
        const struct glbp_group_view *group = &view->groups[i];
        if (!has_addresses(group))
            continue;
        if (groups_n++ == 0)
            glbp_metric_head(out, "glbp_forwarder_up", "gauge",
                             "1 if this host's forwarder reports to the agent.");
        fprintf(out, "glbp_forwarder_up{group=\"%s\"} %d\n", group->section->core.name,
                group->holders != NULL);
    }
    if (groups_n == 0)
        return;
    for (size_t i = 0; i < countof(metrics); i++)
        put_metric(out, view, &metrics[i]);
    put_shares(out, view);
}
