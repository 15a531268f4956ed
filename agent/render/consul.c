/* A service as Consul's health endpoint shows it, for clients that follow a registry. */
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

/* Consul allows no weight below 1, so that of a gateway without traffic is 1, too: its check says
 * that it is not to be used. */
static void write_gateway(const struct glbp_table *table, const struct glbp_gateway *gateway,
                          FILE *out)
{
    const char *group = table->head.group_name;
    uint32_t weight = glbp_pool_weight(table, gateway);
    char address[GLBP_ADDR_TEXT_SIZE];
    char host[GLBP_URL_SIZE];
    uint16_t port = glbp_format_host(gateway->url, host);
    glbp_addr_text(&gateway->addr, address);
    /* Neither a name nor a url holds anything that JSON would escape. */
    (void)fprintf(out,
                  "{\"Node\":{\"Node\":\"%s\",\"Address\":\"%s\"},"
                  "\"Service\":{\"ID\":\"%s\",\"Service\":\"%s\",\"Tags\":[],\"Address\":\"%s\","
                  "\"Port\":%u,\"Weights\":{\"Passing\":%" PRIu32 ",\"Warning\":1},"
                  "\"Meta\":{",
                  gateway->node, address, group, group, host, (unsigned)port,
                  weight > 0 ? weight : 1);
    glbp_format_labels(gateway->labels, "", out);
    (void)fprintf(
        out,
        "\"url\":\"%s\"}},\"Checks\":[{\"Node\":\"%s\",\"CheckID\":\"glbp\",\"Name\":\"glbp\","
        "\"Status\":\"%s\",\"Output\":\"%s\",\"ServiceID\":\"%s\","
        "\"ServiceName\":\"%s\"}]}",
        gateway->url, gateway->node, weight > 0 ? "passing" : "critical",
        glbp_gateway_state_name(gateway->state), group, group);
}

static void write_all(const struct glbp_table *table, bool passing, FILE *out)
{
    const char *before = "\n";
    (void)fprintf(out, "[");
    for (size_t i = 0; i < table->n; i++) {
        if (passing && glbp_pool_weight(table, &table->gateways[i]) == 0)
            continue;
        (void)fprintf(out, "%s", before);
        write_gateway(table, &table->gateways[i], out);
        before = ",\n";
    }
    (void)fprintf(out, "\n]\n");
}

static void write_service(const struct glbp_table *table, FILE *out)
{
    write_all(table, false, out);
}

static void write_passing(const struct glbp_table *table, FILE *out)
{
    write_all(table, true, out);
}

const struct glbp_format glbp_format_consul = {
    .path = "/v1/health/service/",
    .style = GLBP_REQUEST_BLOCKING,
    .type = "application/json",
    .write = write_service,
};

const struct glbp_format glbp_format_consul_passing = {
    .path = "/v1/health/service/",
    .argument = "passing",
    .style = GLBP_REQUEST_BLOCKING,
    .type = "application/json",
    .write = write_passing,
};
