/*
 * Validates each value of gateway.json against the table of settings, and stores it. An invalid
 * value leaves its default in place, so that the rules can still run.
 */
#ifndef GLBP_READ_H
#define GLBP_READ_H

#include "agent/config/draft.h"

/*
 * Reads draft->json (NULL: only defaults) into *draft and *draft->config. Apart from those two
 * pointers, both must be zeroed.
 */
void glbp_read(struct glbp_draft *draft, struct glbp_errors *errors);

#endif
