/* Formats datagrams for the trace of `glbp-sim --packets`. */
#ifndef GLBP_SIM_TRACE_H
#define GLBP_SIM_TRACE_H

#include "tests/protocol/sim/world.h"

/* Describes a payload in one line, such as "hello n1 seq 7 Active …". The id of a running process
 * is shown as its host's label. The text is NUL-terminated and truncated to fit. */
void sim_trace_payload(const struct sim_world *world, const uint8_t *payload, size_t len, char *buf,
                       size_t cap);

#endif
