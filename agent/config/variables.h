/* Environment variables in the strings of gateway.json. */
#ifndef GLBP_VARIABLES_H
#define GLBP_VARIABLES_H

#include "agent/config/errors.h"

/* Replaces every form of ${NAME} and the escape $${ in one pass. Returns a heap string, or NULL
 * after reporting an error at `path`. These errors never contain the value of a variable. */
char *glbp_variables_expand(const char *text, const struct glbp_path *path,
                            struct glbp_errors *errors);

/* Whether `text` is exactly ${?NAME}, and that variable is unset or empty. */
bool glbp_variables_is_absent(const char *text);

#endif
