/* An nginx upstream, to be included in the http block. */
#include <ctype.h>
#include <inttypes.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

/* nginx rejects an upstream without servers. */
static void begin_upstream(const struct glbp_table *table, FILE *out)
{
    (void)fprintf(out, "upstream %s {\n", table->head.group_name);
    if (table->n == 0)
        (void)fputs("    server 127.0.0.1:1 down;\n", out);
}

/* nginx rejects weight 0. It resolves even a server that is marked down, and the name of a dead
 * host may be gone, so such a server is always written as an address. */
static void write_server(const struct glbp_export *pool, size_t index, uint32_t weight,
                         bool by_name, FILE *out)
{
    const struct glbp_gateway *gateway = &pool->table->gateways[index];
    (void)fputs("    server ", out);
    if (by_name && weight > 0)
        glbp_format_host_port(&pool->endpoints[index], out);
    else
        glbp_format_address_port(&pool->endpoints[index], out);
    if (weight > 0)
        (void)fprintf(out, " weight=%" PRIu32 ";", weight);
    else
        (void)fputs(" down;", out);
    (void)fprintf(out, " # %s: %s\n", gateway->node, glbp_gateway_state_name(gateway->state));
}

static void write_with_names(const struct glbp_export *pool, FILE *out)
{
    const struct glbp_table *table = pool->table;
    begin_upstream(table, out);
    for (size_t i = 0; i < table->n; i++)
        write_server(pool, i, glbp_pool_weight(table, &table->gateways[i]), true, out);
    (void)fputs("}\n", out);
}

/* An upstream has one scheme. In a mixed pool it is the one with more weight. */
static bool uses_https(const struct glbp_export *pool)
{
    const struct glbp_table *table = pool->table;
    int64_t lead = 0;
    for (size_t i = 0; i < table->n; i++) {
        int64_t weight = glbp_pool_weight(table, &table->gateways[i]);
        lead += pool->endpoints[i].https ? weight : -weight;
    }
    return lead >= 0;
}

/* $glbp_GROUP_scheme, and $glbp_GROUP_host: the host in the URL of the server being tried, which
 * is the last entry of $upstream_addr. */
static void write_variables(const struct glbp_export *pool, bool https, FILE *out)
{
    const struct glbp_table *table = pool->table;
    const char *group = table->head.group_name;
    char name[GLBP_GROUP_NAME_SIZE] = "";
    for (size_t i = 0; group[i] != '\0'; i++)
        name[i] = isalnum((unsigned char)group[i]) ? group[i] : '_';
    (void)fprintf(out, "map \"\" $glbp_%s_scheme { default %s; }\n", name,
                  https ? "https" : "http");
    (void)fprintf(out, "map $upstream_addr $glbp_%s_host {\n    volatile;\n", name);
    for (size_t i = 0; i < table->n; i++) {
        if (glbp_pool_weight(table, &table->gateways[i]) == 0)
            continue;
        (void)fputs("    \"~(?:^| )\\Q", out);
        glbp_format_address_port(&pool->endpoints[i], out);
        (void)fprintf(out, "\\E$\" \"%s\";\n", pool->endpoints[i].host);
    }
    (void)fputs("}\n", out);
}

static void write_with_addresses(const struct glbp_export *pool, FILE *out)
{
    const struct glbp_table *table = pool->table;
    bool https = uses_https(pool);
    begin_upstream(table, out);
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        uint32_t weight = glbp_pool_weight(table, gateway);
        if (weight > 0 && pool->endpoints[i].https != https) {
            (void)fputs("    # the next server uses another scheme than this upstream\n", out);
            weight = 0;
        }
        write_server(pool, i, weight, false, out);
    }
    (void)fputs("}\n", out);
    write_variables(pool, https, out);
}

const struct glbp_format glbp_format_nginx = {
    .path = "/nginx/",
    .type = "text/plain; charset=utf-8",
    .write = write_with_names,
};

const struct glbp_format glbp_format_nginx_addresses = {
    .path = "/nginx/",
    .argument = "addresses",
    .type = "text/plain; charset=utf-8",
    .write = write_with_addresses,
};
