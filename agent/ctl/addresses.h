/* Virtual addresses in `glbpctl status` and `glbpctl doctor`. */
#ifndef GLBP_CTL_ADDRESSES_H
#define GLBP_CTL_ADDRESSES_H

#include <jansson.h>
#include <stdio.h>

/* Prints who holds each address of one group of `status`, and the hosts' shares. Prints nothing if
 * it has none. */
void glbp_ctl_show_addresses(FILE *out, const json_t *status, const json_t *group);

/* Prints the holders of all groups, and adds findings for missing holders, routes and rules, and
 * for a broken relay path. */
void glbp_ctl_check_addresses(json_t *findings, const json_t *status);

#endif
