#include "agent/http/parse.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/http/normalize.h"

/* ---- llhttp's callbacks. The header is parsed in one piece, so none of its parts is split. ----
 */

/* llhttp passes const pointers into our own copy of the header. */
static char *writable(const struct glbp_http_parser *parser, const char *at)
{
    char *storage = parser->storage;
    return storage + (at - storage);
}

static int on_target(llhttp_t *llhttp, const char *at, size_t len)
{
    struct glbp_http_parser *parser = llhttp->data;
    parser->target = writable(parser, at);
    parser->target_len = len;
    return HPE_OK;
}

static int on_name(llhttp_t *llhttp, const char *at, size_t len)
{
    struct glbp_http_parser *parser = llhttp->data;
    struct glbp_http_fields *headers = &parser->request.headers;
    if (parser->in_body) /* a trailer */
        return HPE_OK;
    if (headers->n == parser->headers_max)
        return HPE_USER;
    char *name = writable(parser, at);
    /* An empty value shares the NUL that will end the name. */
    headers->items[headers->n++] = (struct glbp_http_field){name, name + len};
    return HPE_OK;
}

static int on_value(llhttp_t *llhttp, const char *at, size_t len)
{
    struct glbp_http_parser *parser = llhttp->data;
    struct glbp_http_fields *headers = &parser->request.headers;
    if (!parser->in_body && headers->n > 0 && len > 0)
        headers->items[headers->n - 1].value = writable(parser, at);
    return HPE_OK;
}

static int on_header_end(llhttp_t *llhttp)
{
    struct glbp_http_parser *parser = llhttp->data;
    parser->in_body = true;
    parser->request.method = llhttp_get_method(llhttp);
    parser->request.http10 = llhttp_get_http_minor(llhttp) == 0;
    return HPE_OK;
}

static int on_body(llhttp_t *llhttp, const char *at, size_t len)
{
    struct glbp_http_parser *parser = llhttp->data;
    struct glbp_http_request *request = &parser->request;
    if (request->body == NULL) {
        parser->discarded += len;
        return HPE_OK;
    }
    if (len > request->content_length - request->body_len)
        return HPE_USER;
    memcpy(request->body + request->body_len, at, len);
    request->body_len += len;
    return HPE_OK;
}

/* Pausing leaves the next request unread, and ignores a request to upgrade the protocol. */
static int on_end(llhttp_t *llhttp)
{
    struct glbp_http_parser *parser = llhttp->data;
    parser->complete = true;
    return HPE_PAUSED;
}

static const llhttp_settings_t callbacks = {
    .on_url = on_target,
    .on_header_field = on_name,
    .on_header_value = on_value,
    .on_headers_complete = on_header_end,
    .on_body = on_body,
    .on_message_complete = on_end,
};

/* ---- the target ---- */

/* Decodes in place. An invalid escape stays as it is. */
static char *percent_decode(char *text, bool plus_is_space)
{
    char *out = text;
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '%' && isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2])) {
            const char digits[] = {at[1], at[2], '\0'};
            *out++ = (char)strtoul(digits, NULL, 16);
            at += 2;
        } else {
            *out++ = plus_is_space && *at == '+' ? ' ' : *at;
        }
    }
    *out = '\0';
    return text;
}

static enum glbp_rejection split_target(struct glbp_http_request *request, char *target)
{
    if (strstr(target, "%00") != NULL) /* it would hide the rest of a string */
        return GLBP_HTTP_BAD_TARGET;
    request->path = percent_decode(strsep(&target, "?"), false);
    while (target != NULL) {
        char *value = strsep(&target, "&");
        struct glbp_http_field *parameter = &request->parameters.items[request->parameters.n++];
        parameter->name = percent_decode(strsep(&value, "="), true);
        parameter->value = value != NULL ? percent_decode(value, true) : NULL;
    }
    return GLBP_HTTP_VALID;
}

/* ---- the header ---- */

size_t glbp_parse_header_size(const char *bytes, size_t len, size_t searched)
{
    const char *end = bytes + len;
    for (const char *lf = bytes + searched; (lf = memchr(lf, '\n', (size_t)(end - lf))) != NULL;
         lf++)
        if (lf - bytes >= 2 && (lf[-1] == '\n' || (lf[-1] == '\r' && lf[-2] == '\n')))
            return (size_t)(lf + 1 - bytes);
    return 0;
}

static size_t count_byte(const char *at, const char *end, char byte)
{
    size_t n = 0;
    for (; (at = memchr(at, byte, (size_t)(end - at))) != NULL; at++)
        n++;
    return n;
}

/* Checks the size limits, and allocates one block for the fields and the text. */
static enum glbp_rejection allocate(struct glbp_http_parser *parser, const char *bytes, size_t len,
                                    size_t header_max, char **ret_text)
{
    const char *first_lf = memchr(bytes, '\n', len < header_max ? len : header_max);
    if (first_lf == NULL)
        return GLBP_HTTP_LONG_TARGET;
    if (len > header_max)
        return GLBP_HTTP_LONG_HEADER;

    const char *query = memchr(bytes, '?', (size_t)(first_lf - bytes));
    size_t parameters = query != NULL ? count_byte(query, first_lf, '&') + 1 : 0;
    size_t lines = count_byte(bytes, bytes + len, '\n');
    size_t headers = lines - 2;
    /* Keeps the memory for many tiny fields in proportion to header_max. */
    size_t fields_max = 128 + header_max / 32;
    if (headers + parameters > fields_max)
        return parameters > headers ? GLBP_HTTP_MANY_PARAMETERS : GLBP_HTTP_LONG_HEADER;

    size_t size = (headers + parameters) * sizeof(struct glbp_http_field) + len + lines + 1;
    struct glbp_http_field *fields = malloc(size);
    if (fields == NULL)
        return GLBP_HTTP_NO_MEMORY;

    parser->storage = fields;
    parser->allocated = size;
    parser->headers_max = headers;
    parser->request.headers.items = fields;
    parser->request.parameters.items = fields + headers;
    *ret_text = (char *)(fields + headers + parameters);
    return GLBP_HTTP_VALID;
}

