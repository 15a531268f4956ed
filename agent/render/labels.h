/* A gateway's labels ("site=fra,version=2") in export formats. */
#ifndef GLBP_RENDER_LABELS_H
#define GLBP_RENDER_LABELS_H

#include <stdio.h>

#include "proto/types.h"

struct glbp_label {
    char name[GLBP_LABELS_SIZE];
    char value[GLBP_LABELS_SIZE];
};

/* Reads the label at *cursor and advances it; false at the end. Bytes other than letters, digits
 * and . _ - become "_", so the result needs no escaping. */
bool glbp_label_next_sanitized(const char **cursor, struct glbp_label *ret);

/* Writes `"PREFIXsite":"fra",` for each label. Dots and dashes in a name become "_". A name that
 * then collides with another one, or with `reserved` (NULL: none), gets "_" appended. */
void glbp_format_labels(const char *labels, const char *prefix, const char *reserved, FILE *out);

#endif
