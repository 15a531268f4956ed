#include "agent/http/validate.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/http/exports.h"
#include "agent/http/mhd_legacy.h"

/* A connection's memory holds the request header, a record of each field, cookie and query
 * parameter, the parsed cookies, and the response header. These are upper estimates; if they are
 * wrong, only the point at which a request counts as too large moves. */
#define RECORD_MEMORY   64
#define RESPONSE_MEMORY 1280
#define SPARE_MEMORY    4096

/* libmicrohttpd's default per connection. Above it, new connections are markedly slower. */
#define FAST_MEMORY_MAX 32768

enum refusal {
    MISPARSED,
    BAD_TARGET,
    PARAMETERS,
    BAD_NAME,
    BAD_VALUE,
    NO_HOST,
    TWO_HOSTS,
    TWO_LENGTHS,
    LENGTH_AND_ENCODING,
    BAD_LENGTH,
    BAD_ENCODING,
    LENGTH_WANTED,
    BODY_TOO_LONG,
    METHOD,
    TOO_LARGE,
};

static const struct glbp_refusal refusals[] = {
    [MISPARSED] = {MHD_HTTP_BAD_REQUEST,
                   "request header contains a NUL byte, a folded line or an extra space"},
    [BAD_TARGET] = {MHD_HTTP_BAD_REQUEST, "path or query contains a control character or a space"},
    [PARAMETERS] = {MHD_HTTP_URI_TOO_LONG,
                    "too many query parameters: send fewer, or raise http.limits.header_bytes"},
    [BAD_NAME] = {MHD_HTTP_BAD_REQUEST, "invalid character in a header name"},
    [BAD_VALUE] = {MHD_HTTP_BAD_REQUEST, "carriage return in a header value"},
    [NO_HOST] = {MHD_HTTP_BAD_REQUEST, "missing Host header"},
    [TWO_HOSTS] = {MHD_HTTP_BAD_REQUEST, "duplicate Host header"},
    [TWO_LENGTHS] = {MHD_HTTP_BAD_REQUEST, "duplicate Content-Length or Transfer-Encoding header"},
    [LENGTH_AND_ENCODING] = {MHD_HTTP_BAD_REQUEST,
                             "Content-Length and Transfer-Encoding are mutually exclusive"},
    [BAD_LENGTH] = {MHD_HTTP_BAD_REQUEST, "Content-Length is not a number"},
    [BAD_ENCODING] = {MHD_HTTP_BAD_REQUEST, "unsupported Transfer-Encoding: use chunked"},
    [LENGTH_WANTED] = {MHD_HTTP_LENGTH_REQUIRED, "POST requires a Content-Length"},
    [BODY_TOO_LONG] = {MHD_HTTP_CONTENT_TOO_LARGE, "request body exceeds 256 KiB"},
    [METHOD] = {MHD_HTTP_METHOD_NOT_ALLOWED, "only GET, HEAD and OPTIONS are allowed"},
    [TOO_LARGE] =
        {MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
         "request header too large: send fewer cookies, or raise http.limits.header_bytes"},
};

/* ---- memory ---- */

/* Twice the limit, because the header may be all cookies. That allowance alone does not justify
 * slower connections, though. */
size_t glbp_validate_memory(size_t header_max)
{
    size_t least = header_max + SPARE_MEMORY;
    size_t ample = least + header_max;
    return least <= FAST_MEMORY_MAX && ample > FAST_MEMORY_MAX ? FAST_MEMORY_MAX : ample;
}

/* Query parameters may take up to a quarter. */
static size_t parameters_max(size_t header_max)
{
    return glbp_validate_memory(header_max) / 4 / RECORD_MEMORY;
}

/* ---- the target ---- */

void glbp_validate_target(struct glbp_conn *conn, const char *target, size_t header_max)
{
    conn->target_len = strlen(target);
    conn->bad_target = strstr(target, "%00") != NULL;
    conn->parameters = 0;
    for (const char *p = target; *p != '\0'; p++) {
        if (iscntrl((unsigned char)*p) != 0 || *p == ' ')
            conn->bad_target = true;
        if (*p == (conn->parameters == 0 ? '?' : '&'))
            conn->parameters++;
    }
    if (conn->parameters > parameters_max(header_max))
        glbp_mhd_legacy_drop_query(target);
}

/* ---- the header ---- */

