/* An upstream of nginx, to be included. nginx refuses an empty upstream and weight 0, so a gateway
 * without traffic stands there as `down`. */
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

static void write_upstream(const struct glbp_table *table, FILE *out)
{
    (void)fprintf(out, "upstream %s {\n", table->head.group_name);
    if (table->n == 0)
        (void)fprintf(out, "    server 127.0.0.1:1 down;\n");
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        uint32_t weight = glbp_pool_weight(table, gateway);
        char endpoint[GLBP_URL_SIZE];
        (void)glbp_format_endpoint(gateway->url, endpoint);
        if (weight > 0)
            (void)fprintf(out, "    server %s weight=%" PRIu32 ";", endpoint, weight);
        else
            (void)fprintf(out, "    server %s down;", endpoint);
        (void)fprintf(out, " # %s: %s\n", gateway->node, glbp_gateway_state_name(gateway->state));
    }
    (void)fprintf(out, "}\n");
}

const struct glbp_format glbp_format_nginx = {
    .path = "/nginx/",
    .type = "text/plain; charset=utf-8",
    .write = write_upstream,
};
