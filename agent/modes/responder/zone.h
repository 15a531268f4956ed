/* The DNS zone that the pools make up: its names and their records (docs/modes/tools.md). */
#ifndef GLBP_RESPONDER_ZONE_H
#define GLBP_RESPONDER_ZONE_H

#include <stdbool.h> /* before ldns, which would define a bool of its own */

#include <ldns/ldns.h>

#include "agent/snapshot/snapshot.h"

/* Adds the records for a question to `response`, and sets its response code. */
void glbp_zone_answer(const struct glbp_snapshot *snapshot, uint64_t mono_ms,
                      const ldns_rr *question, ldns_pkt *response);

#endif
