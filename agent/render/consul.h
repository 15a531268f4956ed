/* Pools as the read-only part of Consul's catalog and health API. A group is a service, a gateway
 * is an instance with one check, and a label is a tag "name=value". */
#ifndef GLBP_RENDER_CONSUL_H
#define GLBP_RENDER_CONSUL_H

#include <stdio.h>

#include "agent/render/gateway.h"

#define GLBP_CONSUL_DATACENTER "dc1"
#define GLBP_CONSUL_TAGS_MAX   16

/* What a request selects. All pointers are borrowed. */
struct glbp_consul_selection {
    const char *node; /* of this agent */
    size_t pools_n;
    struct glbp_export pools[GLBP_GROUPS_MAX];
    const char *status; /* of an instance's check; NULL: any */
    size_t tags_n;      /* an instance must have all of them */
    const char *tags[GLBP_CONSUL_TAGS_MAX];
};

/* Each writes the body of one endpoint. It has failed if it returns false or if `out` has an
 * error. */
bool glbp_consul_agent_self(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_datacenters(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_catalog_services(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_catalog_service(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_catalog_nodes(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_health_service(const struct glbp_consul_selection *selection, FILE *out);
bool glbp_consul_health_checks(const struct glbp_consul_selection *selection, FILE *out);

#endif
