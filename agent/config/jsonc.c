/* Comments and trailing commas are replaced by spaces; jansson parses the result. */
#include "agent/config/jsonc.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/json.h"
#include "agent/config/keyfile.h"
#include "agent/config/syntax.h"

#define UTF8_BOM "\xef\xbb\xbf"
#define SPACE    " \t\r\n"

struct scanner {
    const char *at, *end;
    char *out;
    const char *line_end; /* CR only in a file without LF */
};

static bool is_at(const struct scanner *scanner, const char *prefix)
{
    size_t len = strlen(prefix);
    return (size_t)(scanner->end - scanner->at) >= len && memcmp(scanner->at, prefix, len) == 0;
}

/* An unterminated string ends with its line, where jansson reports it. */
static void copy_string(struct scanner *scanner)
{
    bool escaped = true; /* the opening quote does not close the string */
    while (scanner->at < scanner->end) {
        char c = *scanner->at++;
        *scanner->out++ = c;
        if (c == '\n' || (c == '"' && !escaped))
            return;
        escaped = c == '\\' && !escaped;
    }
}

/* Writes one space per character, not per byte, so that columns stay the same. Returns false for
 * an unterminated block comment. */
static bool blank_comment(struct scanner *scanner)
{
    bool block = is_at(scanner, "/*");
    const char *closer = block ? "*/" : scanner->line_end;
    const char *body = scanner->at + 2;
    const char *found = memmem(body, (size_t)(scanner->end - body), closer, strlen(closer));
    if (found == NULL && block)
        return false;
    for (const char *stop = found != NULL ? found + strlen(closer) : scanner->end;
         scanner->at < stop; scanner->at++)
        if (((unsigned char)*scanner->at & 0xc0) != 0x80)
            /* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): `out` is as long as the text */
            *scanner->out++ = *scanner->at == '\n' ? '\n' : ' ';
    return true;
}

/* Stops before the end only at an unterminated comment. */
static void make_plain(struct scanner *scanner)
{
    char previous = '[';
    char *comma = NULL; /* the previous token, if it is a comma after a value */
    while (scanner->at < scanner->end) {
        char c = *scanner->at;
        if (is_at(scanner, "//") || is_at(scanner, "/*")) {
            if (!blank_comment(scanner))
                return;
            continue;
        }
        if (strchr(SPACE, c) == NULL) {
            if (comma != NULL && (c == ']' || c == '}'))
                *comma = ' ';
            comma = c == ',' && strchr("[{,:", previous) == NULL ? scanner->out : NULL;
            previous = c;
        }
        if (c == '"')
            copy_string(scanner);
        else
            *scanner->out++ = *scanner->at++;
    }
}

static json_t *parse_plain(struct glbp_errors *errors)
{
    json_error_t error;
    char buf[GLBP_SYNTAX_SIZE];
    json_t *json = glbp_json_load(errors->text, errors->len, JSON_REJECT_DUPLICATES, &error);
    if (json == NULL && error.text[0] == '\0')
        errors->no_memory = true;
    else if (json == NULL)
        glbp_errors_add_at(errors,
                           (struct glbp_position){
                               .line = error.line > 0 ? (unsigned)error.line : 1,
                               .column = error.column > 0 ? (unsigned)error.column : 1,
                           },
                           "%s", glbp_syntax_describe(errors->text, errors->len, &error, buf));
    return json;
}

json_t *glbp_jsonc_parse(const char *text, size_t len, struct glbp_errors *errors, char **ret_plain)
{
    char *plain = calloc(len + 1, 1);
    *ret_plain = plain;
    if (plain == NULL) {
        errors->no_memory = true;
        return NULL;
    }

    struct scanner scanner = {.at = text, .end = text + len, .out = plain};
    scanner.line_end = len > 0 && memchr(text, '\n', len) != NULL ? "\n" : "\r";
    if (is_at(&scanner, UTF8_BOM))
        scanner.at += strlen(UTF8_BOM);
    make_plain(&scanner);
    errors->text = plain;
    errors->len = (size_t)(scanner.out - plain);

    struct glbp_position stop = glbp_position_at(plain, errors->len, strlen(plain));
    if (stop.offset < errors->len) /* a NUL byte */
        glbp_errors_add_at(errors, stop, "is not UTF-8 text (UTF-16?): save the file as UTF-8");
    else if (scanner.at < scanner.end)
        glbp_errors_add_at(errors, stop, "unterminated comment: close it with */");
    else if (plain[strspn(plain, SPACE)] == '\0')
        glbp_errors_add(errors, NULL,
                        "the file is empty: write at least { \"auth\": { " GLBP_KEYS_EXAMPLE
                        " } }");
    else
        return parse_plain(errors);
    return NULL;
}
