/*
 * Targets for Prometheus HTTP service discovery. Gateways that are down are included, because they
 * need monitoring too. All label values must be strings.
 */
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/labels.h"
#include "proto/group/pool.h"

static void write_targets(const struct glbp_export *pool, FILE *out)
{
    const struct glbp_table *table = pool->table;
    (void)fprintf(out, "[");
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        /* Names and URLs need no JSON escaping. */
        (void)fprintf(out, "%s\n{\"targets\":[\"", i > 0 ? "," : "");
        glbp_format_host_port(&pool->endpoints[i], out);
        (void)fputs("\"],\"labels\":{", out);
        glbp_format_labels(gateway->labels, "__meta_glbp_label_", NULL, out);
        (void)fprintf(out,
                      "\"__scheme__\":\"%s\",\"__meta_glbp_group\":\"%s\","
                      "\"__meta_glbp_node\":\"%s\",\"__meta_glbp_state\":\"%s\","
                      "\"__meta_glbp_weight\":\"%" PRIu32 "\"}}",
                      pool->endpoints[i].https ? "https" : "http", table->head.group_name,
                      gateway->node, glbp_gateway_state_name(gateway->state),
                      glbp_pool_weight(table, gateway));
    }
    (void)fprintf(out, "\n]\n");
}

const struct glbp_format glbp_format_prometheus = {
    .path = "/prometheus/",
    .type = "application/json",
    .write = write_targets,
};
