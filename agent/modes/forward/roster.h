/* The roster: the part of a group's table that a forwarder needs. The agent encodes it in response
 * to the control command "forward". */
#ifndef GLBP_FORWARD_ROSTER_H
#define GLBP_FORWARD_ROSTER_H

#include <jansson.h>

#include "agent/base/addresses.h"
#include "proto/core.h"

#define GLBP_ROSTER_NONE SIZE_MAX

struct glbp_roster_host {
    char node[GLBP_NODE_SIZE];
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    uint32_t slot;
    struct glbp_addr addr; /* of its agent */
    enum glbp_gateway_state state;
    uint32_t weight; /* in the pool */
    bool closing;    /* its agent is alive, and an operator took the gateway out of rotation */
    enum glbp_grace grace;        /* what its agent asks for; NONE without a direct hello */
    enum glbp_grace probed_grace; /* what the leader's probes ask for (rule G20) */
    bool agent_live;
    bool agent_left; /* it shut down cleanly */
    bool direct;     /* the local agent hears its agent without a relay */
    uint32_t age_ms; /* since the local agent last heard of its agent */

    /* Set by the forwarder (rules V9 and V12). */
    bool spared; /* it is down, but keeps its connections */
    bool silent;
    bool avoided; /* nothing is steered to it, even if it has weight */
};

struct glbp_roster {
    char node[GLBP_NODE_SIZE]; /* of this host */
    bool current;              /* the leader confirmed the table within hold_ms */
    bool quorate;              /* the agent is neither lone nor in a minority */
    uint32_t hold_ms;
    uint32_t recovery_ms;    /* of the main check of this host (grace.h); 0 if unknown */
    uint32_t hang_grace_ms;  /* the setting of this host's agent; 0 if unknown */
    uint32_t load_balancing; /* GLBP_LB_* */
    size_t n;
    struct glbp_roster_host hosts[GLBP_ROSTER_MAX]; /* ascending by slot */
};

/* Lists the gateways that have the label "fwd". A new reference, or NULL when out of memory. */
json_t *glbp_roster_encode(const struct glbp_group *group, uint32_t recovery_ms,
                           uint32_t hang_grace_ms, uint64_t now_ms);

/* Returns false if anything is malformed or out of range. */
bool glbp_roster_decode(json_t *json, struct glbp_roster *ret);

/* The index of a node in roster->hosts, or GLBP_ROSTER_NONE. */
size_t glbp_roster_find(const struct glbp_roster *roster, const char *node);

bool glbp_roster_is_self(const struct glbp_roster *roster, size_t index);

#endif
