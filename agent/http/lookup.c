#include "agent/http/lookup.h"

#include "agent/snapshot/export_policy.h"

/* Anyone can read this error, so it names no group. */
static const char no_group[] =
    "no such group: run glbpctl status --brief on the agent's host to list them";

/* The parameter selects nothing. Otherwise, a proxy that forwards only one group's path would
 * publish all groups. */
bool glbp_lookup_query_agrees(const struct glbp_http_request *request, int index,
                              struct glbp_http_response *ret)
{
    const struct glbp_http_field *field = NULL;
    while ((field = glbp_request_find(&request->parameters, "group", field)) != NULL) {
        if (field->value == NULL || field->value[0] == '\0')
            continue;
        if (index < 0 || glbp_snapshot_group(request->snapshot, field->value) != index) {
            glbp_response_error(ret, HTTP_STATUS_BAD_REQUEST,
                                "group: this parameter cannot select a group; remove it, and name "
                                "the group in the path, as in /pool/GROUP");
            return false;
        }
    }
    return true;
}

int glbp_lookup_group(const struct glbp_http_request *request, const char *name,
                      struct glbp_http_response *ret)
{
    int index = name[0] != '\0' ? glbp_snapshot_group(request->snapshot, name) : 0;
    if (index >= 0 && (size_t)index < request->snapshot->groups_n)
        return glbp_lookup_query_agrees(request, index, ret) ? index : -1;
    glbp_response_error(ret, HTTP_STATUS_NOT_FOUND, no_group);
    return -1;
}

struct glbp_group_doc *glbp_lookup_pool(const struct glbp_http_request *request, const char *name,
                                        struct glbp_http_response *ret)
{
    int index = glbp_lookup_group(request, name, ret);
    if (index < 0)
        return NULL;
    struct glbp_group_doc *group = &request->snapshot->groups[index];
    if (group->pool == NULL) {
        glbp_response_error(ret, HTTP_STATUS_SERVICE_UNAVAILABLE,
                            "there is no pool yet: waiting for a leader (AVG)");
        ret->retry_after_s = 1;
        return NULL;
    }
    ret->pool = group->pool;
    return group;
}

bool glbp_lookup_exportable(const struct glbp_http_request *request, struct glbp_pool_doc *pool,
                            struct glbp_http_response *ret)
{
    static const char *const errors[] = {
        [GLBP_EXPORT_STALE] = "no leader confirms this agent's pool; retry, or use another agent",
        [GLBP_EXPORT_EMPTY] = "this agent has no quorum and knows no healthy gateway; use another",
        [GLBP_EXPORT_PARTIAL] = "this agent has no quorum; use another agent, or omit ?quorum",
    };
    enum glbp_export_level trust = glbp_pool_export_level(pool, request->mono_ms);
    if (trust == GLBP_EXPORT_QUORUM ||
        (trust == GLBP_EXPORT_PARTIAL && !glbp_request_flag(request, "quorum")))
        return true;
    glbp_response_error(ret, HTTP_STATUS_SERVICE_UNAVAILABLE, errors[trust]);
    ret->retry_after_s = 1;
    return false;
}
