/* The roster: the part of a group's table that a forwarder needs. The agent encodes it in response
 * to the control command "forward". */
#ifndef GLBP_FORWARD_ROSTER_H
#define GLBP_FORWARD_ROSTER_H

#include <jansson.h>

#include "agent/base/addresses.h"
#include "proto/core.h"

#define GLBP_ROSTER_MAX 64 /* further gateways, by name, do not take part */

struct glbp_roster_host {
    char node[GLBP_NODE_SIZE];
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    uint32_t slot;
    struct glbp_addr addr; /* of its agent */
    enum glbp_gateway_state state;
    bool has_weight;
    bool closing; /* its agent is alive and drains */
};

struct glbp_roster {
    char node[GLBP_NODE_SIZE]; /* of this host */
    bool current;              /* the leader confirmed the table within hold_ms */
    bool quorate;              /* the agent is neither lone nor in a minority */
    size_t n;
    struct glbp_roster_host hosts[GLBP_ROSTER_MAX]; /* ascending by slot */
};

/* Lists the gateways that have the label "fwd". A new reference, or NULL when out of memory. */
json_t *glbp_roster_encode(const struct glbp_group *group, uint64_t now_ms);

/* Returns false if anything is malformed or out of range. */
bool glbp_roster_decode(json_t *json, struct glbp_roster *ret);

#endif
