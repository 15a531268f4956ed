/* Allocation for a short command, which can only give up if memory runs out. */
#include "agent/setup/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

void *glbp_setup_require(void *pointer)
{
    if (pointer == NULL) {
        fputs("glbpctl: out of memory\n", stderr);
        exit(EXIT_FAILURE);
    }
    return pointer;
}

char *glbp_setup_vformat(const char *format, va_list args)
{
    char *text;
    return glbp_setup_require(vasprintf(&text, format, args) < 0 ? NULL : text);
}

char *glbp_setup_format(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = glbp_setup_vformat(format, args);
    va_end(args);
    return text;
}

void *glbp_setup_grow(void *items, size_t n, size_t item_size)
{
    bool is_full = (n & (n - 1)) == 0; /* the room doubles at each power of two */
    return is_full ? glbp_setup_require(reallocarray(items, n == 0 ? 1 : 2 * n, item_size)) : items;
}

bool glbp_setup_table_add(json_t *table, const char *key, size_t number)
{
    if (json_object_get(table, key) != NULL)
        return false;
    if (json_object_set_new_nocheck(table, key, json_integer((json_int_t)number)) != 0)
        glbp_setup_require(NULL);
    return true;
}

ptrdiff_t glbp_setup_table_find(const json_t *table, const char *key)
{
    const json_t *number = json_object_get(table, key);
    return number == NULL ? -1 : (ptrdiff_t)json_integer_value(number);
}
