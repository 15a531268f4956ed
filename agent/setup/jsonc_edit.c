/* Each edit finds its place in the plain text, changes the file there, and parses it again. */
#include "agent/setup/jsonc_edit.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/jsonc.h"
#include "agent/setup/memory.h"
#include "agent/setup/text.h"
#include "proto/err.h"

#define UTF8_BOM "\xef\xbb\xbf"
#define SPACE    " \t\r\n"

bool glbp_editor_init(struct glbp_editor *editor, const char *text, size_t len)
{
    *editor = (struct glbp_editor){.text = glbp_setup_require(calloc(len + 1, 1)), .len = len};
    memcpy(editor->text, text, len);

    struct glbp_errors errors = {.name = "-"};
    editor->json = glbp_jsonc_parse(editor->text, len, &errors, &editor->plain);
    editor->plain_len = errors.len;
    FILE *nowhere = glbp_setup_require(fmemopen(NULL, 1, "w"));
    (void)glbp_errors_report(&errors, nowhere);
    (void)fclose(nowhere);
    return editor->json != NULL;
}

void glbp_editor_fini(struct glbp_editor *editor)
{
    free(editor->text);
    free(editor->plain);
    json_decref(editor->json);
}

json_t *glbp_editor_get(const struct glbp_editor *editor, const struct glbp_path *path)
{
    if (path == NULL)
        return editor->json;
    json_t *parent = glbp_editor_get(editor, path->up);
    if (path->key == NULL)
        return json_is_array(parent) || path->index > 0 ? json_array_get(parent, path->index)
                                                        : parent;
    const char *key;
    json_t *value;
    json_object_foreach(parent, key, value)
    {
        if (strcasecmp(key, path->key) == 0 && !json_is_null(value))
            return value;
    }
    return json_object_get(parent, path->key);
}

/* ---- Places. ---- */

static struct glbp_position find(const struct glbp_editor *editor, const struct glbp_path *path)
{
    return glbp_position_find(editor->plain, editor->plain_len, path, false);
}

static bool begins_character(char byte)
{
    return ((unsigned char)byte & 0xc0) != 0x80;
}

/* The place in the file for one in the plain text, which has a space for each character of a
 * comment. */
static size_t in_file(const struct glbp_editor *editor, size_t plain_offset)
{
    size_t at = glbp_text_starts(editor->text, UTF8_BOM) ? strlen(UTF8_BOM) : 0;
    for (size_t i = 0; i < plain_offset; i++) {
        if (!begins_character(editor->plain[i]))
            continue;
        do
            at++;
        while (!begins_character(editor->text[at]));
    }
    return at;
}

/* The end of the last token before this place of the plain text. */
static size_t end_before(const struct glbp_editor *editor, size_t offset)
{
    while (strchr(SPACE, editor->plain[offset - 1]) != NULL)
        offset--;
    return offset;
}

/* The start of the file's line, if only blanks lie between that and `at`. Otherwise 0. */
static size_t line_that_begins_with(const struct glbp_editor *editor, size_t at)
{
    while (at > 0 && strchr(" \t", editor->text[at - 1]) != NULL)
        at--;
    return at > 0 && editor->text[at - 1] == '\n' ? at : 0;
}

/* ---- Changes. ---- */

/* Replaces a part of the file. Returns false, and changes nothing, if the result is not valid. */
static bool try_splice(struct glbp_editor *editor, size_t from, size_t to, const char *text)
{
    char *whole = glbp_setup_format("%.*s%s%s", (int)from, editor->text, text, editor->text + to);
    struct glbp_editor next;
    bool is_valid = glbp_editor_init(&next, whole, strlen(whole));
    free(whole);
    glbp_editor_fini(is_valid ? editor : &next);
    if (is_valid)
        *editor = next;
    return is_valid;
}

static void splice(struct glbp_editor *editor, size_t from, size_t to, const char *text)
{
    bool is_valid = try_splice(editor, from, to, text);
    GLBP_ASSERT(is_valid);
}

static void replace(struct glbp_editor *editor, struct glbp_position part, const char *text)
{
    splice(editor, in_file(editor, part.offset), in_file(editor, part.offset + part.len), text);
}

/* Inserts a line at `line`. The entry that ends at `last` gets a comma, unless it has one. */
static void add_line(struct glbp_editor *editor, size_t last, size_t line, const char *text)
{
    if (try_splice(editor, line, line, text))
        return;
    char *with_comma = glbp_setup_format(",%.*s%s", (int)(line - last), editor->text + last, text);
    splice(editor, last, line, with_comma);
    free(with_comma);
}

