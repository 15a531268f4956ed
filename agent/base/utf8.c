/* Decodes and classifies UTF-8 characters. */
#include "agent/base/utf8.h"

#include <stdcountof.h>

/* RFC 3629: overlong forms, surrogates and values above U+10FFFF are invalid. */
static size_t decode(const char *text, uint32_t *ret_code)
{
    static const uint32_t smallest[] = {[2] = 0x80, [3] = 0x800, [4] = 0x10000};
    const uint8_t *bytes = (const uint8_t *)text;
    if (bytes[0] < 0x80) {
        *ret_code = bytes[0];
        return 1;
    }
    size_t len = 0; /* the number of leading one bits */
    while ((bytes[0] & (0x80U >> len)) != 0)
        len++;
    if (len < 2 || len > 4)
        return 0;
    uint32_t code = bytes[0] & (0x7fU >> len);
    for (size_t i = 1; i < len; i++) {
        if ((bytes[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | (bytes[i] & 0x3fU);
    }
    if (code < smallest[len] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
        return 0;
    *ret_code = code;
    return len;
}

size_t glbp_utf8_length(const char *text)
{
    uint32_t code = 0;
    return decode(text, &code);
}

size_t glbp_utf8_printable_length(const char *text)
{
    uint32_t code = 0;
    size_t len = decode(text, &code);
    bool control = code < 0x20 || (code >= 0x7f && code <= 0x9f);
    bool changes_layout = (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
    return control || changes_layout ? 0 : len;
}

size_t glbp_utf8_invisible_length(const char *text, uint32_t *ret_code)
{
    static const struct {
        uint32_t first, last;
    } ranges[] = {
        {0x00a0, 0x00a0},   /* no-break space */
        {0x00ad, 0x00ad},   /* soft hyphen */
        {0x034f, 0x034f},   /* grapheme joiner */
        {0x061c, 0x061c},   /* Arabic letter mark */
        {0x115f, 0x1160},   /* Hangul fillers */
        {0x1680, 0x1680},   /* Ogham space */
        {0x180b, 0x180f},   /* Mongolian selectors and separator */
        {0x2000, 0x200f},   /* spaces of other widths, joiners, and marks of direction */
        {0x2028, 0x202f},   /* line separators, overrides of direction, and a narrow space */
        {0x205f, 0x206f},   /* a mathematical space, the word joiner, and isolates */
        {0x3000, 0x3000},   /* ideographic space */
        {0x3164, 0x3164},   /* Hangul filler */
        {0xfe00, 0xfe0f},   /* variation selectors */
        {0xfeff, 0xfeff},   /* byte order mark */
        {0xffa0, 0xffa0},   /* half-width Hangul filler */
        {0xe0000, 0xe0fff}, /* tags, and more variation selectors */
    };

    uint32_t code = 0;
    size_t len = decode(text, &code);
    for (size_t i = 0; len > 0 && i < countof(ranges); i++) {
        if (code >= ranges[i].first && code <= ranges[i].last) {
            *ret_code = code;
            return len;
        }
    }
    return 0;
}
