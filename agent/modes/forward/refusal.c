/* Writes and recognises the warning from the same two parts. */
#include "agent/modes/forward/refusal.h"

#include <stdio.h>
#include <string.h>

/* A forwarder of an earlier release may still be running, so doctor needs these parts unchanged. */
#define WHO   "%s refuses connections"
#define WHERE " port %u,"

const char *glbp_refusal_warning(const char *node, const struct glbp_addr *service, uint16_t port,
                                 char ret[GLBP_HOLDERS_WARNING_SIZE])
{
    char address[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(service, address);
    (void)snprintf(ret, GLBP_HOLDERS_WARNING_SIZE,
                   WHO " to %s" WHERE " which other hosts accept; make it listen on the wildcard "
                       "address too (for nginx, see modes/setup.md#listen-on-all-addresses)",
                   node, address, port);
    return ret;
}

bool glbp_refusal_matches(const char *text, const char *node, uint16_t port)
{
    char who[GLBP_NODE_SIZE + sizeof(WHO)], where[sizeof(WHERE) + sizeof("65535")];
    (void)snprintf(who, sizeof(who), WHO, node);
    (void)snprintf(where, sizeof(where), WHERE, port);
    return strncmp(text, who, strlen(who)) == 0 && strstr(text, where) != NULL;
}
