/* Messages for JSON syntax errors. */
#ifndef GLBP_CONFIG_SYNTAX_H
#define GLBP_CONFIG_SYNTAX_H

#include <jansson.h>

#define GLBP_SYNTAX_SIZE 128

/* Describes the error that jansson found in `text`, a string of `len` bytes, without quoting a
 * value. Returns `buf` or a static string. */
const char *glbp_syntax_describe(const char *text, size_t len, const json_error_t *error,
                                 char buf[GLBP_SYNTAX_SIZE]);

#endif
