/* Rewrites a parsed gateway.json in its canonical form, guided by the table of settings. The reader
 * and the rules see only that form, so equivalent files give equal results. */
#ifndef GLBP_NORMALIZE_H
#define GLBP_NORMALIZE_H

#include <jansson.h>

#include "agent/config/errors.h"

struct glbp_normalizer {
    struct glbp_errors *errors;
    bool expand;        /* replace ${NAME}; else it is literal text */
    bool has_variables; /* result: `expand` makes a difference for this file */
    bool has_host_name; /* one of them may be ${HOSTNAME} */
};

/* Returns a new reference; NULL only when out of memory. A value that cannot be converted is kept
 * for the reader to report. One that was reported here becomes null. */
json_t *glbp_normalize(struct glbp_normalizer *normalizer, json_t *root);

#endif
