/* Writes Consul's JSON directly: node names, group names and URLs need no escaping. */
#include "agent/render/consul.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "agent/render/formats.h"
#include "agent/render/gateway.h"
#include "agent/render/labels.h"
#include "proto/group/pool.h"
#include "proto/hash.h"

#define TAG_SIZE (2 * GLBP_LABELS_SIZE)

struct instance {
    const char *service;
    const struct glbp_gateway *gateway;
    const struct glbp_endpoint *endpoint;
    uint32_t weight;
    const char *status;
    size_t tags_n;
    char tags[GLBP_LABELS_SIZE / 2][TAG_SIZE];
};

/* ---- instances ---- */

/* Without this tag, Traefik sends plain HTTP to an HTTPS gateway. */
static void add_https_tag(struct instance *instance)
{
    char name[GLBP_GROUP_NAME_SIZE] = "";
    for (size_t i = 0; instance->service[i] != '\0'; i++)
        name[i] = isalnum((unsigned char)instance->service[i]) ? instance->service[i] : '-';
    (void)snprintf(instance->tags[instance->tags_n++], TAG_SIZE,
                   "traefik.http.services.%s.loadbalancer.server.scheme=https", name);
}

static void load_instance(const struct glbp_export *pool, size_t index, struct instance *ret)
{
    const struct glbp_table *table = pool->table;
    ret->endpoint = &pool->endpoints[index];
    ret->service = table->head.group_name;
    ret->gateway = &table->gateways[index];
    ret->weight = glbp_pool_weight(table, ret->gateway);
    ret->status = ret->weight > 0 ? "passing" : "critical";
    ret->tags_n = 0;
    struct glbp_label label;
    for (const char *cursor = ret->gateway->labels; glbp_label_next_sanitized(&cursor, &label);)
        (void)snprintf(ret->tags[ret->tags_n++], TAG_SIZE, "%s=%s", label.name, label.value);
    if (ret->endpoint->https)
        add_https_tag(ret);
}

static bool has_tag(const struct instance *instance, const char *tag)
{
    for (size_t i = 0; i < instance->tags_n; i++)
        if (strcasecmp(instance->tags[i], tag) == 0)
            return true;
    return false;
}

static bool is_selected(const struct glbp_consul_selection *selection,
                        const struct instance *instance)
{
    for (size_t i = 0; i < selection->tags_n; i++)
        if (!has_tag(instance, selection->tags[i]))
            return false;
    return selection->status == NULL || strcmp(selection->status, instance->status) == 0;
}

/* ---- fields and entries ---- */

/* A UUID that all agents derive alike. Traefik matches checks to instances by it. */
static void write_node_id(const char *node, FILE *out)
{
    uint64_t hash = glbp_fnv1a(GLBP_FNV1A_INIT, node, strlen(node));
    (void)fprintf(out, "\"ID\":\"%08" PRIx32 "-0000-8000-8000-%012" PRIx32 "\",",
                  (uint32_t)(hash >> 32), (uint32_t)hash);
}

static void write_node_fields(const struct glbp_gateway *gateway, FILE *out)
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&gateway->addr, address);
    write_node_id(gateway->node, out);
    (void)fprintf(out, "\"Node\":\"%s\",\"Address\":\"%s\",\"Datacenter\":\"%s\"", gateway->node,
                  address, GLBP_CONSUL_DATACENTER);
}

/* Consul has no weight 0; the check keeps such an instance out of rotation. */
static void write_service_fields(const struct instance *instance, const char *prefix, FILE *out)
{
    const char *host = instance->endpoint->host;
    unsigned port = instance->endpoint->addr.port;
    (void)fprintf(out, "\"%sTags\":[", prefix);
    for (size_t i = 0; i < instance->tags_n; i++)
        (void)fprintf(out, "%s\"%s\"", i > 0 ? "," : "", instance->tags[i]);
    (void)fprintf(out, "],\"%sAddress\":\"%s\",\"%sPort\":%u,", prefix, host, prefix, port);
    (void)fprintf(out, "\"%sWeights\":{\"Passing\":%" PRIu32 ",\"Warning\":1},", prefix,
                  instance->weight > 0 ? instance->weight : 1);
    (void)fprintf(out, "\"%sMeta\":{", prefix);
    glbp_format_labels(instance->gateway->labels, "", "url", out);
    (void)fprintf(out, "\"url\":\"%s\"}", instance->gateway->url);
}

static void write_check(const struct instance *instance, FILE *out)
{
    (void)fprintf(out,
                  "{\"Node\":\"%s\",\"CheckID\":\"glbp\",\"Name\":\"glbp\",\"Status\":\"%s\","
                  "\"Output\":\"%s\",\"ServiceID\":\"%s\",\"ServiceName\":\"%s\"}",
                  instance->gateway->node, instance->status,
                  glbp_gateway_state_name(instance->gateway->state), instance->service,
                  instance->service);
}

static void write_health_entry(const struct instance *instance, FILE *out)
{
    (void)fputs("{\"Node\":{", out);
    write_node_fields(instance->gateway, out);
    (void)fprintf(out, "},\"Service\":{\"ID\":\"%s\",\"Service\":\"%s\",", instance->service,
                  instance->service);
    write_service_fields(instance, "", out);
    (void)fputs("},\"Checks\":[", out);
    write_check(instance, out);
    (void)fputs("]}", out);
}

