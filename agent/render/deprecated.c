/* Renders the deprecated fields of /status. */
#include "agent/render/deprecated.h"

#include "proto/group/pool.h"

/* A gateway owns its slot and is its only forwarder, so no redirect timer runs. */
static json_t *render_forwarder(const struct glbp_table *table, const struct glbp_gateway *gateway)
{
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_uint(&fields, "slot", gateway->slot);
    glbp_fields_text(&fields, "owner", gateway->node);
    glbp_fields_text(&fields, "forwarder", glbp_pool_alive(gateway) ? gateway->node : "");
    glbp_fields_text(&fields, "state", glbp_gateway_state_name(gateway->state));
    glbp_fields_uint(&fields, "weight", glbp_pool_weight(table, gateway));
    glbp_fields_uint(&fields, "remaining_ms", 0);
    glbp_fields_uint(&fields, "latency_us", gateway->latency_us);
    glbp_fields_text(&fields, "url", gateway->url);
    return glbp_fields_done(&fields);
}

static void add_rejected_term(struct glbp_fields *fields)
{
    json_t *rejected = json_object_get(fields->object, "rejected");
    json_t *future = json_object_get(rejected, glbp_reject_name(GLBP_REJECT_FUTURE));
    if (json_object_set(rejected, "term", future) != 0)
        fields->failed = true;
}

void glbp_deprecated_group(struct glbp_fields *fields, const struct glbp_group_view *view)
{
    const struct glbp_table *table = glbp_group_table(view->group);
    json_t *forwarders = json_array();
    for (size_t i = 0; i < table->n; i++)
        if (json_array_append_new(forwarders, render_forwarder(table, &table->gateways[i])) != 0)
            fields->failed = true;
    glbp_fields_json(fields, "forwarders", forwarders);
    glbp_fields_uint(fields, "url_mismatches", view->url_mismatches);
    glbp_fields_uint(fields, "max_forwarders", view->section->deprecated.max_forwarders);
    glbp_fields_uint(fields, "forwarder_preempt_delay_ms",
                     view->section->deprecated.forwarder_preempt_delay_ms);
    glbp_fields_uint(fields, "redirect_ms", view->section->deprecated.redirect_ms);
    add_rejected_term(fields);
}

void glbp_deprecated_counters(struct glbp_fields *fields,
                              const struct glbp_agent_counters *counters)
{
    glbp_fields_uint(fields, "callback_us_max", counters->callback_us_max);
    add_rejected_term(fields);
}
