/* Serves the export formats of agent/render/formats.h, each in its request style. */
#ifndef GLBP_HTTP_EXPORTS_H
#define GLBP_HTTP_EXPORTS_H

#include "agent/http/response.h"

/* The requested format's index in glbp_formats, or -1. ret_rest: the group in the path, or "". */
int glbp_export_find(const struct glbp_http_request *request, const char **ret_rest);

/* Responds with format `which` of the group `name`. */
void glbp_export_serve(const struct glbp_http_request *request, size_t which, const char *name,
                       struct glbp_http_response *ret);

/* Whether the exports are public paths. If false, and the request came to the public address, sets
 * *ret to its refusal. */
bool glbp_export_admit(const struct glbp_http_request *request, size_t which, const char *name,
                       struct glbp_http_response *ret);

/* True if clients POST to this path. */
bool glbp_export_takes_body(const char *path);

#endif
