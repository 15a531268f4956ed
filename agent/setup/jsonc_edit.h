/* Edits the text of gateway.json. Every byte that an edit does not concern stays, and so do the
 * comments and the layout. Paths have the names of the settings, in any case. */
#ifndef GLBP_SETUP_JSONC_EDIT_H
#define GLBP_SETUP_JSONC_EDIT_H

#include <jansson.h>

#include "agent/config/position.h"

struct glbp_editor {
    char *text, *plain; /* the file, and the same without comments and trailing commas */
    size_t len, plain_len;
    json_t *json;
};

/* Copies the text. Returns false if it has a syntax error. It then has no values, and must not be
 * edited. */
bool glbp_editor_init(struct glbp_editor *editor, const char *text, size_t len);
void glbp_editor_fini(struct glbp_editor *editor);

/* The value as the file spells it, or NULL. Borrowed until the next edit. */
json_t *glbp_editor_get(const struct glbp_editor *editor, const struct glbp_path *path);

/* Replaces a value with this JSON, or adds it as a member, with any parent that is missing. */
void glbp_editor_set(struct glbp_editor *editor, const struct glbp_path *path, const char *value);

/* Adds this JSON to the end of a list, which may be missing, or be written as its only item. */
void glbp_editor_append(struct glbp_editor *editor, const struct glbp_path *path, const char *item);

/* Removes an item from a list that has several. */
void glbp_editor_remove(struct glbp_editor *editor, const struct glbp_path *path);

/* Gives an existing member another name. */
void glbp_editor_rename(struct glbp_editor *editor, const struct glbp_path *path, const char *name);

#endif
