/*
 * Endpoints for Envoy's REST discovery service, which accepts no host names and no weight below 1.
 * Only gateways in rotation are listed, because Envoy's panic mode would send traffic to unhealthy
 * ones.
 */
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

#define TYPE "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"

void glbp_envoy_write(const struct glbp_export *pool, const char *cluster, FILE *out)
{
    const struct glbp_table *table = pool->table;
    const char *before = "\n";
    (void)fprintf(out,
                  "{\"version_info\":\"%" PRIu64 "\",\"type_url\":\"" TYPE "\",\"resources\":["
                  "{\"@type\":\"" TYPE "\",\"cluster_name\":\"%s\","
                  "\"endpoints\":[{\"lb_endpoints\":[",
                  glbp_format_index(&table->stamp), cluster);

    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        uint32_t weight = glbp_pool_weight(table, gateway);
        struct glbp_addr addr = pool->endpoints[i].addr;
        if (weight == 0)
            continue;

        char text[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&addr, text);
        (void)fprintf(out,
                      "%s{\"endpoint\":{\"address\":{\"socket_address\":{\"address\":\"%s\","
                      "\"port_value\":%u}}},\"load_balancing_weight\":%" PRIu32 "}",
                      before, text, (unsigned)addr.port, weight);
        before = ",\n";
    }

    (void)fprintf(out, "\n]}]}]}\n");
}

static void write_endpoints(const struct glbp_export *pool, FILE *out)
{
    glbp_envoy_write(pool, pool->table->head.group_name, out);
}

const struct glbp_format glbp_format_envoy = {
    .path = "/v3/discovery:endpoints",
    .style = GLBP_REQUEST_XDS,
    .type = "application/json",
    .write = write_endpoints,
};
