/*
 * Builds text and JSON log lines. Messages are first escaped to printable UTF-8, so JSON needs only
 * quotes and backslashes escaped.
 */
#include "agent/base/log_line.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <time.h>

#include "agent/base/utf8.h"
#include "proto/text.h"

void glbp_log_line_escape(const char *text, char *ret)
{
    size_t len = 0;
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0';) {
        char piece[5] = "";
        size_t printable = glbp_utf8_printable_length((const char *)c);
        if (*c == '\n')
            memcpy(piece, "\\n", 3);
        else if (*c == '\t')
            memcpy(piece, "\\t", 3);
        else if (*c == '\\')
            memcpy(piece, "\\\\", 3);
        else if (printable == 0)
            snprintf(piece, sizeof(piece), "\\x%02x", *c);
        else
            memcpy(piece, c, printable);
        c += printable > 0 ? printable : 1;

        /* Leave room for the ellipsis. */
        if (len + strlen(piece) + sizeof("...") > GLBP_LOG_TEXT_SIZE) {
            memcpy(ret + len, "...", 3);
            len += 3;
            break;
        }
        memcpy(ret + len, piece, strlen(piece));
        len += strlen(piece);
    }

    ret[len] = '\0';
}

/* Formats an RFC 3339 time. The modulo operations prove to the compiler that it fits. */
void glbp_log_line_time(uint64_t wall_ms, char *ret)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    if (gmtime_r(&seconds, &tm) == NULL)
        memset(&tm, 0, sizeof(tm));
    /* strftime() would depend on the locale. */
    snprintf(ret, GLBP_LOG_TIME_SIZE, "%04d-%02d-%02dT%02d:%02d:%02d.%03uZ",
             (tm.tm_year + 1900) % 10000, (tm.tm_mon + 1) % 100, tm.tm_mday % 100, tm.tm_hour % 100,
             tm.tm_min % 100, tm.tm_sec % 100, (unsigned)(wall_ms % 1000));
}

/* Starts a member. It always needs a comma, because "time" comes first. */
static void json_key(struct glbp_text *line, const char *key)
{
    glbp_text_str(line, ",\"");
    glbp_text_str(line, key);
    glbp_text_str(line, "\":");
}

/* `value` must be printable UTF-8. */
static void json_str(struct glbp_text *line, const char *key, const char *value)
{
    json_key(line, key);
    glbp_text_char(line, '"');
    for (; *value != '\0'; value++) {
        if (*value == '"' || *value == '\\')
            glbp_text_char(line, '\\');
        glbp_text_char(line, *value);
    }
    glbp_text_char(line, '"');
}

static void json_uint(struct glbp_text *line, const char *key, uint64_t value)
{
    json_key(line, key);
    glbp_text_uint(line, value);
}

static void begin(struct glbp_text *line, uint64_t wall_ms, int severity, const char *mnemonic,
                  bool json, char *ret)
{
    char time[GLBP_LOG_TIME_SIZE];
    glbp_log_line_time(wall_ms, time);
    glbp_text_init(line, ret, GLBP_LOG_LINE_SIZE);
    if (json) {
        glbp_text_str(line, "{\"time\":\"");
        glbp_text_str(line, time);
        glbp_text_char(line, '"');
        json_uint(line, "severity", (unsigned)severity);
        json_str(line, "mnemonic", mnemonic);
    } else {
        glbp_text_str(line, time);
        glbp_text_str(line, " %GLBP-");
        glbp_text_uint(line, (unsigned)severity);
        glbp_text_char(line, '-');
        glbp_text_str(line, mnemonic);
        glbp_text_str(line, ": ");
    }
}

/* Appends the escaped text, and returns the length of the line. */
static size_t finish(struct glbp_text *line, const char *text, bool json)
{
    char escaped[GLBP_LOG_TEXT_SIZE];
    glbp_log_line_escape(text, escaped);
    if (json) {
        json_str(line, "text", escaped);
        glbp_text_char(line, '}');
    } else {
        glbp_text_str(line, escaped);
    }
    return line->len;
}

size_t glbp_log_line(uint64_t wall_ms, int severity, const char *mnemonic, const char *text,
                     bool json, char *ret)
{
    struct glbp_text line;
    begin(&line, wall_ms, severity, mnemonic, json, ret);
    return finish(&line, text, json);
}

/* The event's constant in lower case, without its prefix. */
static void json_event_name(struct glbp_text *line, enum glbp_event_kind kind)
{
#define NAME(name, mnemonic, severity, text) #name,
    static const char *const names[] = {GLBP_EVENTS(NAME)};
#undef NAME
    size_t i = 0;
    if ((unsigned)kind >= GLBP_EVENT_KINDS)
        return;
    char lower[32];
    for (const char *c = names[kind] + strlen("GLBP_EV_"); *c != '\0' && i + 1 < sizeof(lower); c++)
        lower[i++] = (char)tolower((unsigned char)*c);
    lower[i] = '\0';
    json_str(line, "event", lower);
}

/* `from` and `to` are states of the node, states of a gateway, or plain numbers. */
static void json_from_to(struct glbp_text *line, const struct glbp_event *event)
{
    if (event->kind == GLBP_EV_STATE) {
        json_str(line, "from", glbp_state_name(event->from));
        json_str(line, "to", glbp_state_name(event->to));
    } else if (event->kind == GLBP_EV_GATEWAY || event->kind == GLBP_EV_GATEWAY_NEW) {
        json_str(line, "from", glbp_gateway_state_name(event->from));
        json_str(line, "to", glbp_gateway_state_name(event->to));
    } else if (event->from != 0 || event->to != 0) {
        json_uint(line, "from", event->from);
        json_uint(line, "to", event->to);
    }
}

