/* The syntax of gateway.json: JSON with comments and trailing commas. */
#ifndef GLBP_JSONC_H
#define GLBP_JSONC_H

#include <jansson.h>

#include "agent/config/errors.h"

/* Parses `text`. Returns a new reference, or NULL after reporting the first syntax error.
 *   ret_plain  heap, always set: the text as plain JSON, with each token at its original line and
 *              column. errors->text points to it afterwards. */
json_t *glbp_jsonc_parse(const char *text, size_t len, struct glbp_errors *errors,
                         char **ret_plain);

#endif