static void write_catalog_entry(const struct instance *instance, FILE *out)
{
    (void)fputc('{', out);
    write_node_fields(instance->gateway, out);
    (void)fprintf(out, ",\"ServiceID\":\"%s\",\"ServiceName\":\"%s\",", instance->service,
                  instance->service);
    write_service_fields(instance, "Service", out);
    (void)fputc('}', out);
}

static bool write_instances(const struct glbp_consul_selection *selection,
                            void (*write_entry)(const struct instance *, FILE *), FILE *out)
{
    const char *separator = "\n";
    const char *end = "]\n";
    (void)fputc('[', out);
    for (size_t t = 0; t < selection->pools_n; t++) {
        for (size_t i = 0; i < selection->pools[t].table->n; i++) {
            struct instance instance;
            load_instance(&selection->pools[t], i, &instance);
            if (!is_selected(selection, &instance))
                continue;
            (void)fputs(separator, out);
            write_entry(&instance, out);
            separator = ",\n";
            end = "\n]\n";
        }
    }
    return fputs(end, out) >= 0;
}

/* The tags of all instances, each once. */
static bool write_distinct_tags(const struct glbp_export *pool, FILE *out)
{
    json_t *seen = json_object();
    bool good = true;
    for (size_t i = 0; i < pool->table->n; i++) {
        struct instance instance;
        load_instance(pool, i, &instance);
        for (size_t k = 0; good && k < instance.tags_n; k++) {
            if (json_object_get(seen, instance.tags[k]) != NULL)
                continue;
            (void)fprintf(out, "%s\"%s\"", json_object_size(seen) > 0 ? "," : "", instance.tags[k]);
            good = json_object_set_new(seen, instance.tags[k], json_true()) == 0;
        }
    }
    json_decref(seen);
    return good;
}

static bool is_in_any(const struct glbp_export *pools, size_t n, const char *node)
{
    for (size_t i = 0; i < n; i++)
        if (glbp_pool_find(pools[i].table, node) != NULL)
            return true;
    return false;
}

/* ---- endpoints ---- */

bool glbp_consul_agent_self(const struct glbp_consul_selection *selection, FILE *out)
{
    return fprintf(out, "{\"Config\":{\"Datacenter\":\"%s\",\"NodeName\":\"%s\"}}\n",
                   GLBP_CONSUL_DATACENTER, selection->node) >= 0;
}

bool glbp_consul_datacenters(const struct glbp_consul_selection *, FILE *out)
{
    return fputs("[\"" GLBP_CONSUL_DATACENTER "\"]\n", out) >= 0;
}

bool glbp_consul_catalog_services(const struct glbp_consul_selection *selection, FILE *out)
{
    (void)fputc('{', out);
    for (size_t t = 0; t < selection->pools_n; t++) {
        (void)fprintf(out, "%s\"%s\":[", t > 0 ? "," : "",
                      selection->pools[t].table->head.group_name);
        if (!write_distinct_tags(&selection->pools[t], out))
            return false;
        (void)fputc(']', out);
    }
    return fputs("}\n", out) >= 0;
}

bool glbp_consul_catalog_service(const struct glbp_consul_selection *selection, FILE *out)
{
    return write_instances(selection, write_catalog_entry, out);
}

bool glbp_consul_catalog_nodes(const struct glbp_consul_selection *selection, FILE *out)
{
    const char *separator = "";
    (void)fputc('[', out);
    for (size_t t = 0; t < selection->pools_n; t++) {
        for (size_t i = 0; i < selection->pools[t].table->n; i++) {
            const struct glbp_gateway *gateway = &selection->pools[t].table->gateways[i];
            if (is_in_any(selection->pools, t, gateway->node))
                continue;
            (void)fprintf(out, "%s{", separator);
            write_node_fields(gateway, out);
            (void)fputc('}', out);
            separator = ",\n";
        }
    }
    return fputs("]\n", out) >= 0;
}

bool glbp_consul_health_service(const struct glbp_consul_selection *selection, FILE *out)
{
    return write_instances(selection, write_health_entry, out);
}

bool glbp_consul_health_checks(const struct glbp_consul_selection *selection, FILE *out)
{
    return write_instances(selection, write_check, out);
}

/* ---- formats: the two most common responses are rendered once per pool ---- */

static void write_service(const struct glbp_export *pool, FILE *out)
{
    const struct glbp_consul_selection all = {.pools_n = 1, .pools = {*pool}};
    (void)glbp_consul_health_service(&all, out);
}

static void write_passing(const struct glbp_export *pool, FILE *out)
{
    const struct glbp_consul_selection passing = {
        .pools_n = 1, .pools = {*pool}, .status = "passing"};
    (void)glbp_consul_health_service(&passing, out);
}

const struct glbp_format glbp_format_consul = {
    .path = "/v1/health/service/",
    .style = GLBP_REQUEST_CONSUL,
    .type = "application/json",
    .write = write_service,
};

const struct glbp_format glbp_format_consul_passing = {
    .path = "/v1/health/service/",
    .argument = "passing",
    .style = GLBP_REQUEST_CONSUL,
    .type = "application/json",
    .write = write_passing,
};

const struct glbp_format glbp_format_consul_api = {
    .path = "/v1/",
    .style = GLBP_REQUEST_CONSUL,
    .type = "application/json",
};
