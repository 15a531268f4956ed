#include "agent/http/exports.h"

#include <stdlib.h>
#include <string.h>

#include "agent/http/consul.h"
#include "agent/http/lookup.h"
#include "agent/render/formats.h"

/* ---- request styles ---- */

static void serve_plain(const struct glbp_http_request *request, size_t which, const char *name,
                        struct glbp_http_response *ret)
{
    const struct glbp_group_doc *group = glbp_lookup_pool(request, name, ret);
    if (group == NULL || !glbp_lookup_exportable(request, group->pool, ret))
        return;
    ret->body = glbp_pool_doc_format(group->pool, which);
    if (ret->body == NULL) {
        glbp_response_error(ret, HTTP_STATUS_SERVICE_UNAVAILABLE, "out of memory");
        return;
    }
    ret->status = HTTP_STATUS_OK;
    ret->type = glbp_formats[which]->type;
    ret->cache = GLBP_NO_STORE;
}

static bool write_as_requested(const struct glbp_http_request *request, FILE *out)
{
    json_t *body = json_loadb(request->body, request->body_len, 0, NULL);
    const char *name =
        json_string_value(json_array_get(json_object_get(body, "resource_names"), 0));
    int group = name != NULL ? glbp_snapshot_group(request->snapshot, name) : -1;
    struct glbp_export pool;
    bool found = group >= 0 && glbp_pool_doc_export(request->snapshot->groups[group].pool, &pool);
    if (found)
        glbp_envoy_write(&pool, name, out);
    json_decref(body);
    return found;
}

/* Envoy requests one cluster at a time, and rejects a response that spells its name differently.
 * It keeps its endpoints on 304, which therefore replaces 503. */
static void serve_discovery(const struct glbp_http_request *request, size_t which,
                            const json_t *body, struct glbp_http_response *ret)
{
    const json_t *names = json_object_get(body, "resource_names");
    const char *name = json_string_value(json_array_get(names, 0));
    const char *version = json_string_value(json_object_get(body, "version_info"));
    if (json_array_size(names) != 1 || name == NULL || name[0] == '\0') {
        glbp_response_error(
            ret, HTTP_STATUS_BAD_REQUEST,
            "invalid request: POST a DiscoveryRequest as JSON, with the name of one "
            "group in resource_names");
        ret->close = true;
        return;
    }

    int group = glbp_snapshot_group(request->snapshot, name);
    const struct glbp_pool_doc *pool = group >= 0 ? request->snapshot->groups[group].pool : NULL;
    serve_plain(request, which, name, ret);
    if (pool != NULL && ret->status == HTTP_STATUS_OK &&
        strcmp(name, pool->table.head.group_name) != 0) {
        ret->body = NULL;
        ret->write_body = write_as_requested;
    }

    bool unchanged = pool != NULL && version != NULL &&
                     strtoull(version, NULL, 10) == glbp_format_index(&pool->stamp);
    if (unchanged || ret->status == HTTP_STATUS_SERVICE_UNAVAILABLE)
        *ret = (struct glbp_http_response){.status = HTTP_STATUS_NOT_MODIFIED,
                                           .cache = GLBP_NO_STORE,
                                           .pool = ret->pool,
                                           .close = ret->close};
}

static void serve_xds(const struct glbp_http_request *request, size_t which,
                      struct glbp_http_response *ret)
{
    json_t *body =
        request->body_len > 0 ? json_loadb(request->body, request->body_len, 0, NULL) : NULL;
    serve_discovery(request, which, body, ret);
    json_decref(body);
}

void glbp_export_serve(const struct glbp_http_request *request, size_t which, const char *name,
                       struct glbp_http_response *ret)
{
    switch (glbp_formats[which]->style) {
    case GLBP_REQUEST_PLAIN:
        serve_plain(request, which, name, ret);
        break;
    case GLBP_REQUEST_CONSUL:
        glbp_consul_serve(request, which, ret);
        break;
    case GLBP_REQUEST_XDS:
        serve_xds(request, which, ret);
        break;
    }
}

/* ---- access ---- */

enum access { ACCESS_PUBLIC, ACCESS_OFF, ACCESS_WOULD_REVEAL, ACCESS_NO_MEMORY };

/* The pools decide, and not this agent's own URLs, because other hosts may have other kinds. */
static enum access access_of(const struct glbp_snapshot *snapshot)
{
    if (snapshot->config->http.exports)
        return ACCESS_PUBLIC;
    if (snapshot->config->http.exports_given)
        return ACCESS_OFF;
    for (size_t i = 0; i < snapshot->groups_n; i++) {
        struct glbp_export pool;
        if (snapshot->groups[i].pool == NULL)
            continue;
        if (!glbp_pool_doc_export(snapshot->groups[i].pool, &pool))
            return ACCESS_NO_MEMORY;
        if (glbp_export_reveals_address(&pool))
            return ACCESS_WOULD_REVEAL;
    }
    return ACCESS_PUBLIC;
}

/* False for a request that would fail anyway, such as a scanner's for any path under /v1/. */
static bool is_from_consumer(const struct glbp_http_request *request, size_t which,
                             const char *name)
{
    struct glbp_http_response trial = {.status = 0};
    glbp_export_serve(request, which, name, &trial);
    return trial.status != HTTP_STATUS_NOT_FOUND && trial.status != HTTP_STATUS_BAD_REQUEST;
}

bool glbp_export_admit(const struct glbp_http_request *request, size_t which, const char *name,
                       struct glbp_http_response *ret)
{
    enum access access = access_of(request->snapshot);
    if (access == ACCESS_PUBLIC || request->admin)
        return access == ACCESS_PUBLIC;
    if (access == ACCESS_NO_MEMORY)
        glbp_response_error(ret, HTTP_STATUS_SERVICE_UNAVAILABLE, "out of memory");
    else
        glbp_response_error(ret, HTTP_STATUS_NOT_FOUND,
                            "not found: this path is on http.admin_listen (default "
                            "127.0.0.1:8081); set http.exports to true to serve it here too");
    ret->refuses_export = access == ACCESS_WOULD_REVEAL && is_from_consumer(request, which, name);
    return false;
}

/* ---- paths ---- */

int glbp_export_find(const struct glbp_http_request *request, const char **ret_rest)
{
    for (size_t i = 0; i < glbp_formats_n; i++) {
        const struct glbp_format *format = glbp_formats[i];
        size_t len = strlen(format->path);
        bool names_group = format->path[len - 1] == '/';
        if (strncmp(request->path, format->path, len) != 0 ||
            (format->argument != NULL && !glbp_request_flag(request, format->argument)))
            continue;
        *ret_rest = request->path + len;
        if ((**ret_rest != '\0') == names_group)
            return (int)i;
    }
    return -1;
}

bool glbp_export_takes_body(const char *path)
{
    for (size_t i = 0; i < glbp_formats_n; i++)
        if (glbp_formats[i]->style == GLBP_REQUEST_XDS && strcmp(glbp_formats[i]->path, path) == 0)
            return true;
    return false;
}
