#include "agent/http/exports.h"

#include <stdlib.h>
#include <string.h>

#include "agent/http/lookup.h"
#include "agent/http/wait.h"
#include "agent/render/formats.h"

/* ---- request styles ---- */

/* A parsed request of any style. */
struct query {
    const char *group;
    char named[GLBP_GROUP_NAME_SIZE]; /* storage for a group that the body names */
    uint64_t index;                   /* of the client's pool, see glbp_format_index(); 0: none */
    uint64_t wait_ms;                 /* how long it waits for a newer one */
};

/* A blocking query: `index` is that of the last answer. Without `wait` it lasts as long as it may.
 */
static bool read_blocking(const struct glbp_request *request, struct query *ret, char *error,
                          size_t errcap)
{
    const char *index = glbp_lookup_argument(request, "index");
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
    if (!glbp_wait_parse(glbp_lookup_argument(request, "wait"), NULL, &wait, error, errcap))
        return false;
    ret->index = strtoull(index, NULL, 10);
    ret->wait_ms = wait.wait_ms > 0 ? wait.wait_ms : GLBP_WAIT_MS_MAX;
    return true;
}

/* Envoy asks for one cluster at a time. */
static bool read_json(const json_t *json, struct query *ret)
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
    return true;
}

static bool read_xds(const struct glbp_request *request, struct query *ret, char *error,
                     size_t errcap)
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

/* False: the request is invalid, and `error` says why. */
static bool read_query(const struct glbp_request *request, enum glbp_request_style style,
                       struct query *ret, char *error, size_t errcap)
{
    switch (style) {
    case GLBP_REQUEST_BLOCKING:
        return read_blocking(request, ret, error, errcap);
    case GLBP_REQUEST_XDS:
        return read_xds(request, ret, error, errcap);
    case GLBP_REQUEST_PLAIN:
        break;
    }
    return true;
}

/* ---- responses ---- */

/* Envoy takes nothing but 200 and 304, and refuses a cluster of another name than it asked for: so
 * a group's number is none here. Until there is a pool, it keeps what it has. */
static struct glbp_group_doc *find_posted(const struct glbp_request *request, const char *name,
                                          struct glbp_answer *ret)
{
    struct glbp_group_doc *group = glbp_lookup_pool(request, name, ret);
    if (group == NULL && ret->status == MHD_HTTP_SERVICE_UNAVAILABLE)
        *ret = (struct glbp_answer){.status = MHD_HTTP_NOT_MODIFIED, .close = ret->close};
    if (group == NULL || strcmp(name, group->pool->table.head.group_name) == 0)
        return group;
    glbp_answer_error(ret, MHD_HTTP_NOT_FOUND, "this agent does not serve a group of that name");
    return NULL;
}

/* A client that has this pool, or already a newer one of another agent, may wait for the next. */
void glbp_export_answer(const struct glbp_request *request, size_t which, const char *name,
                        struct glbp_answer *ret)
{
    const struct glbp_format *format = glbp_formats[which];
    bool posted = format->style == GLBP_REQUEST_XDS;
    struct query query = {.group = name};
    if (!read_query(request, format->style, &query, ret->error_buf, sizeof(ret->error_buf))) {
        glbp_answer_error(ret, MHD_HTTP_BAD_REQUEST, ret->error_buf);
        ret->close = true;
        return;
    }
    struct glbp_group_doc *group = posted ? find_posted(request, query.group, ret)
                                          : glbp_lookup_pool(request, query.group, ret);
    ret->cache = GLBP_NO_STORE;
    if (group == NULL)
        return;
    uint64_t index = glbp_format_index(&group->pool->stamp);
    if (posted && query.index == index) {
        ret->status = MHD_HTTP_NOT_MODIFIED;
        return;
    }
    ret->body = glbp_pool_doc_format(group->pool, which);
    if (ret->body == NULL) {
        glbp_answer_error(ret, MHD_HTTP_SERVICE_UNAVAILABLE, "out of memory");
        return;
    }
    ret->status = MHD_HTTP_OK;
    ret->type = format->type;
    ret->index = format->style == GLBP_REQUEST_BLOCKING ? index : 0;
    if (query.index >= index) {
        ret->wait_ms = query.wait_ms;
        ret->watch.group = (size_t)(group - request->snapshot->groups);
        ret->watch.pools_only = true;
    }
}

/* ---- paths ---- */

static bool has_argument(const struct glbp_request *request, const char *name)
{
    const char *value = NULL;
    return MHD_lookup_connection_value_n(request->connection, MHD_GET_ARGUMENT_KIND, name,
                                         strlen(name), &value, NULL) == MHD_YES &&
           (value == NULL || (strcmp(value, "false") != 0 && strcmp(value, "0") != 0));
}

int glbp_export_find(const struct glbp_request *request, const char **ret_rest)
{
    for (size_t i = 0; i < glbp_formats_n; i++) {
        const struct glbp_format *format = glbp_formats[i];
        size_t len = strlen(format->path);
        bool names_group = format->path[len - 1] == '/';
        if (strncmp(request->path, format->path, len) != 0 ||
            (format->argument != NULL && !has_argument(request, format->argument)))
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
