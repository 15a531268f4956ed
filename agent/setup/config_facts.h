/* Facts about gateway.json, as the agent's own loader reads it. */
#ifndef GLBP_SETUP_CONFIG_FACTS_H
#define GLBP_SETUP_CONFIG_FACTS_H

#include <stdio.h>

/* Prints the facts about the file, which may be missing or invalid. It counts as missing if it has
 * just the settings of the file `sample`. */
void glbp_config_print_facts(const char *path, const char *sample, FILE *out);

#endif
