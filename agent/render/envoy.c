/* Endpoints for Envoy's discovery over REST. Envoy takes no host names there and no weight below 1,
 * and when it knows of too many dead endpoints it calls them, too. So only gateways with traffic
 * are there. */
#include <inttypes.h>
#include <string.h>

#include <jansson.h>

#include "agent/http/answer.h"
#include "agent/render/formats.h"
#include "proto/group/pool.h"

#define TYPE "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"

void glbp_format_envoy(const struct glbp_table *table, FILE *out)
{
    const char *before = "\n";
    (void)fprintf(out,
                  "{\"version_info\":\"%" PRIu64 "\",\"type_url\":\"" TYPE "\",\"resources\":["
                  "{\"@type\":\"" TYPE "\",\"cluster_name\":\"%s\","
                  "\"endpoints\":[{\"lb_endpoints\":[",
                  glbp_format_index(&table->stamp), table->head.group_name);
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        uint32_t weight = glbp_pool_weight(table, gateway);
        struct glbp_addr addr = glbp_format_address(gateway);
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

/* Envoy asks for one cluster at a time. */
static bool read_json(const json_t *json, struct glbp_format_ask *ret)
{
    const json_t *names = json_object_get(json, "resource_names");
    const char *name = json_string_value(json_array_get(names, 0));
    const char *version = json_string_value(json_object_get(json, "version_info"));
    if (json_array_size(names) != 1 || name == NULL || name[0] == '\0')
        return false;
    (void)snprintf(ret->named, sizeof(ret->named), "%s", name);
    /* A name that is cut off is not that of a group. */
    ret->group = strlen(name) < sizeof(ret->named) ? ret->named : "?";
    ret->index = version != NULL ? strtoull(version, NULL, 10) : 0;
    ret->posted = true;
    return true;
}

bool glbp_format_envoy_read(const struct glbp_request *request, struct glbp_format_ask *ret,
                            char *error, size_t errcap)
{
    json_t *json =
        request->body_len > 0 ? json_loadb(request->body, request->body_len, 0, NULL) : NULL;
    bool good = read_json(json, ret);
    json_decref(json);
    if (!good)
        (void)snprintf(
            error, errcap,
            "this is not a question for endpoints: POST a DiscoveryRequest as JSON, with "
            "the name of one group in resource_names");
    return good;
}
