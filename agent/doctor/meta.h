/* Finds the Content-Security-Policies in the meta tags of an HTML page. Pure. */
#ifndef GLBP_DOCTOR_META_H
#define GLBP_DOCTOR_META_H

#include <stdio.h>

/*
 * Writes each policy in the head of `html` to `out`, followed by a comma. Leaves out what browsers
 * may read in another way, so it can miss a policy, but finds none that they ignore.
 */
void glbp_meta_write_policies(const char *html, FILE *out);

#endif
