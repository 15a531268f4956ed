/* Formats log lines, for the log and for `glbpctl events`. */
#ifndef GLBP_LOG_LINE_H
#define GLBP_LOG_LINE_H

#include "proto/event.h"

#define GLBP_LOG_TEXT_SIZE 1024 /* the message, after escaping */
#define GLBP_LOG_LINE_SIZE 4096 /* enough for any line */
#define GLBP_LOG_TIME_SIZE 40

/* Writes "2026-11-29T19:41:00.123Z". ret: GLBP_LOG_TIME_SIZE bytes. */
void glbp_log_line_time(uint64_t wall_ms, char *ret);

/*
 * Escapes backslashes and anything but printable UTF-8 as \n, \t, \\ or \xNN, so that remote text
 * cannot forge a line or control a terminal. `ret` has GLBP_LOG_TEXT_SIZE bytes; longer text is
 * truncated with "...".
 */
void glbp_log_line_escape(const char *text, char *ret);

/*
 * Formats "2026-11-29T19:41:00.123Z %GLBP-4-CONFIG: text", or a JSON object with "time",
 * "severity", "mnemonic" and "text". Escapes `text` and adds no newline. `ret` has
 * GLBP_LOG_LINE_SIZE bytes. Returns the length.
 */
size_t glbp_log_line(uint64_t wall_ms, int severity, const char *mnemonic, const char *text,
                     bool json, char *ret);

/*
 * Like glbp_log_line(), for an event. Text lines name the group ("web Grp 10 "). JSON lines include
 * the event's fields that are set, such as "reason", "node" and "term".
 */
size_t glbp_log_line_event(const struct glbp_event *event, const char *group, uint32_t group_id,
                           bool json, char *ret);

/* As glbp_event_severity(), but a gateway that goes down is a warning, unless it drained before. */
int glbp_log_line_severity(const struct glbp_event *event);

/*
 * Formats a check's transition as JSON with "group", "id", "check", "up" and "text". `text` is the
 * log message without its group prefix.
 */
size_t glbp_log_line_check(uint64_t wall_ms, int severity, const char *group, uint32_t group_id,
                           const char *check, bool up, const char *text, char *ret);

/* An event that comes from the agent rather than from the protocol. */
struct glbp_note {
    int severity;
    const char *mnemonic;
    const char *event;
    const char *command, *condition, *reason, *node; /* optional */
    uint64_t before, value;                          /* omitted if 0 */
    const char *text;
};

/* Formats a note like glbp_log_line_event(). */
size_t glbp_log_line_note(uint64_t wall_ms, const struct glbp_note *note, const char *group,
                          uint32_t group_id, bool json, char *ret);

#endif
