/* Environment variables in the strings of gateway.json. */
#ifndef GLBP_VARIABLES_H
#define GLBP_VARIABLES_H

#include "agent/config/errors.h"

/* Replaces ${NAME}, ${NAME:-default} and the escape $${ in one pass. Returns a heap string, or NULL
 * after reporting an error at `path`. These errors never contain the value of a variable. */
char *glbp_variables_expand(const char *text, const struct glbp_path *path,
                            struct glbp_errors *errors);

#endif
