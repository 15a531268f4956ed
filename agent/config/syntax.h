/* Hints for JSON syntax errors. */
#ifndef GLBP_CONFIG_SYNTAX_H
#define GLBP_CONFIG_SYNTAX_H

#include <jansson.h>

/* The likely cause of an error that jansson reported for `text`: a static string that begins with
 * ": ", or "". Uses the error's code and position, because its wording is not part of the API. */
const char *glbp_syntax_hint(const char *text, size_t len, const json_error_t *error);

#endif
