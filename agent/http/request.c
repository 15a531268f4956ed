#include "agent/http/request.h"

#include <string.h>
#include <strings.h>

const struct glbp_http_field *glbp_request_find(const struct glbp_http_fields *fields,
                                                const char *name,
                                                const struct glbp_http_field *after)
{
    for (size_t i = after != NULL ? (size_t)(after - fields->items) + 1 : 0; i < fields->n; i++)
        if (strcasecmp(fields->items[i].name, name) == 0)
            return &fields->items[i];
    return NULL;
}

const char *glbp_request_header(const struct glbp_http_request *request, const char *name)
{
    const struct glbp_http_field *field = glbp_request_find(&request->headers, name, NULL);
    return field != NULL ? field->value : NULL;
}

const char *glbp_request_parameter(const struct glbp_http_request *request, const char *name)
{
    const struct glbp_http_field *field = glbp_request_find(&request->parameters, name, NULL);
    return field != NULL ? field->value : NULL;
}

bool glbp_request_flag(const struct glbp_http_request *request, const char *name)
{
    const struct glbp_http_field *field = glbp_request_find(&request->parameters, name, NULL);
    return field != NULL && (field->value == NULL || (strcasecmp(field->value, "false") != 0 &&
                                                      strcmp(field->value, "0") != 0));
}
