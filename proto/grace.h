/* How long the open connections of a failed gateway are spared, and the flags that carry this.
 * docs/internals/forwarder-rules.md has the table of these values (rules V9, V16 and H5). */
#ifndef GLBP_GRACE_H
#define GLBP_GRACE_H

#include <stdint.h>

/* The short grace period, with the default check (rules V9 and E11). */
#define GLBP_GRACE_MS 7000

/* Ordered. The checks and the handover each ask for a value, and the greatest applies. */
enum glbp_grace {
    /* Reset them at once: nothing listens any more, so no request can be in progress. */
    GLBP_GRACE_NONE = 0,
    /* The short period: the gateway responds, for example with 503, and may recover. */
    GLBP_GRACE_RESPONDING,
    /* The short period: it is unclear what has failed, or nginx is about to reload. */
    GLBP_GRACE_SHORT,
    /* hang_grace_ms: a reset would make browsers repeat requests that may yet be applied. The
     * gateway hangs, or nginx has reloaded and only such requests are left. */
    GLBP_GRACE_LONG,
};

enum glbp_grace glbp_grace_max(enum glbp_grace a, enum glbp_grace b);

/* A hello's flags, changed so that they ask for `grace`. */
uint32_t glbp_grace_to_hello(uint32_t flags, enum glbp_grace grace);

/* What a hello with these flags asks for. An agent before 0.4.0 never asks. */
enum glbp_grace glbp_grace_from_hello(uint32_t flags);

#endif
