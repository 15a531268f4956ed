/*
 * Formats and sorts config errors. Each position is resolved when the error is added, because its
 * path lives on the caller's stack.
 */
#include "agent/config/errors.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define PATH_SIZE   200
#define NOTICE_SIZE 256
#define SHOWN_MAX   60 /* longer values are truncated */
#define QUOTE_SIZE  (SHOWN_MAX + 16)
#define SECRET_MIN  32 /* this many leading hex digits may be a key */

struct glbp_errors_entry {
    struct glbp_position position;
    bool on_key;
    size_t number; /* insertion order, the tie-breaker for sorting */
    char *text;
};

/* Formats and stores an error. If that fails it sets no_memory, so the config is still rejected. */
static void add(struct glbp_errors *mistakes, struct glbp_position position, bool on_key,
                const char *before, const char *format, va_list args)
{
    struct glbp_errors_entry *grown =
        reallocarray(mistakes->list, mistakes->n + 1, sizeof(*mistakes->list));
    char *what = NULL;
    char *text = NULL;
    if (grown != NULL)
        mistakes->list = grown;
    if (vasprintf(&what, format, args) < 0)
        what = NULL;
    if (what != NULL && asprintf(&text, "%s%s", before, what) < 0)
        text = NULL;
    free(what);
    if (grown == NULL || text == NULL) {
        mistakes->no_memory = true;
        free(text);
        return;
    }
    grown[mistakes->n] = (struct glbp_errors_entry){
        .position = position, .on_key = on_key, .number = mistakes->n, .text = text};
    mistakes->n++;
}

static struct glbp_position find(const struct glbp_errors *mistakes, const struct glbp_path *path,
                                 bool on_key)
{
    if (mistakes->text == NULL)
        return (struct glbp_position){0};
    return glbp_position_find(mistakes->text, mistakes->len, path, on_key);
}

/* The prefix of a message: "groups[0].id: ", or "" for the whole file. */
static void front(const struct glbp_path *path, char ret[PATH_SIZE])
{
    glbp_path_text(path, ret, PATH_SIZE - 2);
    if (ret[0] != '\0')
        memcpy(ret + strlen(ret), ": ", 3);
}

void glbp_errors_add(struct glbp_errors *mistakes, const struct glbp_path *path, const char *format,
                     ...)
{
    char text[PATH_SIZE];
    front(path, text);
    va_list args;
    va_start(args, format);
    add(mistakes, find(mistakes, path, false), false, text, format, args);
    va_end(args);
}

/* Quotes `text` for a message, masking secrets and truncating it. */
static void quote(const char *text, char ret[QUOTE_SIZE])
{
    const char *host = strstr(text, "://");
    const char *user_end = host == NULL ? NULL : strchr(host, '@');
    size_t len = strlen(text);
    size_t cut = len;
    if (strspn(text, "0123456789abcdefABCDEF") >= SECRET_MIN || user_end != NULL) {
        snprintf(ret, QUOTE_SIZE, "\"***%.*s\"", SHOWN_MAX / 2, user_end == NULL ? "" : user_end);
        return;
    }
    if (len > SHOWN_MAX)
        cut = SHOWN_MAX;
    while (cut > 0 && cut < len && ((uint8_t)text[cut] & 0xc0) == 0x80) /* keep characters whole */
        cut--;
    snprintf(ret, QUOTE_SIZE, "\"%.*s%s\"", (int)cut, text, cut < len ? "..." : "");
}

void glbp_errors_add_text(struct glbp_errors *mistakes, const struct glbp_path *path,
                          const char *text, const char *format, ...)
{
    char where[PATH_SIZE + QUOTE_SIZE];
    front(path, where);
    char quoted[QUOTE_SIZE];
    quote(text, quoted);
    snprintf(where + strlen(where), sizeof(where) - strlen(where), "%s ", quoted);
    va_list args;
    va_start(args, format);
    add(mistakes, find(mistakes, path, false), false, where, format, args);
    va_end(args);
}

