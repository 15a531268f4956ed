#include "agent/http/consul.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/http/lookup.h"
#include "agent/http/wait.h"
#include "agent/render/consul.h"
#include "agent/snapshot/export_policy.h"

enum scope {
    SCOPE_AGENT,   /* no pool */
    SCOPE_SERVICE, /* the group that the path names */
    SCOPE_CATALOG, /* all groups */
};

static const struct endpoint {
    const char *path;
    enum scope scope;
    bool filters; /* it honours `tag` and `passing` */
    bool (*write)(const struct glbp_consul_selection *selection, FILE *out);
    const char *status;
} endpoints[] = {
    {"/v1/agent/self", SCOPE_AGENT, false, glbp_consul_agent_self, NULL},
    {"/v1/catalog/datacenters", SCOPE_AGENT, false, glbp_consul_datacenters, NULL},
    {"/v1/catalog/nodes", SCOPE_CATALOG, false, glbp_consul_catalog_nodes, NULL},
    {"/v1/catalog/services", SCOPE_CATALOG, false, glbp_consul_catalog_services, NULL},
    {"/v1/catalog/service/", SCOPE_SERVICE, true, glbp_consul_catalog_service, NULL},
    {"/v1/health/service/", SCOPE_SERVICE, true, glbp_consul_health_service, NULL},
    {"/v1/health/checks/", SCOPE_SERVICE, true, glbp_consul_health_checks, NULL},
    {"/v1/health/state/any", SCOPE_CATALOG, false, glbp_consul_health_checks, NULL},
    {"/v1/health/state/passing", SCOPE_CATALOG, false, glbp_consul_health_checks, "passing"},
    {"/v1/health/state/warning", SCOPE_CATALOG, false, glbp_consul_health_checks, "warning"},
    {"/v1/health/state/critical", SCOPE_CATALOG, false, glbp_consul_health_checks, "critical"},
};

/* Ignoring one of these parameters would return gateways that the client has excluded. */
static const struct {
    const char *name;
    const char *allowed; /* besides the empty value */
    const char *error;
} restricted[] = {
    {"dc", GLBP_CONSUL_DATACENTER,
     "dc: the only datacenter is " GLBP_CONSUL_DATACENTER "; select a site with tag=LABEL=VALUE"},
    {"filter", "", "filter: expressions are not supported; use tag=LABEL=VALUE or passing"},
    {"node-meta", "", "node-meta: nodes have no metadata; use tag=LABEL=VALUE"},
    {"ns", "default", "ns: namespaces are not supported; omit the parameter"},
    {"partition", "default", "partition: partitions are not supported; omit the parameter"},
    {"peer", "", "peer: cluster peering is not supported; omit the parameter"},
    {"sameness-group", "", "sameness-group: not supported; omit the parameter"},
};

struct query {
    const struct endpoint *endpoint;
    const char *error; /* about a parameter */
    uint64_t client_index;
    uint64_t wait_ms;
    struct glbp_consul_selection selection;
    int group;      /* of SCOPE_SERVICE; -1: none */
    uint64_t index; /* of the selected pools; at least 1, as in Consul */
};

/* ---- parsing ---- */

static const struct endpoint *find_endpoint(const char *path)
{
    for (size_t i = 0; i < countof(endpoints); i++) {
        size_t len = strlen(endpoints[i].path);
        if (strncmp(path, endpoints[i].path, len) == 0 &&
            (path[len] != '\0') == (endpoints[i].scope == SCOPE_SERVICE))
            return &endpoints[i];
    }
    return NULL;
}

static void read_parameter(struct query *query, const char *name, const char *value)
{
    if (value == NULL || value[0] == '\0')
        return;
    for (size_t i = 0; i < countof(restricted); i++)
        if (strcmp(name, restricted[i].name) == 0 && strcmp(value, restricted[i].allowed) != 0)
            query->error = restricted[i].error;
    if (strcmp(name, "index") == 0) {
        query->client_index = strtoull(value, NULL, 10);
        if (value[strspn(value, "0123456789")] != '\0')
            query->error = "index: not a number; send the X-Consul-Index of the last response";
    } else if (strcmp(name, "tag") == 0) {
        if (query->selection.tags_n < GLBP_CONSUL_TAGS_MAX)
            query->selection.tags[query->selection.tags_n++] = value;
        else
            query->error = "tag: too many; send at most 16";
    }
}

