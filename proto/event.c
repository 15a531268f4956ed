/* Looks up the properties of events, and expands the message templates of event.h. */
#include "proto/event.h"

#include <string.h>

#include "proto/err.h"
#include "proto/text.h"

#define ROW_MNEMONIC(name, mnemonic, severity, text) [name] = (mnemonic),
#define ROW_SEVERITY(name, mnemonic, severity, text) [name] = (severity),
#define ROW_TEXT(name, mnemonic, severity, text)     [name] = (text),
#define WHY_NAME(name, machine, text)                [name] = (machine),
#define WHY_TEXT(name, machine, text)                [name] = (text),

const char *glbp_event_mnemonic(enum glbp_event_kind kind)
{
    static const char *const mnemonics[] = {GLBP_EVENTS(ROW_MNEMONIC)};
    return (unsigned)kind < GLBP_EVENT_KINDS ? mnemonics[kind] : "?";
}

int glbp_event_severity(enum glbp_event_kind kind)
{
    static const int severities[] = {GLBP_EVENTS(ROW_SEVERITY)};
    return (unsigned)kind < GLBP_EVENT_KINDS ? severities[kind] : 6;
}

const char *glbp_reason_name(enum glbp_reason reason)
{
    static const char *const names[] = {GLBP_REASONS(WHY_NAME)};
    return (unsigned)reason < GLBP_REASON_COUNT ? names[reason] : "?";
}

/* ---- formatting ---- */

static void put_addr(struct glbp_text *text, const struct glbp_addr *addr)
{
    char buf[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, buf);
    bool colons = strchr(buf, ':') != NULL;
    glbp_text_str(text, colons ? "[" : "");
    glbp_text_str(text, buf);
    glbp_text_str(text, colons ? "]:" : ":");
    glbp_text_uint(text, addr->port);
}

static void put_stamp(struct glbp_text *text, const struct glbp_stamp *stamp)
{
    glbp_text_uint(text, stamp->term);
    glbp_text_char(text, '.');
    glbp_text_str(text, stamp->avg);
    glbp_text_char(text, '.');
    glbp_text_uint(text, stamp->version);
}

static void put_detail(struct glbp_text *text, const char *detail)
{
    if (detail == NULL)
        return;
    glbp_text_str(text, ": ");
    glbp_text_str(text, detail);
}

static const char *name_of(char code, const struct glbp_event *event)
{
    switch (code) {
    case 'n':
        return event->node[0] != '\0' ? event->node : "none";
    case 'o':
        return event->other[0] != '\0' ? event->other : "none";
    case 'f':
        return glbp_state_name(event->from);
    case 'g':
        return glbp_state_name(event->to);
    case 'x':
        return glbp_gateway_state_name(event->from);
    case 'y':
        return glbp_gateway_state_name(event->to);
    default:
        return NULL;
    }
}

static uint64_t number_of(char code, const struct glbp_event *event)
{
    switch (code) {
    case 'k':
        return event->slot;
    case 't':
        return event->term;
    case 'v':
        return event->value;
    case 'b':
        return event->before;
    case 's':
        return event->silent_ms;
    default:
        GLBP_ASSERT(code == 'l');
        return event->limit;
    }
}

static const char *why_text(const struct glbp_event *event)
{
    static const char *const texts[] = {GLBP_REASONS(WHY_TEXT)};
    return texts[event->reason];
}

/* Appends the template `at`, up to its end or a '|', with the event's fields filled in. `why`
 * replaces %w. */
static void put(struct glbp_text *text, const char *at, const struct glbp_event *event,
                const char *why)
{
    for (; *at != '\0' && *at != '|'; at++) {
        if (*at != '%') {
            glbp_text_char(text, *at);
            continue;
        }

        const char *name = name_of(*++at, event);
        if (name != NULL)
            glbp_text_str(text, name);
        else if (*at == 'a')
            put_addr(text, &event->addr);
        else if (*at == 'p')
            put_stamp(text, &event->stamp);
        else if (*at == 'd')
            glbp_text_duration(text, event->silent_ms);
        else if (*at == 'e')
            put_detail(text, event->detail);
        else if (*at == 'w')
            glbp_text_str(text, why);
        else
            glbp_text_uint(text, number_of(*at, event));
    }
}

size_t glbp_event_why(const struct glbp_event *event, char *buf, size_t cap)
{
    struct glbp_text text;
    glbp_text_init(&text, buf, cap);
    put(&text, why_text(event), event, "");
    return text.len;
}

static bool has_second_message(const struct glbp_event *event)
{
    return event->kind == GLBP_EV_AVG ? strcmp(event->node, event->other) == 0 : event->to == 0;
}

size_t glbp_event_text(const struct glbp_event *event, char *buf, size_t cap)
{
    static const char *const texts[] = {GLBP_EVENTS(ROW_TEXT)};
    const char *bar = strchr(texts[event->kind], '|');
    char why[GLBP_EVENT_TEXT_SIZE];
    struct glbp_text text;
    glbp_text_init(&text, why, sizeof(why));
    if (event->reason != GLBP_WHY_NONE) {
        glbp_text_str(&text, " (");
        put(&text, why_text(event), event, "");
        glbp_text_char(&text, ')');
    }
    glbp_text_init(&text, buf, cap);
    put(&text, bar != NULL && has_second_message(event) ? bar + 1 : texts[event->kind], event, why);
    return text.len;
}