void glbp_errors_add_key(struct glbp_errors *mistakes, const struct glbp_path *path,
                         const char *format, ...)
{
    char text[PATH_SIZE];
    front(path, text);
    va_list args;
    va_start(args, format);
    add(mistakes, find(mistakes, path, true), true, text, format, args);
    va_end(args);
}

void glbp_errors_add_at(struct glbp_errors *mistakes, struct glbp_position position,
                        const char *format, ...)
{
    va_list args;
    va_start(args, format);
    add(mistakes, position, false, "", format, args);
    va_end(args);
}

void glbp_notice(struct glbp_errors *mistakes, const struct glbp_path *path, const char *format,
                 ...)
{
    char where[PATH_SIZE];
    front(path, where);
    char what[NOTICE_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(what, sizeof(what), format, args);
    va_end(args);
    struct glbp_position position = find(mistakes, path, true);
    char *longer;
    if (asprintf(&longer, "%s%s:%u:%u: %s%s\n", mistakes->notices != NULL ? mistakes->notices : "",
                 mistakes->name, position.line, position.column, where, what) < 0) {
        mistakes->no_memory = true;
        return;
    }
    free(mistakes->notices);
    mistakes->notices = longer;
}

bool glbp_errors_has(const struct glbp_errors *mistakes, const struct glbp_path *path)
{
    size_t offset = find(mistakes, path, false).offset;
    for (size_t i = 0; i < mistakes->n; i++)
        if (!mistakes->list[i].on_key && mistakes->list[i].position.offset == offset)
            return true;
    return false;
}

static int by_position(const void *a, const void *b)
{
    const struct glbp_errors_entry *one = a;
    const struct glbp_errors_entry *other = b;
    if (one->position.line != other->position.line)
        return one->position.line < other->position.line ? -1 : 1;
    if (one->position.column != other->position.column)
        return one->position.column < other->position.column ? -1 : 1;
    return one->number < other->number ? -1 : 1;
}

/* Escapes control characters, including C1 (0xc2 0x80 to 0x9f). Jansson has validated the UTF-8. */
static void print_escaped(FILE *out, const char *text)
{
    for (const uint8_t *c = (const uint8_t *)text; *c != '\0'; c++) {
        if (*c < 0x20 || *c == 0x7f)
            fprintf(out, "\\x%02x", *c);
        else if (*c == 0xc2 && c[1] >= 0x80 && c[1] < 0xa0)
            fprintf(out, "\\x%02x", *++c);
        else
            putc(*c, out);
    }
}

int glbp_errors_report(struct glbp_errors *mistakes, FILE *out)
{
    int n = (int)mistakes->n + mistakes->no_memory;
    if (mistakes->n > 0)
        qsort(mistakes->list, mistakes->n, sizeof(*mistakes->list), by_position);
    for (size_t i = 0; i < mistakes->n; i++) {
        const struct glbp_errors_entry *mistake = &mistakes->list[i];
        print_escaped(out, mistakes->name);
        if (mistake->position.line > 0)
            fprintf(out, ":%u:%u", mistake->position.line, mistake->position.column);
        fputs(": ", out);
        print_escaped(out, mistake->text);
        putc('\n', out);
    }
    if (mistakes->no_memory)
        fputs("out of memory\n", out);
    glbp_errors_clear(mistakes);
    return n;
}

void glbp_errors_clear(struct glbp_errors *mistakes)
{
    for (size_t i = 0; i < mistakes->n; i++)
        free(mistakes->list[i].text);
    free(mistakes->list);
    free(mistakes->notices);
    mistakes->list = NULL;
    mistakes->notices = NULL;
    mistakes->n = 0;
}

char *glbp_errors_copy(struct glbp_errors *mistakes, const char *text)
{
    char *copy = strdup(text);
    mistakes->no_memory |= copy == NULL;
    return copy;
}
