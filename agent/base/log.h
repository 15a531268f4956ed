/*
 * Logs text or JSON lines to stderr, with journald priorities under systemd.
 *
 * Any thread may log. Lines are queued for a writer thread, so a blocked stderr never blocks the
 * caller. When the queue is full, lines are dropped and their number is logged later.
 */
#ifndef GLBP_LOG_H
#define GLBP_LOG_H

#include "proto/event.h"

/* Starts the writer thread. `level` is the least severe syslog level to print. Returns 0 or -1. */
int glbp_log_start(int level, bool json);
void glbp_log_set(int level, bool json);
int glbp_log_level(void);
bool glbp_log_is_json(void);
/* Flushes the queue for up to 1 s, and stops the thread. */
void glbp_log_stop(void);

/* Lines lost since the start, to a blocked stderr or when out of memory. */
uint64_t glbp_log_dropped(void);

/* One line: "TIME %GLBP-<severity>-<mnemonic>: <text>". Non-printing bytes of the text are escaped.
 *
 * The mnemonic names the part that has the problem. docs/logs.md lists them all.
 */
void glbp_log(int severity, const char *mnemonic, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Writes a line that log_line.h has formatted, whatever the log level. */
void glbp_log_write(int severity, const char *line);

/* The rate limit of one kind of message: a line per 10 s. Starts zeroed; not thread-safe. */
struct glbp_log_limit {
    uint64_t next_ms;
    uint64_t held;
};
/*
 * Whether a line may be logged now: `burst` lines at once, then one per 10 s. Suppressed lines are
 * counted in `held`, which the caller must report and reset.
 */
bool glbp_log_admits(struct glbp_log_limit *limit, uint64_t mono_ms, int severity, unsigned burst);
void glbp_log_limited(struct glbp_log_limit *limit, uint64_t mono_ms, int severity,
                      const char *mnemonic, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

#endif
