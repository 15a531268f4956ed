/* Alternative spellings of one value: "120" for 120, "get" for "GET", ":80" for "0.0.0.0:80". */
#ifndef GLBP_SPELLING_H
#define GLBP_SPELLING_H

#include <jansson.h>

#include "agent/config/settings.h"

/* The words for false and true, alternating; NULL-terminated. */
extern const char *const glbp_spelling_booleans[];

/* The canonical JSON value of `text` for a setting, or for an element of it. Text that is invalid
 * or ambiguous stays a string, for the reader to report. `text` is modified. NULL: out of memory.
 */
json_t *glbp_spelling_canonical(const struct glbp_setting *row, char *text);

#endif
