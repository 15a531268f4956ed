/* Parses gateway URLs into endpoints, and scales weights. */
#include "agent/render/gateway.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/url.h"
#include "proto/group/pool.h"

/* False: out of memory. */
static bool parse_endpoint(const struct glbp_gateway *gateway, struct glbp_endpoint *ret)
{
    struct glbp_url url = {.port = 80};
    int result = glbp_url_split(gateway->url, &url);
    if (result == GLBP_E_FULL)
        return false;
    if (result != 0) /* one URL that libcurl rejects must not block the export of the others */
        glbp_addr_text(&gateway->addr, url.host);
    const char *host = url.host + (url.host[0] == '[');
    size_t len = strcspn(host, "]");
    *ret = (struct glbp_endpoint){.https = url.https, .addr = gateway->addr};
    memcpy(ret->host, host, len);
    ret->named = !glbp_addr_parse(host, len, &ret->addr);
    ret->hides_agent = result != 0 || ret->named ||
                       memcmp(ret->addr.ip, gateway->addr.ip, sizeof(ret->addr.ip)) != 0;
    ret->addr.port = url.port;
    return true;
}

struct glbp_endpoint *glbp_endpoints_new(const struct glbp_table *table)
{
    struct glbp_endpoint *endpoints = calloc(table->n + 1, sizeof(*endpoints));
    for (size_t i = 0; endpoints != NULL && i < table->n; i++) {
        if (!parse_endpoint(&table->gateways[i], &endpoints[i])) {
            free(endpoints);
            return NULL;
        }
    }
    return endpoints;
}

bool glbp_export_reveals_address(const struct glbp_export *pool)
{
    for (size_t i = 0; i < pool->table->n; i++)
        if (pool->endpoints[i].hides_agent)
            return true;
    return false;
}

static void write_authority(const char *host, unsigned port, FILE *out)
{
    (void)fprintf(out, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

void glbp_format_host_port(const struct glbp_endpoint *endpoint, FILE *out)
{
    write_authority(endpoint->host, endpoint->addr.port, out);
}

void glbp_format_address_port(const struct glbp_endpoint *endpoint, FILE *out)
{
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&endpoint->addr, text);
    write_authority(text, endpoint->addr.port, out);
}

uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t scale)
{
    uint64_t greatest = 1;
    for (size_t i = 0; i < table->n; i++) {
        uint32_t weight = glbp_pool_weight(table, &table->gateways[i]);
        greatest = weight > greatest ? weight : greatest;
    }
    return (uint32_t)((glbp_pool_weight(table, gateway) * (uint64_t)scale + greatest - 1) /
                      greatest);
}
