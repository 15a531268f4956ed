/* Allocation functions private to agent/config. The public ones are in config.h. */
#ifndef GLBP_CONFIG_MEMORY_H
#define GLBP_CONFIG_MEMORY_H

#include "agent/config/config.h"

/* A zeroed config with one reference, or NULL if out of memory. */
struct glbp_config *glbp_config_new(void);

/* Frees what a check owns. */
void glbp_check_config_fini(struct glbp_check_config *check);

#endif
