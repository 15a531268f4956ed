/* Sanitizes the names and values of labels for export. */
#include "agent/render/labels.h"

#include <ctype.h>
#include <string.h>

#include "agent/base/labels.h"

#define LABELS_MAX (GLBP_LABELS_SIZE / 2)
#define KEY_SIZE   (GLBP_LABELS_SIZE + LABELS_MAX) /* a name, and one "_" per collision */

static void copy_safe(const char *text, size_t len, const char *punctuation, char *ret)
{
    for (size_t i = 0; i < len; i++) {
        bool safe = isalnum((unsigned char)text[i]) || strchr(punctuation, text[i]) != NULL;
        ret[i] = safe ? text[i] : '_';
    }
    ret[len] = '\0';
}

bool glbp_label_next_sanitized(const char **cursor, struct glbp_label *ret)
{
    struct glbp_label_span label;
    while (glbp_labels_next(cursor, &label)) {
        if (label.name_len == 0)
            continue;
        copy_safe(label.text, label.name_len, ".-", ret->name);
        copy_safe(label.value, label.value_len, ".-", ret->value);
        return true;
    }
    return false;
}

static bool has_name(const char *labels, const char *name)
{
    struct glbp_label label;
    while (glbp_label_next_sanitized(&labels, &label))
        if (strcmp(label.name, name) == 0)
            return true;
    return false;
}

struct keys {
    const char *reserved;
    size_t n;
    char written[LABELS_MAX][KEY_SIZE];
};

static bool is_taken(const struct keys *keys, const char *key)
{
    for (size_t i = 0; i < keys->n; i++)
        if (strcmp(keys->written[i], key) == 0)
            return true;
    return keys->reserved != NULL && strcmp(keys->reserved, key) == 0;
}

void glbp_format_labels(const char *labels, const char *prefix, const char *reserved, FILE *out)
{
    struct keys keys = {.reserved = reserved};
    struct glbp_label label = {.name = ""};
    for (const char *cursor = labels; glbp_label_next_sanitized(&cursor, &label); keys.n++) {
        char *key = keys.written[keys.n];
        size_t len = strlen(label.name);
        copy_safe(label.name, len, "", key);
        /* A label that needs no renaming keeps its name, wherever it is in the list. */
        while (is_taken(&keys, key) || (strcmp(key, label.name) != 0 && has_name(labels, key)))
            key[len++] = '_';
        (void)fprintf(out, "\"%s%s\":\"%s\",", prefix, key, label.value);
    }
}
