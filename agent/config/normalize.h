/* Rewrites a parsed gateway.json in its canonical form, guided by the table of settings. The reader
 * and the rules see only that form, so equivalent files give equal results. */
#ifndef GLBP_NORMALIZE_H
#define GLBP_NORMALIZE_H

#include <jansson.h>

#include "agent/config/errors.h"

struct glbp_normalizer {
    struct glbp_errors *errors;
    bool expand;        /* replace ${NAME}; glbp_normalize() sets it from the file */
    bool has_host_name; /* result: one of the variables may be ${HOSTNAME} */
};

/* Returns a new reference; NULL only when out of memory. A value that cannot be converted is kept
 * for the reader to report. One that was reported here becomes null. */
json_t *glbp_normalize(struct glbp_normalizer *normalizer, json_t *root);

#endif
