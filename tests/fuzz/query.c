/*
 * Fuzzes the hand-written parsers of HTTP strings; the `http` target sends whole requests. The
 * first byte selects the parser, and the rest is its NUL-terminated text.
 */
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "agent/base/utf8.h"
#include "agent/check/load.h"
#include "agent/http/negotiate.h"
#include "agent/http/parse.h"
#include "agent/http/wait.h"
#include "agent/render/labels.h"
#include "tests/fuzz/fuzz.h"

#define TEXT_MAX 4096

static const char ETAG[] = "\"1796000000000.bff-1.17-0123456789abcdef\"";

/* Decoding never lengthens a target, and changes a path only at its escapes. */
static void check_target(const char *text)
{
    char header[TEXT_MAX + 32];
    int len = snprintf(header, sizeof(header), "GET %s HTTP/1.1\r\n\r\n", text);
    struct glbp_http_parser parser = {.complete = false};
    if (strchr(text, '\n') == NULL &&
        glbp_parse_header(&parser, header, (size_t)len, sizeof(header)) == GLBP_HTTP_VALID) {
        const char *path = parser.request.path;
        FUZZ_REQUIRE(strlen(path) + parser.request.parameters.n <= strlen(text));
        FUZZ_REQUIRE(strncmp(path, text, strcspn(text, "%?")) == 0);
        FUZZ_REQUIRE(strstr(text, "%00") == NULL);
    }
    glbp_parse_fini(&parser);
}

/* An ETag may match only if the header contains it or a wildcard. */
static void check_etag(const char *text)
{
    bool found = glbp_etag_listed(text, ETAG);
    FUZZ_REQUIRE(!found || strstr(text, ETAG) != NULL || strchr(text, '*') != NULL);
}

static void check_accept(const char *text)
{
    bool plain = glbp_accept_text(text);
    /* Plain text requires that Accept names it or a wildcard. */
    FUZZ_REQUIRE(!plain || strcasestr(text, "text/") != NULL || strstr(text, "*/*") != NULL);
}

static void check_host(const char *text)
{
    static char *const names[] = {"shop.example.com", "[2001:db8::1]", "10.0.0.1:8080"};
    bool listed = glbp_host_listed(text, names, 3);
    FUZZ_REQUIRE(!listed || strncasecmp(text, "shop.example.com", 16) == 0 || text[0] == '[' ||
                 strncmp(text, "10.0.0.1:8080", 13) == 0);
    if (glbp_host_is_local(text)) /* a registrable domain is never local */
        FUZZ_REQUIRE(strncasecmp(text, "localhost", 9) == 0 || text[0] == '[' ||
                     strspn(text, "0123456789abcdefABCDEF.:") > 0);
}

/* The load that a gateway reports. */
static void check_load(const char *text)
{
    int percent = glbp_load_read(text);
    FUZZ_REQUIRE(percent >= -1 && percent <= 100);
    FUZZ_REQUIRE(percent < 0 || strstr(text, "_utilization=") != NULL || strchr(text, '{') != NULL);
}

static void check_wait(const char *text)
{
    struct glbp_http_wait wait;
    char error[256];
    if (glbp_wait_parse(text, NULL, &wait, error, sizeof(error)))
        FUZZ_REQUIRE(wait.wait_ms <= GLBP_WAIT_MS_MAX && strspn(text, "0123456789.") > 0);
}

/* Any labels give valid JSON with unique keys. */
static void check_labels(char *text)
{
    char json[TEXT_MAX] = "{";
    FILE *out = fmemopen(json, sizeof(json), "a");
    FUZZ_REQUIRE(out != NULL);
    text[GLBP_LABELS_MAX] = '\0';
    glbp_format_labels(text, "", "url", out);
    (void)fputs("\"url\":0}", out);
    FUZZ_REQUIRE(fclose(out) == 0);
    json_t *object = json_loads(json, JSON_REJECT_DUPLICATES, NULL);
    FUZZ_REQUIRE(object != NULL);
    json_decref(object);
}

/* Our validator agrees with jansson's. */
static void check_utf8(const char *text)
{
    json_t *string = json_string(text);
    while (*text != '\0' && glbp_utf8_length(text) > 0)
        text += glbp_utf8_length(text);
    FUZZ_REQUIRE((*text == '\0') == (string != NULL));
    json_decref(string);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_bytes in = {data, data + size};
    uint32_t part = fuzz_below(&in, 8);
    size_t len = fuzz_left(&in);
    if (len > TEXT_MAX)
        return 0;
    char text[TEXT_MAX + 1];
    memcpy(text, in.at, len);
    text[len] = '\0';
    if (part == 0)
        check_target(text);
    else if (part == 1)
        check_etag(text);
    else if (part == 2)
        check_accept(text);
    else if (part == 3)
        check_host(text);
    else if (part == 4)
        check_load(text);
    else if (part == 5)
        check_wait(text);
    else if (part == 6)
        check_labels(text);
    else
        check_utf8(text);
    return 0;
}
