/* The upper part of glbpctl top: the warnings and the gateways. */
#ifndef GLBP_CTL_TOP_STATUS_H
#define GLBP_CTL_TOP_STATUS_H

#include <jansson.h>
#include <stddef.h>

/*
 * Formats the object of `/status` as lines, of which the last is empty. If the others would not fit
 * on a screen of `rows`, the text is shortened to leave room for events: the troubled gateways come
 * first, and a line counts those that are left out. One gateway always stays, so the text can still
 * be too long for a tiny screen. The caller frees the result.
 */
char *glbp_top_status(const json_t *status, bool colour, size_t rows);

#endif
