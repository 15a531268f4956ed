/* Describes a JSON syntax error, and guesses its cause from the text before it. Jansson's own
 * message is not used, because it quotes the last token, which may be a password. */
#include "agent/config/syntax.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "agent/base/utf8.h"

#define NAME_SHOWN_MAX 60
#define JSON_SPACE     " \t\r\n"

/* The text that the parser consumed before it stopped. */
struct consumed {
    bool in_string;
    bool bad_escape;
    char last, before_last; /* ignoring white space; a string counts as one '"' */
    size_t last_at;         /* the offset of the character or string that `last` belongs to */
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
        } else if (strchr(JSON_SPACE, text[i]) == NULL) {
            consumed.before_last = consumed.last;
            consumed.last = text[i];
            consumed.in_string = text[i] == '"';
            if (((unsigned char)text[i] & 0xc0) != 0x80) /* begins a character */
                consumed.last_at = i;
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
    case '{':
    case '[':
        return ": is a comma, a colon or a name missing?";
    case '}':
    case ']':
        return ": is a value or a bracket missing?";
    case ':':
        return ": is a value or a bracket missing, or a [ in place of a {?";
    case '=':
        return ": write a colon after a name";
    case ';':
        return ": JSON separates values with commas";
    case ',':
        if (consumed.before_last == '"')
            return ": is a colon missing?";
        return consumed.before_last == ':' ? ": is a value missing?" : ": is there an extra comma?";
    default:
        return isascii(consumed.last) ? "" : ": use ASCII quotes, commas and colons";
    }
}

/* Returns NULL for a stray character, which the message may show. */
static const char *describe_token(struct consumed consumed, char next)
{
    if (consumed.bad_escape)
        return "invalid escape: write \\\\ or / for a single \\ in a path";
    if (consumed.in_string && (next == '\r' || next == '\n'))
        return "unexpected newline: is a closing \" missing?";
    if (consumed.in_string)
        return "a string contains a control character, such as a tab: delete it";
    if (consumed.last == '"') /* half of a surrogate pair, as in "\ud800", looks the same */
        return "unexpected string: is a comma or colon missing?";
    if (isalnum((unsigned char)consumed.last))
        return "unexpected word or number: are double quotes, a comma or a colon missing?";
    return NULL;
}

/* Returns NULL if the description depends on the text. */
static const char *describe_code(enum json_error_code code)
{
    if (code == json_error_invalid_utf8)
        return "is not UTF-8 text: save the file as UTF-8";
    if (code == json_error_premature_end_of_input)
        return "unexpected end of file: is a closing bracket missing, or the file truncated?";
    if (code == json_error_numeric_overflow)
        return "the number is too large";
    if (code == json_error_stack_overflow)
        return "the brackets are nested too deeply";
    if (code == json_error_null_character || code == json_error_null_byte_in_key)
        return "a string cannot contain \\u0000";
    return NULL;
}

const char *glbp_syntax_describe(const char *text, size_t len, const json_error_t *error,
                                 char buf[GLBP_SYNTAX_SIZE])
{
    enum json_error_code code = json_error_code(error);
    if (describe_code(code) != NULL)
        return describe_code(code);

    size_t at = MIN((size_t)error->position, len);
    struct consumed consumed = scan(text, at);
    const char *token = text + consumed.last_at;
    if (code == json_error_duplicate_key) {
        const char *name = token + 1;
        size_t name_len = strcspn(name, "\":"); /* a header's value may follow a colon */
        if (name_len > NAME_SHOWN_MAX)
            return "duplicate key: remove one";
        snprintf(buf, GLBP_SYNTAX_SIZE, "duplicate key \"%.*s\": remove one", (int)name_len, name);
        return buf;
    }

    uint32_t unused;
    bool is_invisible = glbp_utf8_invisible_length(token, &unused) > 0;
    bool is_comment = consumed.last == '#' || consumed.last == '/';
    if (code == json_error_end_of_input_expected && !is_invisible && !is_comment)
        return "end of file expected: remove the rest, or a bracket that closes too early";
    char first = text[strspn(text, JSON_SPACE)];
    if (first != '{' && first != '[' && !is_invisible && !is_comment)
        return "is not a JSON object: begin the file with {";

    const char *description = describe_token(consumed, text[at]);
    if (description != NULL)
        return description;
    snprintf(buf, GLBP_SYNTAX_SIZE, "unexpected '%.*s'%s", (int)glbp_utf8_length(token), token,
             is_invisible ? ": delete this invisible character, which often comes with pasted text"
                          : token_hint(consumed));
    return buf;
}
