/* Guesses the cause of a JSON syntax error from the text before it. */
#include "agent/config/syntax.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "agent/base/utf8.h"

/* The text that the parser consumed before it stopped. */
struct consumed {
    bool in_string;
    bool bad_escape;
    char last, before_last; /* ignoring white space; a string counts as one '"' */
};

/* `text` begins after a backslash. */
static bool is_escape(const char *text, size_t len)
{
    if (len == 0 || text[0] != 'u')
        return len > 0 && strchr("\"\\/bfnrt", text[0]) != NULL;
    for (size_t i = 1; i <= 4; i++)
        if (i >= len || !isxdigit((unsigned char)text[i]))
            return false;
    return true;
}

static struct consumed scan(const char *text, size_t len)
{
    struct consumed consumed = {.in_string = false};
    for (size_t i = 0; i < len && !consumed.bad_escape; i++) {
        if (consumed.in_string && text[i] == '\\') {
            i++;
            consumed.bad_escape = !is_escape(text + i, len - i);
        } else if (consumed.in_string) {
            consumed.in_string = text[i] != '"';
        } else if (!isspace((unsigned char)text[i])) {
            consumed.before_last = consumed.last;
            consumed.last = text[i];
            consumed.in_string = text[i] == '"';
        }
    }
    return consumed;
}

static const char *token_hint(struct consumed consumed)
{
    switch (consumed.last) {
    case '/':
    case '#':
        return ": a comment begins with // or /*";
    case '$':
        return ": put a variable in double quotes, even for a number";
    case '\'':
        return ": JSON uses double quotes";
    case '"':
        return ": is a comma or colon missing?";
    case ',':
        return strchr("[{,", consumed.before_last) != NULL ? ": is there an extra comma?" : "";
    default:
        return "";
    }
}

static bool ends_with_invisible(const char *text, size_t len)
{
    size_t start = len > 0 ? len - 1 : 0;
    while (start > 0 && ((unsigned char)text[start] & 0xc0) == 0x80) /* continues a character */
        start--;
    uint32_t code = 0;
    return glbp_utf8_invisible_length(text + start, &code) > 0;
}

const char *glbp_syntax_hint(const char *text, size_t len, const json_error_t *error)
{
    enum json_error_code code = json_error_code(error);
    if (code == json_error_invalid_utf8)
        return ": save the file as UTF-8";
    if (code == json_error_premature_end_of_input)
        return ": is the file truncated?";
    if (code != json_error_invalid_syntax && code != json_error_end_of_input_expected)
        return "";
    size_t at = (size_t)error->position < len ? (size_t)error->position : len;
    struct consumed consumed = scan(text, at);
    if (consumed.bad_escape)
        return ": write \\\\ or / for a single \\ in a path";
    if (consumed.in_string)
        return at < len && strchr("\r\n", text[at]) != NULL ? ": is a closing \" missing?" : "";
    if (ends_with_invisible(text, at))
        return ": delete this invisible character, which often comes with pasted text";
    return token_hint(consumed);
}
