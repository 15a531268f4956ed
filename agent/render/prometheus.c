/* Targets for the HTTP service discovery of Prometheus. All gateways are there, dead ones too: they
 * are to be watched. Values of labels are strings. */
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

static void write_targets(const struct glbp_table *table, FILE *out)
{
    (void)fprintf(out, "[");
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        char endpoint[GLBP_URL_SIZE];
        bool secure = glbp_format_endpoint(gateway->url, endpoint);
        /* Neither a name nor a url holds anything that JSON would escape. */
        (void)fprintf(out, "%s\n{\"targets\":[\"%s\"],\"labels\":{", i > 0 ? "," : "", endpoint);
        glbp_format_labels(gateway->labels, "__meta_glbp_label_", out);
        (void)fprintf(out,
                      "\"__scheme__\":\"%s\",\"__meta_glbp_group\":\"%s\","
                      "\"__meta_glbp_node\":\"%s\",\"__meta_glbp_state\":\"%s\","
                      "\"__meta_glbp_weight\":\"%" PRIu32 "\"}}",
                      secure ? "https" : "http", table->head.group_name, gateway->node,
                      glbp_gateway_state_name(gateway->state), glbp_pool_weight(table, gateway));
    }
    (void)fprintf(out, "\n]\n");
}

const struct glbp_format glbp_format_prometheus = {
    .path = "/prometheus/",
    .type = "application/json",
    .write = write_targets,
};
