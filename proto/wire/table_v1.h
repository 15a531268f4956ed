/* Reads the tables in a state file of format 1, which the first release wrote. */
#ifndef GLBP_TABLE_V1_H
#define GLBP_TABLE_V1_H

#include "proto/types.h"

/* Converts a format 1 table. ret->gateways must have room for GLBP_MEMBERS_MAX entries. Returns 0,
 * or GLBP_E_CORRUPT; *ret is then unspecified. */
int glbp_table_read_v1(const uint8_t *buf, size_t len, struct glbp_table *ret);

#endif
