/* Errors that lead from a wrong guess to the right setting. `prefix` names an object, as in
 * settings.h. */
#ifndef GLBP_HINTS_H
#define GLBP_HINTS_H

#include <jansson.h>
#include <stdint.h>

#include "agent/config/errors.h"
#include "agent/config/settings.h"

/* Reports the unknown setting at `path`, with what to write instead or with the object's settings.
 */
void glbp_hints_unknown(struct glbp_errors *errors, const char *prefix, const json_t *value,
                        const struct glbp_path *path);

/* Reports that the value at `path` must be an object, and lists the settings of that object. */
void glbp_hints_not_object(struct glbp_errors *errors, const char *prefix,
                           const struct glbp_path *path);

/* Reports that the whole file is an array. For a list of URLs, it adds the hint of "gateways". */
void glbp_hints_file_is_array(struct glbp_errors *errors, const json_t *array);

/* The milliseconds in a duration such as "1.5s", in ms, s, m or h. 0 for any other text. */
uint32_t glbp_hints_duration_ms(const char *text);

/* The error for an invalid value that shows that another setting was meant, or NULL. */
const char *glbp_hints_other_setting(const struct glbp_setting *row, const json_t *value);

#endif
