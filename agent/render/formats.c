#include "agent/render/formats.h"

#include "proto/group/pool.h"

#define JSON "application/json"

const struct glbp_format glbp_formats[GLBP_FORMATS_N] = {
    {"/nginx/", "text/plain; charset=utf-8", glbp_format_nginx, NULL, NULL},
    {"/prometheus/", JSON, glbp_format_prometheus, NULL, NULL},
    {"/v1/health/service/", JSON, glbp_format_consul_passing, "passing", glbp_format_consul_read},
    {"/v1/health/service/", JSON, glbp_format_consul, NULL, glbp_format_consul_read},
    {GLBP_FORMAT_POSTED, JSON, glbp_format_envoy, NULL, glbp_format_envoy_read},
};

uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t most)
{
    uint64_t greatest = 1;
    for (size_t i = 0; i < table->n; i++) {
        uint32_t weight = glbp_pool_weight(table, &table->gateways[i]);
        greatest = weight > greatest ? weight : greatest;
    }
    return (uint32_t)((glbp_pool_weight(table, gateway) * (uint64_t)most + greatest - 1) /
                      greatest);
}
