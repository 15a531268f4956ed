/* Hashes a list of virtual addresses into its label. */
#include "agent/base/addresses.h"

#include <stdio.h>

#include "agent/base/addr.h"
#include "agent/base/labels.h"

#define KEY "fwd"

size_t glbp_addresses_count(const struct glbp_addresses *list, bool v4)
{
    size_t n = 0;
    for (size_t i = 0; i < list->n; i++)
        n += glbp_addr_is_v4(&list->items[i]) == v4;
    return n;
}

/* Hosts compare this value, so it must stay the same in every version. */
static unsigned hash(const struct glbp_addr *items, size_t n)
{
    uint64_t value = 0;
    for (size_t i = 0; i < n; i++) {
        char text[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&items[i], text);
        value = glbp_node_id(text, value);
    }
    return (unsigned)(value >> 32);
}

void glbp_addresses_label(const struct glbp_addresses *list, char ret[GLBP_ADDRESSES_LABEL_SIZE])
{
    (void)snprintf(ret, GLBP_ADDRESSES_LABEL_SIZE, KEY "=%06x-%04x",
                   hash(list->items, 1) & 0xffffff, hash(list->items, list->n) & 0xffff);
}

const char *glbp_addresses_find_label(const char *labels)
{
    struct glbp_label_span label;
    return glbp_labels_find(labels, KEY, &label) ? label.text : NULL;
}
