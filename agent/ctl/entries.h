/* The runners of glbpctl apply, as the `entries` of a group in /status describe them. */
#ifndef GLBP_CTL_ENTRIES_H
#define GLBP_CTL_ENTRIES_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/* Prints their lines of `glbpctl status`. */
void glbp_ctl_show_entries(FILE *out, const json_t *group);

/* Whether an entry may still lead clients to this drained host (rule E9). If so, it writes the
 * reason and the remedy to `ret_why`. */
bool glbp_ctl_entries_block_drain(const json_t *group, char *ret_why, size_t size);

/* The longest time for which clients cache one of the entries. */
uint64_t glbp_ctl_entries_ttl_ms(const json_t *group);

#endif
