/* A gateway's endpoint, weight and labels, as the export formats and the responders need them. */
#ifndef GLBP_RENDER_GATEWAY_H
#define GLBP_RENDER_GATEWAY_H

#include <stdio.h>

#include "proto/types.h"

/* The host and port that a url names; without a port, the scheme's own. ret: GLBP_URL_SIZE bytes.
 * Returns true for https. */
bool glbp_format_endpoint(const char *url, char *ret);

/* The same in two: the host without brackets, and the port. */
uint16_t glbp_format_host(const char *url, char *ret);

/* The address of a gateway: that in its url, or, if it has a name there, that of the agent on the
 * same host. */
struct glbp_addr glbp_format_address(const struct glbp_gateway *gateway);

/* The weight of a gateway, where the heaviest one has `most`. It is 0 only for one that gets
 * nothing. */
uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t most);

/* The labels of a gateway as the first fields of a JSON object: "PREFIXsite":"fra", for each. */
void glbp_format_labels(const char *labels, const char *prefix, FILE *out);

#endif
