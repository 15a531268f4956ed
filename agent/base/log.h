/* The log: stderr, text or JSON lines, journald priorities under systemd.
 *
 * Any thread may log. A line is built in the caller, queued, and written by a thread of its own, so
 * a blocked pipe blocks nobody; when the queue is full lines are dropped and the number said later.
 */
#ifndef GLBP_LOG_H
#define GLBP_LOG_H

#include "proto/event.h"

/* Starts the writer thread. level: the greatest syslog severity that is printed. Returns 0 or -1.
 */
int glbp_log_start(int level, bool json);
void glbp_log_set(int level, bool json);
int glbp_log_level(void);
bool glbp_log_is_json(void);
/* Writes what is queued (at most 1 s), then ends the thread. */
void glbp_log_stop(void);

/* Lines lost since the start, to a blocked stderr or when out of memory. */
uint64_t glbp_log_dropped(void);

/* One line: "TIME %GLBP-<severity>-<mnemonic>: <text>". Non-printing bytes of the text are escaped.
 *
 * The mnemonic names the part that has the problem. docs/logs.md lists them all.
 */
void glbp_log(int severity, const char *mnemonic, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* A typed event of a group, in the wording of glbp_event_text(). */
void glbp_log_event(const struct glbp_event *event, const char *group, uint32_t group_id);

/* Writes a line that log_line.h has formatted, whatever the log level. */
void glbp_log_write(int severity, const char *line);

/* At most one line per cause and 10 s; the count held back stands in the next one. One struct a
 * cause, zeroed at first, used by one thread. */
struct glbp_log_limit {
    uint64_t next_ms;
    uint64_t held;
};
/* True if a line of that severity may be written now: at most `burst` in a row, then one in 10 s.
 * The others are counted in `held`, which is the caller's to tell and to clear. */
bool glbp_log_admits(struct glbp_log_limit *limit, uint64_t mono_ms, int severity, unsigned burst);
void glbp_log_limited(struct glbp_log_limit *limit, uint64_t mono_ms, int severity,
                      const char *mnemonic, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

#endif
