/* Finds the part of a value that an error may show. A secret is recognized by its place, so one in
 * the path of a URL, or in a setting that takes none, is shown. */
#include "agent/config/quote.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define SHOWN_MAX  60 /* longer values are truncated */
#define SECRET_MIN 32 /* this many leading hex digits may be a key */

/* A secret may follow one of these characters. */
#define BEFORE_PARAMETERS "?#;="
#define BEFORE_ARGUMENTS  BEFORE_PARAMETERS " \t\r\n"

static bool is_named(const struct glbp_path *path, const char *key)
{
    return path != NULL && path->key != NULL && strcmp(path->key, key) == 0;
}

static bool is_element_of(const struct glbp_path *path, const char *list)
{
    return path != NULL && path->key == NULL && is_named(path->up, list);
}

/* Whether the setting names a file with a key. Users also write the key itself there. */
static bool is_key_file(const struct glbp_path *path)
{
    return path != NULL && (is_named(path->up, "tls") ||
                            (is_named(path, "file") && is_element_of(path->up, "keys")));
}

/* The length of `text` up to and including the first of `delimiters`. */
static size_t len_through(const char *text, const char *delimiters)
{
    size_t len = strcspn(text, delimiters);
    return text[len] != '\0' ? len + 1 : len;
}

/* The length of `text` without a key, a header's value, arguments or parameters. */
static size_t public_len(const struct glbp_path *path, const char *text)
{
    if (strspn(text, "0123456789abcdefABCDEF") >= SECRET_MIN)
        return 0;
    if (is_key_file(path) && text[0] != '/')
        return 0;
    if (is_element_of(path, "headers"))
        return text[strcspn(text, ":" BEFORE_ARGUMENTS)] == ':' ? len_through(text, ":") : 0;
    if (is_element_of(path, "exec"))
        return path->index == 0 ? len_through(text, BEFORE_ARGUMENTS) : 0;

    /* A command in place of a check is read as its URL. */
    bool may_be_command = is_named(path, "url") && is_element_of(path->up, "checks");
    return len_through(text, may_be_command ? BEFORE_ARGUMENTS : BEFORE_PARAMETERS);
}

/* The offset of the '@' that ends a login, or 0. It is the last one, because a password may contain
 * any character. */
static size_t login_len(const char *text)
{
    bool is_path = text[0] == '/' && strstr(text, "//") == NULL;
    const char *at = is_path ? NULL : strrchr(text, '@');
    return at != NULL ? (size_t)(at - text) : 0;
}

void glbp_quote(const struct glbp_path *path, const char *text, char ret[GLBP_QUOTE_SIZE])
{
    size_t begin = login_len(text);
    size_t end = MIN(public_len(path, text), begin + SHOWN_MAX);
    while (end > 0 && ((uint8_t)text[end] & 0xc0) == 0x80) /* keep characters whole */
        end--;

    if (end <= begin && text[0] != '\0')
        snprintf(ret, GLBP_QUOTE_SIZE, "\"***\"");
    else
        snprintf(ret, GLBP_QUOTE_SIZE, "\"%s%.*s%s\"", begin > 0 ? "***" : "", (int)(end - begin),
                 text + begin, text[end] != '\0' ? "..." : "");
}
