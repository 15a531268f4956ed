/* Decides whether an outage of the local gateway has lasted long enough to move its pages (rule
 * H9). Pure. */
#ifndef GLBP_HANDOVER_OUTAGE_H
#define GLBP_HANDOVER_OUTAGE_H

#include <stdint.h>

/* Zeroed at first. */
struct glbp_outage {
    enum {
        GLBP_OUTAGE_OTHER,  /* a start, a drain, a crash or panic mode */
        GLBP_OUTAGE_NONE,   /* the gateway is healthy and in rotation */
        GLBP_OUTAGE_ALONE,  /* it fails its checks, and another gateway has had weight throughout */
        GLBP_OUTAGE_SHARED, /* no gateway has had weight at some time */
    } kind;
    uint64_t refuge_since_ms;  /* since when only other gateways have weight; 0 if that is not so */
    uint64_t relapse_until_ms; /* a minute after it last recovered from failing alone */
};

/* What the current table and this host's hello show. */
struct glbp_outage_facts {
    bool has_weight;
    bool other_has_weight;
    bool panics;        /* unhealthy gateways have weight (rule G16) */
    bool has_withdrawn; /* the hello takes the gateway out of rotation */
    bool is_certain;    /* waiting cannot help: it has crashed, or an operator has taken it out */
    uint32_t wait_ms;   /* for a failure that may be brief */
    uint64_t now_ms;
};

/* Follows the outage. Returns true if the pages should move. */
bool glbp_outage_update(struct glbp_outage *outage, const struct glbp_outage_facts *facts);

#endif
