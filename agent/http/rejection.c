#include "agent/http/rejection.h"

static const struct {
    unsigned status;
    const char *error;
} responses[] = {
    [GLBP_HTTP_UNEXPECTED_TLS] = {400, "this port serves plain HTTP: use http://, or set http.tls"},
    [GLBP_HTTP_BAD_REQUEST_LINE] = {400, "malformed request line: send METHOD /PATH HTTP/1.1"},
    [GLBP_HTTP_BAD_METHOD] = {405, "only GET, HEAD and OPTIONS are allowed"},
    [GLBP_HTTP_BAD_TARGET] = {400, "path or query contains a control character or a space"},
    [GLBP_HTTP_BAD_VERSION] = {505, "unsupported HTTP version: use HTTP/1.1"},
    [GLBP_HTTP_BAD_BYTE] = {400, "NUL byte or carriage return in a header line"},
    [GLBP_HTTP_BAD_NAME] = {400, "invalid character in a header name"},
    [GLBP_HTTP_FOLDED_LINE] = {400, "folded header line: send each field on one line"},
    [GLBP_HTTP_NO_HOST] = {400, "missing Host header"},
    [GLBP_HTTP_TWO_HOSTS] = {400, "duplicate Host header"},
    [GLBP_HTTP_BAD_HOST] = {400, "Host contains a blank or a slash: send NAME or NAME:PORT"},
    [GLBP_HTTP_BAD_FRAMING] = {400, "invalid body length: send either one numeric Content-Length "
                                    "or Transfer-Encoding: chunked"},
    [GLBP_HTTP_BAD_CHUNK] = {400, "malformed chunk in the request body"},
    [GLBP_HTTP_NO_LENGTH] = {411, "POST requires a Content-Length"},
    [GLBP_HTTP_LONG_TARGET] = {414, "URL too long: shorten it, or raise http.limits.header_bytes"},
    [GLBP_HTTP_MANY_PARAMETERS] =
        {414, "too many query parameters: send fewer, or raise http.limits.header_bytes"},
    [GLBP_HTTP_LONG_HEADER] =
        {431, "request header too large: send fewer cookies, or raise http.limits.header_bytes"},
    [GLBP_HTTP_LONG_BODY] = {413, "request body exceeds 256 KiB"},
    [GLBP_HTTP_CLIENT_FULL] = {503, "this client has too many connections"},
    [GLBP_HTTP_OVER_BUDGET] = {503, "too many large requests are in progress"},
    [GLBP_HTTP_NO_MEMORY] = {503, "out of memory"},
};

void glbp_rejection_response(enum glbp_rejection reason, struct glbp_http_response *ret)
{
    *ret = (struct glbp_http_response){.close = true};
    glbp_response_error(ret, responses[reason].status, responses[reason].error);
    if (ret->status == HTTP_STATUS_METHOD_NOT_ALLOWED)
        ret->allow = GLBP_METHODS;
    if (ret->status == HTTP_STATUS_SERVICE_UNAVAILABLE)
        ret->retry_after_s = 1;
}
