/* Sets of values: what an entry contains, and what identifies hosts in it (docs/modes/entry.md). */
#ifndef GLBP_ENTRY_VALUES_H
#define GLBP_ENTRY_VALUES_H

#include <stddef.h>

#include "proto/limits.h"

#define GLBP_VALUE_SIZE GLBP_LABELS_SIZE

enum glbp_entry_mode {
    GLBP_ENTRY_ONE,  /* the entry names one host */
    GLBP_ENTRY_ALL,  /* it names all hosts in rotation */
    GLBP_ENTRY_SELF, /* it is this host's own, and is "in" or "out" */
};

/* "one", "all" or "self". */
const char *glbp_entry_mode_name(enum glbp_entry_mode mode);

/* Sorted, and without duplicates. The functions touch only the first `n` items, so a set costs
 * little memory despite its size. */
struct glbp_values {
    size_t n;
    char items[GLBP_MEMBERS_MAX][GLBP_VALUE_SIZE];
};

/* Whether `len` bytes are a valid label value that no program can take for an option (rule E8). */
bool glbp_values_is_valid(const char *text, size_t len);

/* Adds a valid value, unless the set has it. Returns false if the set is full. */
bool glbp_values_add(struct glbp_values *values, const char *value);

bool glbp_values_has(const struct glbp_values *values, const char *value);
bool glbp_values_equal(const struct glbp_values *a, const struct glbp_values *b);
void glbp_values_copy(const struct glbp_values *values, struct glbp_values *ret);

/* The values with spaces between them, or "(empty)". A text that does not fit ends in "...". */
#define GLBP_VALUES_TEXT_SIZE 128
const char *glbp_values_text(const struct glbp_values *values, char *ret);

/*
 * Parses the `len` bytes that `PROGRAM get` printed (rule E8). On failure it returns false, leaves
 * *ret undefined, and writes the reason to `err`, which has GLBP_VALUES_ERROR_SIZE bytes.
 */
#define GLBP_VALUES_ERROR_SIZE 160
bool glbp_values_parse(enum glbp_entry_mode mode, const char *text, size_t len,
                       struct glbp_values *ret, char *err);

#endif