static enum glbp_rejection run_llhttp(struct glbp_http_parser *parser, const char *text)
{
    llhttp_init(&parser->llhttp, HTTP_REQUEST, &callbacks);
    parser->llhttp.data = parser;
    llhttp_errno_t result = llhttp_execute(&parser->llhttp, text, strlen(text));
    if (parser->in_body && (result == HPE_OK || result == HPE_PAUSED))
        return GLBP_HTTP_VALID;
    if (result == HPE_INVALID_METHOD)
        return GLBP_HTTP_BAD_METHOD;
    if (result == HPE_INVALID_HEADER_TOKEN)
        return GLBP_HTTP_BAD_NAME;
    /* Of the field values, llhttp validates only those that frame the body. */
    return parser->request.headers.n > 0 ? GLBP_HTTP_BAD_FRAMING : GLBP_HTTP_BAD_REQUEST_LINE;
}

static bool has_connection_option(const struct glbp_http_request *request, const char *option)
{
    const struct glbp_http_field *field = NULL;
    while ((field = glbp_request_find(&request->headers, "Connection", field)) != NULL) {
        for (const char *at = field->value; *at != '\0'; at += strspn(at, ", \t")) {
            size_t len = strcspn(at, ", \t");
            if (len == strlen(option) && strncasecmp(at, option, len) == 0)
                return true;
            at += len;
        }
    }
    return false;
}

/* Terminates the names and values, and reads the fields that every request needs. */
static void read_fields(struct glbp_http_request *request)
{
    for (size_t i = 0; i < request->headers.n; i++) {
        *strchrnul(request->headers.items[i].name, ':') = '\0';
        *strchrnul(request->headers.items[i].value, '\r') = '\0';
    }
    request->host = glbp_request_header(request, "Host");
    request->origin = glbp_request_header(request, "Origin");
    request->chunked = glbp_request_header(request, "Transfer-Encoding") != NULL;
    const char *length = glbp_request_header(request, "Content-Length");
    request->content_length = length != NULL ? strtoull(length, NULL, 10) : 0;
    /* llhttp_should_keep_alive() would also honour Proxy-Connection, which is not meant for us. */
    request->keep_alive = !has_connection_option(request, "close") &&
                          (!request->http10 || has_connection_option(request, "keep-alive"));
}

/* Finds what the error response to an unparsable header depends on, so that a browser can read it.
 */
static void salvage(struct glbp_http_parser *parser, const char *bytes, size_t len)
{
    static const char name[] = "\nOrigin:";
    glbp_parse_fini(parser);
    parser->request.method = len > 5 && memcmp(bytes, "HEAD ", 5) == 0 ? HTTP_HEAD : HTTP_GET;
    char *text = strndup(bytes, len);
    parser->storage = text;
    char *origin = text != NULL ? strcasestr(text, name) : NULL;
    if (origin != NULL) {
        origin += strlen(name);
        origin += strspn(origin, " \t");
        origin[strcspn(origin, "\r\n")] = '\0';
    }
    parser->request.origin = origin;
}

enum glbp_rejection glbp_parse_header(struct glbp_http_parser *parser, const char *bytes,
                                      size_t len, size_t header_max)
{
    char *text = NULL;
    enum glbp_rejection result = allocate(parser, bytes, len, header_max, &text);
    if (result == GLBP_HTTP_VALID)
        result = glbp_normalize_header(bytes, len, text);
    if (result == GLBP_HTTP_VALID)
        result = run_llhttp(parser, text);
    if (result != GLBP_HTTP_VALID) {
        salvage(parser, bytes, len);
        return result;
    }
    read_fields(&parser->request);
    /* Restores the non-ASCII bytes. */
    memcpy(parser->target, bytes + (parser->target - text), parser->target_len);
    parser->target[parser->target_len] = '\0';
    return split_target(&parser->request, parser->target);
}

/* ---- the body ---- */

bool glbp_parse_store_body(struct glbp_http_parser *parser)
{
    parser->request.body = malloc((size_t)parser->request.content_length + 1);
    parser->allocated += (size_t)parser->request.content_length;
    return parser->request.body != NULL;
}

enum glbp_rejection glbp_parse_body(struct glbp_http_parser *parser, const char *bytes, size_t len,
                                    size_t *ret_used)
{
    llhttp_errno_t result = llhttp_execute(&parser->llhttp, bytes, len);
    if (parser->discarded > GLBP_REQUEST_BODY_MAX)
        return GLBP_HTTP_LONG_BODY;
    if (result != HPE_OK && result != HPE_PAUSED)
        return GLBP_HTTP_BAD_CHUNK;
    *ret_used = result == HPE_OK ? len : (size_t)(llhttp_get_error_pos(&parser->llhttp) - bytes);
    return GLBP_HTTP_VALID;
}

void glbp_parse_fini(struct glbp_http_parser *parser)
{
    struct glbp_http_request *request = &parser->request;
    free(parser->storage);
    free(request->body);
    parser->storage = NULL;
    parser->allocated = 0;
    request->body = NULL;
    request->path = request->host = request->origin = NULL;
    request->headers.n = request->parameters.n = request->body_len = 0;
}
