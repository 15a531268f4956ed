/* Node and group names in requests and commands. As in the configuration, case does not matter. */
#ifndef GLBP_BASE_NAME_H
#define GLBP_BASE_NAME_H

#include <stdint.h>

/* Converts a name to its stored form, lower case, in place. Returns `name`. */
char *glbp_name_normalize(char *name);

/* True if `text` is the group's name, or its ID in decimal digits. No name is a number, so at most
 * one group matches. */
bool glbp_name_matches_group(const char *text, const char *name, uint32_t id);

#endif