static void json_addr(struct glbp_text *line, const struct glbp_addr *addr)
{
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, text);
    json_str(line, "address", text);
    json_uint(line, "port", addr->port);
}

/* As in GLBP-Stamp and `stamp=`: TERM.AVG.VERSION. */
static void json_stamp(struct glbp_text *line, const struct glbp_stamp *stamp)
{
    char buf[2 * 21 + GLBP_NODE_SIZE];
    struct glbp_text text;
    glbp_text_init(&text, buf, sizeof(buf));
    glbp_text_uint(&text, stamp->term);
    glbp_text_char(&text, '.');
    glbp_text_str(&text, stamp->avg);
    glbp_text_char(&text, '.');
    glbp_text_uint(&text, stamp->version);
    json_str(line, "stamp", buf);
}

/* The reason's name, and its text as "cause". */
static void json_reason(struct glbp_text *line, const struct glbp_event *event)
{
    char cause[GLBP_EVENT_TEXT_SIZE], escaped[GLBP_LOG_TEXT_SIZE];
    glbp_event_why(event, cause, sizeof(cause));
    glbp_log_line_escape(cause, escaped);
    json_str(line, "reason", glbp_reason_name(event->reason));
    json_str(line, "cause", escaped);
}

/* Adds the event's fields, omitting the unused ones, which are zero. */
static void json_fields(struct glbp_text *line, const struct glbp_event *event)
{
    const struct {
        const char *name;
        uint64_t value;
    } numbers[] = {{"slot", event->slot},           {"term", event->term},
                   {"value", event->value},         {"before", event->before},
                   {"silent_ms", event->silent_ms}, {"limit_ms", event->limit},
                   {"draining", event->draining}};

    json_event_name(line, event->kind);
    if (event->reason != GLBP_WHY_NONE)
        json_reason(line, event);
    json_from_to(line, event);

    if (event->node[0] != '\0')
        json_str(line, "node", event->node);
    if (event->other[0] != '\0')
        json_str(line, "other", event->other);
    if (event->addr.port != 0)
        json_addr(line, &event->addr);
    if (event->stamp.term != 0)
        json_stamp(line, &event->stamp);

    for (size_t i = 0; i < countof(numbers); i++)
        if (numbers[i].value != 0)
            json_uint(line, numbers[i].name, numbers[i].value);
}

int glbp_log_line_severity(const struct glbp_event *event)
{
    /* In panic mode, a gateway that fails only becomes suspect. */
    bool goes_down = event->to == GLBP_GATEWAY_DOWN && event->from != GLBP_GATEWAY_DRAINING;
    bool fails_in_panic = event->reason == GLBP_WHY_PANIC && event->from == GLBP_GATEWAY_ACTIVE;
    bool fails = event->kind == GLBP_EV_GATEWAY && (goes_down || fails_in_panic);
    return fails ? LOG_WARNING : glbp_event_severity(event->kind);
}

static void put_group(struct glbp_text *line, const char *group, uint32_t group_id, bool json)
{
    if (json) {
        json_str(line, "group", group);
        json_uint(line, "id", group_id);
        return;
    }
    glbp_text_str(line, group);
    glbp_text_str(line, " Grp ");
    glbp_text_uint(line, group_id);
    glbp_text_char(line, ' ');
}

size_t glbp_log_line_event(const struct glbp_event *event, const char *group, uint32_t group_id,
                           bool json, char *ret)
{
    char text[GLBP_EVENT_TEXT_SIZE];
    glbp_event_text(event, text, sizeof(text));
    struct glbp_text line;
    begin(&line, event->at.wall_ms, glbp_log_line_severity(event), glbp_event_mnemonic(event->kind),
          json, ret);
    put_group(&line, group, group_id, json);
    if (json)
        json_fields(&line, event);
    return finish(&line, text, json);
}

size_t glbp_log_line_note(uint64_t wall_ms, const struct glbp_note *note, const char *group,
                          uint32_t group_id, bool json, char *ret)
{
    struct glbp_text line;
    begin(&line, wall_ms, note->severity, note->mnemonic, json, ret);
    put_group(&line, group, group_id, json);
    if (json) {
        json_str(&line, "event", note->event);
        if (note->command != NULL)
            json_str(&line, "command", note->command);
        if (note->condition != NULL)
            json_str(&line, "condition", note->condition);
        if (note->reason != NULL)
            json_str(&line, "reason", note->reason);
        if (note->node != NULL && note->node[0] != '\0')
            json_str(&line, "node", note->node);
        if (note->value != 0)
            json_uint(&line, "value", note->value);
        if (note->before != 0)
            json_uint(&line, "before", note->before);
    }
    return finish(&line, note->text, json);
}

size_t glbp_log_line_check(uint64_t wall_ms, int severity, const char *group, uint32_t group_id,
                           const char *check, bool up, const char *text, char *ret)
{
    struct glbp_text line;
    begin(&line, wall_ms, severity, "TRACK", true, ret);
    put_group(&line, group, group_id, true);
    char escaped[GLBP_LOG_TEXT_SIZE];
    glbp_log_line_escape(check, escaped);
    json_str(&line, "check", escaped);
    json_key(&line, "up");
    glbp_text_str(&line, up ? "true" : "false");
    return finish(&line, text, true);
}