/* What a walk over the header fields and cookies found. */
struct walk {
    bool bad_name, bad_value;
    size_t hosts, lengths, encodings;
    size_t memory; /* that they take beyond the header itself */
    const char *length;
    const char *encoding;
};

/* A token of RFC 9110. */
static bool is_token(const char *name, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)name[i];
        if (c >= 0x80 || (isalnum(c) == 0 && strchr("!#$%&'*+-.^_`|~", c) == NULL) || c == 0)
            return false;
    }
    return len > 0;
}

static bool is_name(const char *name, size_t len, const char *wanted)
{
    return len == strlen(wanted) && strncasecmp(name, wanted, len) == 0;
}

static enum MHD_Result on_field(void *cls, enum MHD_ValueKind kind, const char *name,
                                size_t name_len, const char *value, size_t value_len)
{
    struct walk *walk = cls;
    walk->memory += RECORD_MEMORY;
    if (kind == MHD_COOKIE_KIND)
        return MHD_YES;
    if (!is_token(name, name_len))
        walk->bad_name = true;
    if (memchr(value, '\r', value_len) != NULL)
        walk->bad_value = true;
    if (is_name(name, name_len, MHD_HTTP_HEADER_HOST)) {
        walk->hosts++;
    } else if (is_name(name, name_len, MHD_HTTP_HEADER_CONTENT_LENGTH)) {
        walk->lengths++;
        walk->length = value;
    } else if (is_name(name, name_len, MHD_HTTP_HEADER_TRANSFER_ENCODING)) {
        walk->encodings++;
        walk->encoding = value;
    } else if (is_name(name, name_len, MHD_HTTP_HEADER_COOKIE)) {
        walk->memory += value_len;
    }
    return MHD_YES;
}

static bool known_method(const char *method)
{
    return strcmp(method, MHD_HTTP_METHOD_GET) == 0 || strcmp(method, MHD_HTTP_METHOD_HEAD) == 0 ||
           strcmp(method, MHD_HTTP_METHOD_OPTIONS) == 0;
}

static const struct glbp_refusal *judge(const struct walk *walk, bool posts, const char *method,
                                        const char *version)
{
    if (walk->bad_name)
        return &refusals[BAD_NAME];
    if (walk->bad_value)
        return &refusals[BAD_VALUE];
    if (walk->hosts == 0 && strcmp(version, MHD_HTTP_VERSION_1_0) != 0)
        return &refusals[NO_HOST];
    if (walk->hosts > 1)
        return &refusals[TWO_HOSTS];
    if (walk->lengths > 1 || walk->encodings > 1)
        return &refusals[TWO_LENGTHS];
    if (walk->lengths > 0 && walk->encodings > 0)
        return &refusals[LENGTH_AND_ENCODING];
    if (walk->length != NULL && strspn(walk->length, "0123456789") != strlen(walk->length))
        return &refusals[BAD_LENGTH];
    if (walk->encoding != NULL && strcasecmp(walk->encoding, "chunked") != 0)
        return &refusals[BAD_ENCODING];
    if (!posts && !known_method(method))
        return &refusals[METHOD];
    if (walk->length == NULL)
        return posts ? &refusals[LENGTH_WANTED] : NULL;
    return strtoull(walk->length, NULL, 10) > GLBP_EXPORT_BODY_MAX ? &refusals[BODY_TOO_LONG]
                                                                   : NULL;
}

const struct glbp_refusal *glbp_validate(struct glbp_conn *conn, const char *method,
                                         const char *path, const char *version, size_t header_max)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn->mhd, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    size_t size = info != NULL ? info->header_size : 0;
    if (conn->bad_target)
        return &refusals[BAD_TARGET];
    if (conn->parameters > parameters_max(header_max))
        return &refusals[PARAMETERS];
    struct walk walk = {.memory = conn->parameters * RECORD_MEMORY};
    MHD_get_connection_values_n(conn->mhd, MHD_HEADER_KIND | MHD_COOKIE_KIND, on_field, &walk);
    if (size > header_max ||
        size + walk.memory + RESPONSE_MEMORY > glbp_validate_memory(header_max))
        return &refusals[TOO_LARGE];
    if (glbp_mhd_legacy_misparsed(conn->mhd, method, conn->target_len, version, size))
        return &refusals[MISPARSED];
    conn->posts = strcmp(method, MHD_HTTP_METHOD_POST) == 0 && glbp_export_takes_body(path);
    conn->chunked = walk.encoding != NULL;
    return judge(&walk, conn->posts, method, version);
}
