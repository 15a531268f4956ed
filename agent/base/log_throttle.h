/* A rate limit for log lines that report the state of a subject, such as one gateway.
 *
 * It never leaves a stale state as a subject's last line: the newest suppressed line is written
 * later, and the line that follows a warning is written even if the log level would hide it.
 * Unauthenticated hosts can invent subjects, so all subjects share a fixed number of limits. */
#ifndef GLBP_LOG_THROTTLE_H
#define GLBP_LOG_THROTTLE_H

#include "agent/base/log.h"

#define GLBP_THROTTLE_LIMITS   16
#define GLBP_THROTTLE_BURST    32   /* lines per limit; more than the restart of a node takes */
#define GLBP_THROTTLE_SUBJECTS 4096 /* remembered at once; a further one replaces the oldest */

struct glbp_throttle_subject;

/* Zero it before use. For one thread. */
struct glbp_throttle {
    struct glbp_log_limit limits[GLBP_THROTTLE_LIMITS];
    struct glbp_throttle_subject *subjects; /* oldest first */
    size_t subjects_n;
    uint64_t dropped; /* suppressed lines that could not be remembered */
};

/* Writes a formatted line (log_line.h) now or later, unless a newer one of its subject replaces it.
 * subject: a hash. Returns true if it was written now. */
bool glbp_throttle_write(struct glbp_throttle *throttle, uint64_t subject, uint64_t mono_ms,
                         int severity, const char *line);

/* Writes up to `max` pending lines. Call it periodically. */
void glbp_throttle_flush(struct glbp_throttle *throttle, uint64_t mono_ms, size_t max);

/* Writes all pending lines, and frees the memory. */
void glbp_throttle_fini(struct glbp_throttle *throttle, uint64_t mono_ms);

#endif
