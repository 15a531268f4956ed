/*
 * Finds the line and column of a value in gateway.json. Jansson records no positions, so the text
 * is scanned again for each error.
 */
#ifndef GLBP_POSITION_H
#define GLBP_POSITION_H

#include <stddef.h>

/*
 * The path of a value, linked from child to parent; NULL is the whole document. Built on the stack:
 * GLBP_AT(GLBP_AT_INDEX(GLBP_AT(NULL, "groups"), 0), "name").
 */
struct glbp_path {
    const struct glbp_path *up;
    const char *key; /* member of an object; NULL: element of an array */
    size_t index;
};
#define GLBP_AT(up_, key_)         (&(const struct glbp_path){.up = (up_), .key = (key_)})
#define GLBP_AT_INDEX(up_, index_) (&(const struct glbp_path){.up = (up_), .index = (index_)})

/* Formats a path as "groups[0].timers.hold_ms", truncated to `cap` bytes. NULL gives "". */
void glbp_path_text(const struct glbp_path *path, char *ret, size_t cap);

struct glbp_position {
    unsigned line, column; /* from 1; columns are characters, not bytes */
    size_t offset, len;    /* of the value, or the key, in bytes */
};

/*
 * Locates the value at `path`, or its name if `on_key` is set. An absent value gets the position of
 * its nearest ancestor. `text` should be valid JSON.
 */
struct glbp_position glbp_position_find(const char *text, size_t len, const struct glbp_path *path,
                                        bool on_key);

/* Line and column of a byte. */
struct glbp_position glbp_position_at(const char *text, size_t len, size_t offset);

#endif
