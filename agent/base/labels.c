/* Splits and searches a list of labels. */
#include "agent/base/labels.h"

#include <string.h>

bool glbp_labels_next(const char **cursor, struct glbp_label_span *ret)
{
    while (**cursor != '\0') {
        const char *text = *cursor;
        size_t len = strcspn(text, ",");
        size_t name_len = strcspn(text, "=,");
        *cursor += len + (text[len] == ',');
        if (name_len == len)
            continue;

        *ret = (struct glbp_label_span){
            .text = text,
            .len = len,
            .name_len = name_len,
            .value = text + name_len + 1,
            .value_len = len - name_len - 1,
        };
        return true;
    }
    return false;
}

bool glbp_labels_find(const char *labels, const char *name, struct glbp_label_span *ret)
{
    size_t len = strlen(name);
    struct glbp_label_span label;
    while (glbp_labels_next(&labels, &label)) {
        if (strncmp(label.text, name, len) == 0 && label.text[len] == '=') {
            *ret = label;
            return true;
        }
    }
    return false;
}

bool glbp_labels_contain(const char *labels, const char *wanted)
{
    struct glbp_label_span label;
    while (glbp_labels_next(&labels, &label))
        if (label.len == strlen(wanted) && memcmp(label.text, wanted, label.len) == 0)
            return true;
    return false;
}
