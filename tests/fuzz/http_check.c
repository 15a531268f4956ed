/* Parses both directions of a fuzzed HTTP connection, and checks that they match. */
#include "tests/fuzz/http_check.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tests/fuzz/fuzz.h"

#define DIGITS "0123456789"
#define TOKEN  "!#$%&'*+-.^_`|~abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

/* The header of a request or a response. */
struct header {
    size_t size; /* 0: incomplete */
    bool malformed, http10, closes;
    size_t hosts, lengths, encodings;
    size_t body_len;
};

static bool starts(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool equals(const char *text, size_t len, const char *word)
{
    return len == strlen(word) && strncasecmp(text, word, len) == 0;
}

static void read_field(const char *line, const char *end, struct header *header)
{
    size_t name_len = strspn(line, TOKEN);
    if (name_len == 0 || line[name_len] != ':') {
        header->malformed = true;
        return;
    }
    const char *value = line + name_len + 1;
    value += strspn(value, " \t");
    size_t len = end > value ? (size_t)(end - value) : 0;
    header->hosts += equals(line, name_len, "host");
    header->closes |= equals(line, name_len, "connection") && equals(value, len, "close");
    if (equals(line, name_len, "content-length")) {
        header->lengths++;
        header->malformed |= len == 0 || strspn(value, DIGITS) != len;
        header->body_len = strtoul(value, NULL, 10);
    } else if (equals(line, name_len, "transfer-encoding")) {
        header->encodings++;
        header->malformed |= !equals(value, len, "chunked");
    }
}

/* Lines end in LF, with or without a CR. */
static struct header read_header(const char *begin, const char *end)
{
    struct header header = {.size = 0};
    const char *line = begin;
    for (const char *lf; (lf = memchr(line, '\n', (size_t)(end - line))) != NULL; line = lf + 1) {
        size_t len = (size_t)(lf - line);
        len -= len > 0 && line[len - 1] == '\r';
        if (len == 0) {
            header.size = (size_t)(lf + 1 - begin);
            break;
        }
        header.malformed |= memchr(line, '\0', len) != NULL || memchr(line, '\r', len) != NULL;
        while (len > 0 && (line[len - 1] == ' ' || line[len - 1] == '\t'))
            len--;
        if (line == begin)
            header.http10 = len >= 8 && starts(line + len - 8, "HTTP/1.0");
        else
            read_field(line, line + len, &header);
    }
    return header;
}

static const char *skip_chunks(const char *at, const char *end)
{
    size_t len;
    do {
        char *data;
        len = strtoul(at, &data, 16);
        FUZZ_REQUIRE(data > at && starts(data, "\r\n") && len + 4 <= (size_t)(end - data));
        FUZZ_REQUIRE(starts(data + 2 + len, "\r\n"));
        at = data + len + 4;
    } while (len > 0);
    return at;
}

/* Returns the end of the response at `at`. */
static const char *skip_response(const char *at, const char *end, const struct header *response,
                                 long status, bool head)
{
    size_t framings = response->lengths + response->encodings;
    bool bodiless = status == 204 || status == 304;
    FUZZ_REQUIRE(response->size > 0 && !response->malformed && status >= 200 && status <= 505);
    FUZZ_REQUIRE(bodiless ? framings == 0 : framings == 1 || (framings == 0 && response->closes));
    at += response->size;
    if (bodiless || head)
        return at;
    if (response->encodings > 0)
        return skip_chunks(at, end);
    FUZZ_REQUIRE(response->body_len <= (size_t)(end - at));
    return response->lengths > 0 ? at + response->body_len : end;
}

static void check_accepted(const char *at, const char *end, const struct header *request)
{
    FUZZ_REQUIRE(request->size > 0 && request->size <= HTTP_CHECK_HEADER_MAX);
    FUZZ_REQUIRE(!request->malformed && request->lengths + request->encodings <= 1);
    FUZZ_REQUIRE(request->hosts == 1 || (request->http10 && request->hosts == 0));
    FUZZ_REQUIRE(request->body_len <= (size_t)(end - at) - request->size);
    FUZZ_REQUIRE(starts(at, "GET ") || starts(at, "HEAD ") || starts(at, "OPTIONS ") ||
                 (starts(at, "POST ") && request->lengths == 1));
}

void http_check(const char *input, size_t input_len, const char *output, size_t output_len)
{
    static const char interim[] = "HTTP/1.1 100 Continue\r\n\r\n";
    const char *input_end = input + input_len;
    const char *output_end = output + output_len;
    for (;;) {
        input += strspn(input, "\r\n");
        struct header request = read_header(input, input_end);
        if (starts(output, interim))
            output += strlen(interim);
        if (output == output_end) { /* only an incomplete request may go without a response */
            FUZZ_REQUIRE(request.size == 0 || request.encodings > 0 ||
                         request.body_len > (size_t)(input_end - input) - request.size);
            return;
        }
        FUZZ_REQUIRE(starts(output, "HTTP/1.1 "));
        long status = strtol(output + 9, NULL, 10);
        struct header response = read_header(output, output_end);
        output = skip_response(output, output_end, &response, status, starts(input, "HEAD "));
        if (status < 400 || !response.closes)
            check_accepted(input, input_end, &request);
        if (response.closes) {
            FUZZ_REQUIRE(output == output_end);
            return;
        }
        FUZZ_REQUIRE(request.encodings == 0 && !request.closes);
        input += request.size + request.body_len;
    }
}