static bool read_parameters(const struct glbp_http_request *request, struct query *query,
                            struct glbp_http_response *ret)
{
    for (size_t i = 0; i < request->parameters.n; i++)
        read_parameter(query, request->parameters.items[i].name,
                       request->parameters.items[i].value);
    bool passing = glbp_request_flag(request, "passing");
    query->selection.status = passing ? "passing" : query->endpoint->status;
    if (!query->endpoint->filters && (passing || query->selection.tags_n > 0))
        query->error = "tag and passing apply to one service; use /v1/health/service/GROUP";
    struct glbp_http_wait wait = {.wait_ms = 0};
    if (query->client_index > 0 && !glbp_wait_parse(glbp_request_parameter(request, "wait"), NULL,
                                                    &wait, ret->error_buf, sizeof(ret->error_buf)))
        query->error = ret->error_buf;
    query->wait_ms = wait.wait_ms > 0 ? wait.wait_ms : GLBP_WAIT_MS_MAX;
    if (query->error == NULL)
        return true;
    glbp_response_error(ret, HTTP_STATUS_BAD_REQUEST, query->error);
    ret->close = true;
    return false;
}

/* ---- selecting pools ---- */

static bool select_pool(const struct glbp_http_request *request, struct glbp_pool_doc *pool,
                        struct query *query, struct glbp_http_response *ret)
{
    if (!glbp_lookup_exportable(request, pool, ret))
        return false;
    if (glbp_pool_doc_export(pool, &query->selection.pools[query->selection.pools_n++]))
        return true;
    glbp_response_error(ret, HTTP_STATUS_SERVICE_UNAVAILABLE, "out of memory");
    return false;
}

/* An unknown service has no instances. */
static bool select_service(const struct glbp_http_request *request, struct query *query,
                           struct glbp_http_response *ret)
{
    if (query->group < 0)
        return true;
    ret->pool = request->snapshot->groups[query->group].pool;
    if (!select_pool(request, ret->pool, query, ret))
        return false;
    query->index = glbp_format_index(&ret->pool->stamp);
    return true;
}

/* A client deletes a service that the catalog omits, so one withheld pool withholds the catalog.
 * The exception is a group that only this host serves: its failure must not hide the others. */
static bool select_catalog(const struct glbp_http_request *request, struct query *query,
                           struct glbp_http_response *ret)
{
    const struct glbp_snapshot *snapshot = request->snapshot;
    size_t omitted = 0;
    for (size_t i = 0; i < snapshot->groups_n; i++) {
        struct glbp_pool_doc *pool = snapshot->groups[i].pool;
        if (glbp_pool_export_level(pool, request->mono_ms) == GLBP_EXPORT_EMPTY &&
            pool->table.n <= 1 && omitted + 1 < snapshot->groups_n)
            omitted++;
        else if (!select_pool(request, pool, query, ret))
            return false;
        /* The sum changes with every pool, and wraps where JavaScript would lose precision. */
        query->index = (query->index + glbp_format_index(&pool->stamp)) % GLBP_UINT53_MAX + 1;
    }
    return true;
}

/* False: *ret holds the error response. */
static bool evaluate(const struct glbp_http_request *request, struct query *query,
                     struct glbp_http_response *ret)
{
    *query = (struct query){.endpoint = find_endpoint(request->path),
                            .selection.node = request->snapshot->config->node,
                            .group = -1,
                            .index = 1};
    if (query->endpoint == NULL) {
        glbp_response_error(
            ret, HTTP_STATUS_NOT_FOUND,
            "glbpd does not implement this Consul endpoint; see docs/modes/tools.md");
        return false;
    }
    if (query->endpoint->scope == SCOPE_SERVICE)
        query->group =
            glbp_snapshot_group(request->snapshot, request->path + strlen(query->endpoint->path));
    if (!read_parameters(request, query, ret) ||
        !glbp_lookup_query_agrees(request, query->group, ret))
        return false;
    if (query->endpoint->scope == SCOPE_SERVICE)
        return select_service(request, query, ret);
    return query->endpoint->scope == SCOPE_AGENT || select_catalog(request, query, ret);
}

/* ---- responding ---- */

/* Runs only when the response is sent, so a blocking query holds no body while it waits. */
static bool write_body(const struct glbp_http_request *request, FILE *out)
{
    struct query query;
    struct glbp_http_response unused = {.status = 0};
    return evaluate(request, &query, &unused) && query.endpoint->write(&query.selection, out);
}

void glbp_consul_serve(const struct glbp_http_request *request, size_t format,
                       struct glbp_http_response *ret)
{
    struct query query;
    if (!evaluate(request, &query, ret))
        return;
    bool one_pool = query.group >= 0;
    if (one_pool && glbp_formats[format]->write != NULL && query.selection.tags_n == 0)
        ret->body = glbp_pool_doc_format(ret->pool, format);
    if (ret->body == NULL)
        ret->write_body = write_body;
    ret->status = HTTP_STATUS_OK;
    ret->type = glbp_formats[format]->type;
    ret->cache = GLBP_NO_STORE;
    ret->index = query.index;
    /* A client with a newer pool from another agent waits as well. Sums have no such order. */
    if (one_pool ? query.client_index >= query.index : query.client_index == query.index) {
        ret->wait_ms = query.wait_ms;
        ret->watch.group = one_pool ? (size_t)query.group : GLBP_WATCH_ALL;
        ret->watch.pools_only = one_pool;
    }
}
