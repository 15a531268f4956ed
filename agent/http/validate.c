#include "agent/http/validate.h"

#include <string.h>
#include <strings.h>

#include "agent/http/exports.h"

/* Current versions of llhttp check most of this too. Older ones have gaps, such as a space in a
 * name or an empty Transfer-Encoding. */
static enum glbp_rejection validate_fields(const struct glbp_http_request *request)
{
    size_t hosts = 0;
    size_t framings = 0;
    for (size_t i = 0; i < request->headers.n; i++) {
        const struct glbp_http_field *field = &request->headers.items[i];
        if (strchr(field->name, ' ') != NULL)
            return GLBP_HTTP_BAD_NAME;
        bool encoding = strcasecmp(field->name, "Transfer-Encoding") == 0;
        framings += encoding || strcasecmp(field->name, "Content-Length") == 0;
        if (framings > 1 || (encoding && strcasecmp(field->value, "chunked") != 0))
            return GLBP_HTTP_BAD_FRAMING;
        hosts += strcasecmp(field->name, "Host") == 0;
    }
    if (hosts == 0 && !request->http10)
        return GLBP_HTTP_NO_HOST;
    if (hosts > 1)
        return GLBP_HTTP_TWO_HOSTS;
    /* Other odd names pass, because proxies send them: an upstream's name, or nothing at all. */
    bool bad_host = request->host != NULL && strpbrk(request->host, " \t/") != NULL;
    return bad_host ? GLBP_HTTP_BAD_HOST : GLBP_HTTP_VALID;
}

enum glbp_rejection glbp_validate(const struct glbp_http_request *request)
{
    enum glbp_rejection result = validate_fields(request);
    if (result != GLBP_HTTP_VALID)
        return result;
    llhttp_method_t method = request->method;
    bool posts = method == HTTP_POST && glbp_export_takes_body(request->path);
    if (!posts && method != HTTP_GET && method != HTTP_HEAD && method != HTTP_OPTIONS)
        return GLBP_HTTP_BAD_METHOD;
    if (posts && glbp_request_header(request, "Content-Length") == NULL)
        return GLBP_HTTP_NO_LENGTH;
    return request->content_length > GLBP_REQUEST_BODY_MAX ? GLBP_HTTP_LONG_BODY : GLBP_HTTP_VALID;
}
