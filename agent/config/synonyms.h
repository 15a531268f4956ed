/* The words that other software uses for our settings. They give hints, and are never accepted. */
#ifndef GLBP_SYNONYMS_H
#define GLBP_SYNONYMS_H

#include <stddef.h>

#define GLBP_SYNONYM_PLACES_MAX 4

/* Exactly one of `setting` and `advice` is set. */
struct glbp_synonym {
    const char *words;                           /* separated by spaces, or NULL */
    const char *places[GLBP_SYNONYM_PLACES_MAX]; /* prefixes of the objects in which they apply */
    const char *anywhere;                        /* words that mean the same in any object */
    const char *setting;                         /* the path of the setting that they mean */
    const char *advice; /* what to write instead; PORT stands for the value, if that is a port */
};

extern const struct glbp_synonym glbp_synonyms[];
extern const size_t glbp_synonyms_n;

/* The first entry for `key` in the object with this prefix, or NULL. Ignores case and punctuation.
 */
const struct glbp_synonym *glbp_synonyms_find(const char *prefix, const char *key);

/* Whether a setting's name, such as "mode", probably means something else in another object. */
bool glbp_synonyms_is_general(const char *name);

#endif
