/* Reads a list of labels, such as "site=fra,version=2". */
#ifndef GLBP_BASE_LABELS_H
#define GLBP_BASE_LABELS_H

#include <stddef.h>

/* One label inside a list. It is not terminated. */
struct glbp_label_span {
    const char *text; /* "name=value" */
    size_t len;
    size_t name_len;
    const char *value;
    size_t value_len;
};

/* Reads the label at *cursor and advances it; false at the end. Skips an item without "=". */
bool glbp_labels_next(const char **cursor, struct glbp_label_span *ret);

/* Finds the first label of that name; false if there is none. */
bool glbp_labels_find(const char *labels, const char *name, struct glbp_label_span *ret);

/* Whether the list contains a whole label, such as "site=fra". */
bool glbp_labels_contain(const char *labels, const char *wanted);

#endif
