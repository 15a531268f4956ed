/* Collects the errors in gateway.json, and prints them in file order. */
#ifndef GLBP_CONFIG_ERRORS_H
#define GLBP_CONFIG_ERRORS_H

#include <stdio.h>

#include "agent/config/position.h"

/* Further errors are only counted, because finding the position of each one scans the file. */
#define GLBP_ERRORS_MAX 50

struct glbp_errors_entry;

struct glbp_errors {
    const char *name; /* the file's name; borrowed */
    const char *text; /* borrowed; NULL: no file, so no positions */
    size_t len;
    bool no_memory; /* an allocation failed; reported as one more error */
    size_t n;
    struct glbp_errors_entry *list; /* the first GLBP_ERRORS_MAX of them */
    char *notices;                  /* on the heap, one per line, or NULL */
};

/* Adds an error about the value at `path` (NULL: the whole file): "must be 1 to 255, not 0". */
void glbp_errors_add(struct glbp_errors *errors, const struct glbp_path *path, const char *format,
                     ...) __attribute__((format(printf, 3, 4)));

/*
 * Adds an error that begins with the quoted `text`: "\"10.0.0.300\" is not an IPv4 address". Long
 * text is truncated. Secrets are masked (quote.h).
 */
void glbp_errors_add_text(struct glbp_errors *errors, const struct glbp_path *path,
                          const char *text, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Adds an error that points at a setting's name instead of its value. */
void glbp_errors_add_key(struct glbp_errors *errors, const struct glbp_path *path,
                         const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Adds an error at an explicit position, such as that of a syntax error. */
void glbp_errors_add_at(struct glbp_errors *errors, struct glbp_position position,
                        const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Adds a notice about the setting at `path`, which does not make the file invalid. */
void glbp_notice(struct glbp_errors *errors, const struct glbp_path *path, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Whether the value at `path` already has an error. Rules use this to avoid follow-up errors.
 * Always true once errors are no longer stored. */
bool glbp_errors_has(const struct glbp_errors *errors, const struct glbp_path *path);

/* strdup() that sets no_memory if it fails. */
char *glbp_errors_copy(struct glbp_errors *errors, const char *text);

/*
 * Prints one line per error in file order, with control characters escaped: "gateway.json:12:7:
 * groups[0].timers.hold_ms: ...". Clears the list and returns the number of lines.
 */
int glbp_errors_report(struct glbp_errors *errors, FILE *out);

#endif
