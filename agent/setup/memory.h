/* Allocation for a short command, which can only give up if memory runs out. */
#ifndef GLBP_SETUP_MEMORY_H
#define GLBP_SETUP_MEMORY_H

#include <jansson.h>
#include <stdarg.h>
#include <stddef.h>

/* Returns `pointer`, or exits with an error if it is NULL. */
[[gnu::returns_nonnull]] void *glbp_setup_require(void *pointer);

/* Like sprintf(), but the result is on the heap. */
[[gnu::format(printf, 1, 2)]] char *glbp_setup_format(const char *format, ...);
[[gnu::format(printf, 1, 0)]] char *glbp_setup_vformat(const char *format, va_list args);

/* Returns an array of `n` items with room for one more. It must have come from this function, or
 * be NULL. */
void *glbp_setup_grow(void *items, size_t n, size_t item_size);

/* An object of Jansson serves as a hash table from any text to a number. Adding keeps an earlier
 * entry, and then returns false. A key that is missing has the number -1. */
bool glbp_setup_table_add(json_t *table, const char *key, size_t number);
ptrdiff_t glbp_setup_table_find(const json_t *table, const char *key);

#endif
