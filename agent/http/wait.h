/* Parses the parameters of a long poll: `?wait=30s&stamp=TERM.AVG.VERSION`. */
#ifndef GLBP_WAIT_H
#define GLBP_WAIT_H

#include <stddef.h>

#include "proto/types.h"

#define GLBP_WAIT_MS_MAX 60000

struct glbp_http_wait {
    uint64_t wait_ms; /* 0: do not wait */
    bool has_stamp;
    struct glbp_stamp stamp; /* of the pool that the client has */
};

/* Takes the decoded values; NULL means absent. Returns false if one is invalid, with the cause and
 * a remedy in `error`.
 *
 * wait   a duration such as "30s", "1m30s", "1.5s" or "500ms"; capped at GLBP_WAIT_MS_MAX
 * stamp  AVG may contain dots; "" means that the client has no pool */
bool glbp_wait_parse(const char *wait, const char *stamp, struct glbp_http_wait *ret, char *error,
                     size_t errcap);

#endif
