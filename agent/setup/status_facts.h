/* Facts about the running agent and its pool. */
#ifndef GLBP_SETUP_STATUS_FACTS_H
#define GLBP_SETUP_STATUS_FACTS_H

#include <jansson.h>
#include <stdio.h>

/* `status` is the agent's, or NULL if none runs. */
void glbp_status_print_facts(const json_t *status, FILE *out);

#endif
