/* The forwarder's report to its agent: who holds each virtual address of a group, and why. */
#ifndef GLBP_FORWARD_HOLDERS_H
#define GLBP_FORWARD_HOLDERS_H

#include <jansson.h>

#include "agent/base/addresses.h"
#include "agent/base/json.h"

/* Announcements carry these numbers, so add new ones at the end. */
enum glbp_hold_reason {
    GLBP_HOLD_NONE,
    GLBP_HOLD_HOME,
    GLBP_HOLD_DOWN,
    GLBP_HOLD_DRAIN,
    GLBP_HOLD_VACANT,
    GLBP_HOLD_SILENCE,
    GLBP_HOLD_FOREIGN,
    GLBP_HOLD_UNKNOWN,
    GLBP_HOLD_REASONS,
};

struct glbp_holder {
    struct glbp_addr addr;
    char node[GLBP_NODE_SIZE]; /* a MAC address if the name is unknown; "" if nobody holds it */
    bool local;
    enum glbp_hold_reason reason;
    uint64_t since_ms; /* wall clock */
    uint64_t moves;    /* since the forwarder started */
};

/* What the path test found out about a host's relaying (rule V15). The test's notes carry these
 * numbers, so add new ones at the end. */
enum glbp_path_state {
    GLBP_PATH_UNTESTED,
    GLBP_PATH_WORKS,
    GLBP_PATH_FIREWALL, /* the host's own firewall refuses the segments */
    GLBP_PATH_QUEUE,    /* they do not leave its interface */
    GLBP_PATH_NETWORK,  /* they leave it, and do not arrive */
    GLBP_PATH_STATEFUL, /* a SYN arrives, but the client's ACK does not reach the host */
    GLBP_PATH_STATES,
};

/* A host that forwards for the group's virtual addresses (rule V2). */
struct glbp_forwarding_host {
    char node[GLBP_NODE_SIZE];
    struct glbp_addr addr; /* of its agent */
    bool local, in_ring, answers_pings;
    enum glbp_path_state path;
    uint32_t buckets; /* of GLBP_BUCKETS, those that are steered to it */
};

#define GLBP_HOLDERS_WARNINGS     4
#define GLBP_HOLDERS_WARNING_SIZE 256

struct glbp_holders {
    size_t n;
    struct glbp_holder items[GLBP_ADDRESSES_MAX];
    struct glbp_ports ports;
    bool steers; /* else the hosts have no shares */
    size_t hosts_n;
    struct glbp_forwarding_host hosts[GLBP_ROSTER_MAX]; /* by slot */
    size_t warnings_n;
    char warnings[GLBP_HOLDERS_WARNINGS][GLBP_HOLDERS_WARNING_SIZE];
};

/* A keyword such as "drain", and the explanation for operators. */
const char *glbp_hold_reason_name(enum glbp_hold_reason reason);
const char *glbp_hold_reason_text(enum glbp_hold_reason reason);

bool glbp_path_is_fault(enum glbp_path_state state);

/* The cause of a fault and its remedy, for operators. */
const char *glbp_path_state_text(enum glbp_path_state state);

/* Adds a warning, if there is room for it. */
void glbp_holders_warn(struct glbp_holders *holders, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds "addresses", "ports" and "forwarding_hosts", as in /status. */
void glbp_holders_fields(struct glbp_fields *fields, const struct glbp_holders *holders);

/* Converts the whole report for the control socket. Encoding returns NULL when out of memory. */
json_t *glbp_holders_encode(const struct glbp_holders *holders);

/* Reads a report, or a group's status. Returns false if it is malformed. */
bool glbp_holders_decode(const json_t *json, struct glbp_holders *ret);

#endif
