/*
 * Formats the agent's JSON (docs/http.md) for the terminal. A missing field, as from another
 * version of the agent, prints as "-" or 0. Strings must be printable, which glbp_ctl_client_next()
 * ensures.
 */
#ifndef GLBP_CTL_SHOW_H
#define GLBP_CTL_SHOW_H

#include <jansson.h>

#include "agent/cli/format.h"

/* Laid out like Cisco's `show glbp`, `show glbp brief`. status: the object of `/status`. */
void glbp_show_status(const struct glbp_show *show, const json_t *status);
void glbp_show_brief(const struct glbp_show *show, const json_t *status);

struct glbp_gateway_counts {
    size_t all;
    size_t in_rotation;
    size_t unhealthy; /* of those in rotation: only panic mode keeps them there */
};

/* Counts the gateways of one group of a status. */
struct glbp_gateway_counts glbp_show_count_gateways(const json_t *group);

/* The other members of each group, as this node hears them. */
void glbp_show_members(const struct glbp_show *show, const json_t *status);

/* Prints the object of `/pool`, extended with the group's `confirmed_age_ms` from `/status`. */
void glbp_show_pool(const struct glbp_show *show, const json_t *pool);

/* One event, as the log prints it. */
void glbp_show_event(const struct glbp_show *show, const json_t *event);

/* ---- notes for stderr, since scripts read stdout ---- */

/* Names each group of a status in which panic mode keeps unhealthy gateways in rotation. */
void glbp_show_panicking_groups(FILE *out, const json_t *status);

/* Names each group of a status but the first, with its health. */
void glbp_show_other_groups(FILE *out, const json_t *status);

/* Says when the events of a response begin, if it has any. `last` is -n, or -1. */
void glbp_show_events_begin(FILE *out, const json_t *response, long last);

#endif
