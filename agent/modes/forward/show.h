/* Virtual addresses in `glbpctl status` and `glbpctl doctor`. */
#ifndef GLBP_FORWARD_SHOW_H
#define GLBP_FORWARD_SHOW_H

#include <jansson.h>
#include <stdio.h>

/* Prints who holds each address of one group of `status`, and the hosts' shares. Prints nothing if
 * it has none. */
void glbp_addresses_show_holders(FILE *out, const json_t *status, const json_t *group);

/* Prints only the holders, a line per address. */
void glbp_addresses_print_holders(FILE *out, const char *indent, const json_t *status,
                                  const json_t *group);

#endif
