/* DNS resource records for gateways, pools and the zone's apex. */
#ifndef GLBP_RESPONDER_RECORDS_H
#define GLBP_RESPONDER_RECORDS_H

#include <stdbool.h> /* before ldns, which would define a bool of its own */

#include <ldns/ldns.h>

#include "agent/snapshot/snapshot.h"

/* The name server in the zone, unless dns.nameservers is set. */
#define GLBP_DNS_NS_LABEL "ns"

/* A response under construction. */
struct glbp_records {
    const struct glbp_snapshot *snapshot;
    const char *domain;
    const ldns_rdf *name;                  /* of the question */
    ldns_rr_type type;                     /* of the question */
    const struct glbp_endpoint *endpoints; /* of the pool that the name belongs to */
    ldns_pkt *response;
    bool failed; /* out of memory */
};

/* Each adds the records of one kind of name that match the question's type. */
void glbp_records_apex(struct glbp_records *records);
void glbp_records_nameserver(struct glbp_records *records);
void glbp_records_gateway(struct glbp_records *records, size_t index);
void glbp_records_group(struct glbp_records *records, const char *group,
                        const struct glbp_pool_doc *pool);
void glbp_records_service(struct glbp_records *records, const char *group,
                          const struct glbp_pool_doc *pool);

/* Adds the SOA record that gives a negative response its TTL. */
void glbp_records_negative(struct glbp_records *records);

#endif
