/* Quotes a value for an error message, without its secrets. The errors of a failed reload reach the
 * log, /status and /metrics, which more people can read than the file. */
#ifndef GLBP_CONFIG_QUOTE_H
#define GLBP_CONFIG_QUOTE_H

#include "agent/config/position.h"

#define GLBP_QUOTE_SIZE 76

/* Writes `text`, the value at `path`, in double quotes. "***" replaces a login or the whole value,
 * and "..." an end that may be secret or is too long. */
void glbp_quote(const struct glbp_path *path, const char *text, char ret[GLBP_QUOTE_SIZE]);

#endif
