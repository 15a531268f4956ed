/* The mistakes of one run over gateway.json: gathered, and told at the end in the file's order. */
#ifndef GLBP_CONFIG_ERRORS_H
#define GLBP_CONFIG_ERRORS_H

#include <stdio.h>

#include "agent/config/position.h"

struct glbp_errors_entry;

struct glbp_errors {
    const char *name; /* of the file, borrowed */
    const char *text; /* borrowed; NULL: no file, so no positions */
    size_t len;
    bool no_memory; /* something ran out of it; told as a mistake of its own */
    size_t n;
    struct glbp_errors_entry *list;
    char *notices; /* heap, one per line; NULL none */
};

/* The value at `path` is wrong, and why: "must be 1 to 255, not 0". NULL: the whole file.
 */
void glbp_errors_add(struct glbp_errors *mistakes, const struct glbp_path *path, const char *format,
                     ...) __attribute__((format(printf, 3, 4)));

/* The same, after the text that stands there in quotes: "\"10.0.0.300\" is not an IPv4 address". It
 * is cut where it is long; a password in a url, and what may be a key, are not shown. */
void glbp_errors_add_text(struct glbp_errors *mistakes, const struct glbp_path *path,
                          const char *text, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The same for a key that should not be there. */
void glbp_errors_add_key(struct glbp_errors *mistakes, const struct glbp_path *path,
                         const char *format, ...) __attribute__((format(printf, 3, 4)));

/* The same at a place that jansson names. */
void glbp_errors_add_at(struct glbp_errors *mistakes, struct glbp_position position,
                        const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Adds a notice about the setting at `path`, which does not make the file invalid. */
void glbp_notice(struct glbp_errors *mistakes, const struct glbp_path *path, const char *format,
                 ...) __attribute__((format(printf, 3, 4)));

/* True if a mistake stands at the value of this path already: what depends on the value is not
 * checked then. */
bool glbp_errors_has(const struct glbp_errors *mistakes, const struct glbp_path *path);

/* The heap's copy of a text; NULL, and the run fails, when out of memory. */
char *glbp_errors_copy(struct glbp_errors *mistakes, const char *text);

/* Prints "gateway.json:12:7: groups[0].timers.hold_ms: ...", a line each, by position; what does
 * not print is escaped. Frees. Returns how many. */
int glbp_errors_report(struct glbp_errors *mistakes, FILE *out);

/* Discards all errors and notices. */
void glbp_errors_clear(struct glbp_errors *mistakes);

#endif
