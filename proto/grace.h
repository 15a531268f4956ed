/* How long the open connections of a failed gateway are spared, and the flags that carry this.
 * agent/modes/forward/rules.md has the table of these values (rules V9, V16 and H5). */
#ifndef GLBP_GRACE_H
#define GLBP_GRACE_H

#include <stdint.h>

/* The short grace period, with the default check (rules V9 and E11). */
#define GLBP_GRACE_MS 7000

/* After an outage of all gateways, both the handover and the forwarders wait this much longer
 * (rules H9 and V9). Gateways reconnect to their database a few seconds apart. */
#define GLBP_SHARED_OUTAGE_MS 3500

/* Ordered. The checks, the handover and the probes each ask for a value, and the greatest applies.
 */
enum glbp_grace {
    /* Reset them at once: nothing listens any more, so no request can be in progress. */
    GLBP_GRACE_NONE = 0,
    /* The short period: the gateway responds, for example with 503, and may recover. */
    GLBP_GRACE_RESPONDING,
    /* The short period: it has closed its listener after such a response, as in a graceful
     * shutdown. Other hosts see this as GLBP_GRACE_SHORT. */
    GLBP_GRACE_CLOSING,
    /* The short period: it is unclear what has failed, or nginx is about to reload. */
    GLBP_GRACE_SHORT,
    /* hang_grace_ms: a reset would make browsers repeat requests that may yet be applied. The
     * gateway hangs, or nginx has reloaded and only such requests are left. */
    GLBP_GRACE_LONG,
};

enum glbp_grace glbp_grace_max(enum glbp_grace a, enum glbp_grace b);

/* Whether the evidence for this value is that the gateway accepts no new request. */
bool glbp_grace_is_closed(enum glbp_grace grace);

/* A hello's flags, changed so that they ask for `grace`. */
uint32_t glbp_grace_to_hello(uint32_t flags, enum glbp_grace grace);

/* What a hello with these flags asks for. */
enum glbp_grace glbp_grace_from_hello(uint32_t flags);

/* The same for what the leader's probes ask for, in the `reported_flags` of a table entry. */
uint8_t glbp_grace_to_entry(uint8_t flags, enum glbp_grace grace);
enum glbp_grace glbp_grace_from_entry(uint8_t flags);

#endif
