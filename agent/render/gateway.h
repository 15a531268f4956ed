/* A gateway's endpoint and weight, as the export formats and the responders need them. */
#ifndef GLBP_RENDER_GATEWAY_H
#define GLBP_RENDER_GATEWAY_H

#include <stdio.h>

#include "proto/types.h"

/* A gateway's URL, parsed. */
struct glbp_endpoint {
    bool https;
    bool named;               /* the host is a name, not an address */
    bool hides_agent;         /* the host is not the address of the gateway's agent */
    char host[GLBP_URL_SIZE]; /* without brackets */
    struct glbp_addr addr;    /* the URL's address, or the agent's if `named`; the URL's port */
};

/* A pool to be exported. */
struct glbp_export {
    const struct glbp_table *table;
    const struct glbp_endpoint *endpoints; /* one per gateway */
};

/* The endpoints of all gateways, on the heap. NULL: out of memory. */
struct glbp_endpoint *glbp_endpoints_new(const struct glbp_table *table);

/* True if an export has an address that the pool itself does not show. */
bool glbp_export_reveals_address(const struct glbp_export *pool);

/* Write "HOST:PORT" and "ADDRESS:PORT", with an IPv6 address in brackets. */
void glbp_format_host_port(const struct glbp_endpoint *endpoint, FILE *out);
void glbp_format_address_port(const struct glbp_endpoint *endpoint, FILE *out);

/* The gateway's weight, scaled so that the heaviest has `scale`. 0 only if it is out of rotation.
 */
uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t scale);

#endif
