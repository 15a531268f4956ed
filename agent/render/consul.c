/* A service as Consul's health endpoint shows it, for clients that follow a registry. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "agent/http/answer.h"
#include "agent/http/wait.h"
#include "agent/render/formats.h"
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

void glbp_format_consul(const struct glbp_table *table, FILE *out)
{
    write_all(table, false, out);
}

void glbp_format_consul_passing(const struct glbp_table *table, FILE *out)
{
    write_all(table, true, out);
}

static const char *find_argument(const struct glbp_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND, name);
}

/* A blocking query: `index` is that of the last answer. Without `wait` it lasts as long as it may.
 */
bool glbp_format_consul_read(const struct glbp_request *request, struct glbp_format_ask *ret,
                             char *error, size_t errcap)
{
    const char *index = find_argument(request, "index");
    ret->blocking = true;
    if (index == NULL)
        return true;
    if (index[0] == '\0' || index[strspn(index, "0123456789")] != '\0') {
        (void)snprintf(error, errcap,
                       "index: \"%.32s\" is not a number: write the X-Consul-Index of the last "
                       "answer, or 0",
                       index);
        return false;
    }
    struct glbp_wait wait;
    if (!glbp_wait_parse(find_argument(request, "wait"), NULL, &wait, error, errcap))
        return false;
    ret->index = strtoull(index, NULL, 10);
    ret->wait_ms = wait.wait_ms > 0 ? wait.wait_ms : GLBP_WAIT_MS_MAX;
    return true;
}