/* Adds an item or a member. It gets a line of its own if the container's first entry has one. */
static void add_entry(struct glbp_editor *editor, const struct glbp_path *path, const char *entry)
{
    struct glbp_position container = find(editor, path);
    size_t inside = container.offset + 1, closer = container.offset + container.len - 1;
    size_t plain_last = end_before(editor, closer), last = in_file(editor, plain_last);
    size_t first = in_file(editor, inside + strspn(editor->plain + inside, SPACE));
    size_t first_line = line_that_begins_with(editor, first);
    size_t closer_line = line_that_begins_with(editor, in_file(editor, closer));

    char *text;
    if (plain_last == inside) {
        text = glbp_setup_format(" %s%s", entry, inside == closer ? " " : "");
        splice(editor, last, last, text);
    } else if (first_line > 0 && closer_line > 0) {
        text = glbp_setup_format("%.*s%s%s", (int)(first - first_line), editor->text + first_line,
                                 entry, editor->text[closer_line - 2] == '\r' ? "\r\n" : "\n");
        add_line(editor, last, closer_line, text);
    } else {
        text = glbp_setup_format(", %s", entry);
        splice(editor, last, last, text);
    }
    free(text);
}

static bool is_missing(const json_t *value)
{
    return value == NULL || json_is_null(value);
}

/* Whether the file has this member, even if it is null. An absent one has its parent's place. */
static bool is_written(const struct glbp_editor *editor, const struct glbp_path *path)
{
    return find(editor, path).offset != find(editor, path->up).offset;
}

void glbp_editor_set(struct glbp_editor *editor, const struct glbp_path *path, const char *value)
{
    if (is_missing(glbp_editor_get(editor, path->up))) {
        if (path->up->key == NULL)
            glbp_editor_append(editor, path->up->up, "{}");
        else
            glbp_editor_set(editor, path->up, "{}");
    }
    if (path->key == NULL || is_written(editor, path)) {
        replace(editor, find(editor, path), value);
        return;
    }
    char *member = glbp_setup_format("\"%s\": %s", path->key, value);
    add_entry(editor, path->up, member);
    free(member);
}

void glbp_editor_append(struct glbp_editor *editor, const struct glbp_path *path, const char *item)
{
    const json_t *list = glbp_editor_get(editor, path);
    if (is_missing(list)) {
        glbp_editor_set(editor, path, "[]");
    } else if (!json_is_array(list)) {
        struct glbp_position only = find(editor, path);
        size_t from = in_file(editor, only.offset), to = in_file(editor, only.offset + only.len);
        char *wrapped = glbp_setup_format("[ %.*s ]", (int)(to - from), editor->text + from);
        splice(editor, from, to, wrapped);
        free(wrapped);
    }
    add_entry(editor, path, item);
}

/* Widens the part of the file from `*from` to `*to` by the blanks before it, and to its whole line
 * if it has that alone. */
static void include_blanks(const struct glbp_editor *editor, size_t *from, size_t *to)
{
    size_t line = line_that_begins_with(editor, *from);
    size_t rest = *to + strspn(editor->text + *to, " \t\r");
    if (line > 0 && editor->text[rest] == '\n') {
        *from = line;
        *to = rest + 1;
    } else if (line == 0) {
        while (strchr(" \t", editor->text[*from - 1]) != NULL)
            --*from;
    }
}

/* An item goes with the comma after it, or the last item with the comma before it. A comment may
 * stand between the two. */
void glbp_editor_remove(struct glbp_editor *editor, const struct glbp_path *path)
{
    struct glbp_position item = find(editor, path);
    size_t end = item.offset + item.len, next = end + strspn(editor->plain + end, SPACE);
    size_t comma =
        in_file(editor, editor->plain[next] == ',' ? next : end_before(editor, item.offset) - 1);
    size_t from = in_file(editor, item.offset), to = in_file(editor, end);
    to += comma == to;
    include_blanks(editor, &from, &to);

    char *kept;
    if (comma < from) {
        kept = glbp_setup_format("%.*s", (int)(from - comma - 1), editor->text + comma + 1);
        splice(editor, comma, to, kept);
    } else {
        kept = glbp_setup_format("%.*s", comma < to ? 0 : (int)(comma - to), editor->text + to);
        splice(editor, from, comma < to ? to : comma + 1, kept);
    }
    free(kept);
}

void glbp_editor_rename(struct glbp_editor *editor, const struct glbp_path *path, const char *name)
{
    char *quoted = glbp_setup_format("\"%s\"", name);
    replace(editor, glbp_position_find(editor->plain, editor->plain_len, path, true), quoted);
    free(quoted);
}
