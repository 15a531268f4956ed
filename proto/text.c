/* A bounded string builder that needs no stdio. */
#include "proto/text.h"

#include <string.h>

#include "proto/err.h"

void glbp_text_init(struct glbp_text *text, char *buf, size_t cap)
{
    GLBP_ASSERT(cap > 0);
    text->buf = buf;
    text->cap = cap;
    text->len = 0;
    buf[0] = '\0';
}

void glbp_text_bytes(struct glbp_text *text, const char *bytes, size_t len)
{
    size_t room = text->cap - 1 - text->len;

    if (len > room)
        len = room;
    memcpy(text->buf + text->len, bytes, len);
    text->len += len;
    text->buf[text->len] = '\0';
}

void glbp_text_char(struct glbp_text *text, char c)
{
    glbp_text_bytes(text, &c, 1);
}

void glbp_text_str(struct glbp_text *text, const char *str)
{
    glbp_text_bytes(text, str, strlen(str));
}

void glbp_text_uint(struct glbp_text *text, uint64_t value)
{
    char digits[20]; /* enough for 2^64 - 1 */
    size_t at = sizeof(digits);
    do {
        digits[--at] = (char)('0' + value % 10);
        value /= 10;
    } while (value > 0);
    glbp_text_bytes(text, digits + at, sizeof(digits) - at);
}

static void put_amount(struct glbp_text *text, uint64_t amount, const char *unit)
{
    glbp_text_uint(text, amount);
    glbp_text_str(text, unit);
}

void glbp_text_duration(struct glbp_text *text, uint64_t ms)
{
    uint64_t seconds = ms / 1000, hours = seconds / 3600;
    if (seconds < 10) {
        put_amount(text, ms, " ms");
    } else if (seconds < 60) {
        put_amount(text, seconds, " s");
    } else if (seconds < 3600) {
        put_amount(text, seconds / 60, " min ");
        put_amount(text, seconds % 60, " s");
    } else if (hours < 48) {
        put_amount(text, hours, " h ");
        put_amount(text, seconds / 60 % 60, " min");
    } else {
        put_amount(text, hours / 24, " d ");
        put_amount(text, hours % 24, " h");
    }
}
