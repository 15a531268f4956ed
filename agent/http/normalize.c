#include "agent/http/normalize.h"

#include <string.h>

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static bool is_control(char c)
{
    return (unsigned char)c < 0x20 || c == 0x7f;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/* Also rejects what llhttp would accept: HTTP/0.9, RTSP and repeated spaces. */
static enum glbp_rejection normalize_request_line(char *line, size_t len)
{
    if (len < strlen(" HTTP/1.1"))
        return GLBP_HTTP_BAD_REQUEST_LINE;
    char *version = line + len - strlen("1.1");
    if (memcmp(version - 6, " HTTP/", 6) != 0 || !is_digit(version[0]) || version[1] != '.' ||
        !is_digit(version[2]))
        return GLBP_HTTP_BAD_REQUEST_LINE;
    if (version[0] != '1')
        return GLBP_HTTP_BAD_VERSION;
    if (version[2] != '0')
        version[2] = '1';
    size_t spaces = 0;
    for (size_t i = 0; i < len; i++) {
        spaces += line[i] == ' ';
        if (is_control(line[i]) || spaces > 2)
            return GLBP_HTTP_BAD_TARGET;
        if ((unsigned char)line[i] >= 0x80)
            line[i] = '_';
    }
    return spaces == 2 ? GLBP_HTTP_VALID : GLBP_HTTP_BAD_REQUEST_LINE;
}

/* A proxy might end a line at a NUL or a CR, or take a folded line for a field of its own. */
static enum glbp_rejection normalize_field(char *line, size_t len)
{
    if (len > 0 && is_blank(line[0]))
        return GLBP_HTTP_FOLDED_LINE;
    if (len > 0 && line[0] == ':')
        return GLBP_HTTP_BAD_NAME;
    for (size_t i = 0; i < len; i++) {
        if (!is_control(line[i]) || line[i] == '\t')
            continue;
        if (line[i] == '\0' || line[i] == '\r')
            return GLBP_HTTP_BAD_BYTE;
        line[i] = '?';
    }
    return GLBP_HTTP_VALID;
}

enum glbp_rejection glbp_normalize_header(const char *bytes, size_t len, char *text)
{
    const char *end = bytes + len;
    const char *line = bytes;
    for (const char *lf; (lf = memchr(line, '\n', (size_t)(end - line))) != NULL; line = lf + 1) {
        size_t n = (size_t)(lf - line);
        if (n > 0 && line[n - 1] == '\r')
            n--;
        while (n > 1 && is_blank(line[n - 1])) /* a line of blanks must not become empty */
            n--;
        memcpy(text, line, n);
        enum glbp_rejection result =
            line == bytes ? normalize_request_line(text, n) : normalize_field(text, n);
        if (result != GLBP_HTTP_VALID)
            return result;
        text += n;
        *text++ = '\r';
        *text++ = '\n';
    }
    *text = '\0';
    return GLBP_HTTP_VALID;
}
