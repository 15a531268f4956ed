/* Compares each evaluation's warnings with the previous ones, and records the changes. */
#include "agent/daemon/warning_list.h"

#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "proto/text.h"

static const struct glbp_warning *find(const struct glbp_warning *list, size_t n, const char *text)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(list[i].text, text) == 0)
            return &list[i];
    return NULL;
}

void glbp_warnings_add(struct glbp_warnings *warnings, const struct glbp_warning *warning)
{
    if (warnings->next_n < GLBP_WARNINGS &&
        find(warnings->next, warnings->next_n, warning->text) == NULL)
        warnings->next[warnings->next_n++] = *warning;
}

static uint64_t subject_of(const struct glbp_warning *warning)
{
    return glbp_record_subject(NULL, "warning", warning->text);
}

static struct glbp_note note_of(const struct glbp_warning *warning, const char *event,
                                const char *text)
{
    return (struct glbp_note){.severity = LOG_WARNING,
                              .mnemonic = warning->mnemonic,
                              .event = event,
                              .reason = warning->reason,
                              .node = warning->node,
                              .text = text};
}

void glbp_warning_end(struct glbp_agent *agent, const struct glbp_warning *warning,
                      uint64_t subject, const char *outcome)
{
    char buf[GLBP_LOG_TEXT_SIZE];
    struct glbp_text text;
    glbp_text_init(&text, buf, sizeof(buf));
    glbp_text_str(&text, outcome);
    glbp_text_str(&text, " after ");
    glbp_text_duration(&text, glbp_clock_mono_ms() - warning->since_ms);
    glbp_text_str(&text, ": ");
    glbp_text_str(&text, warning->text);
    const struct glbp_note note = note_of(warning, "warning_cleared", buf);
    glbp_record_log(agent, subject, &note);
    glbp_record_publish(agent, warning->group, &note);
}

/* A warning may also vanish because its module has logged another error, or the list is full. */
static const char *outcome_of(const struct glbp_warnings *warnings, const struct glbp_warning *gone)
{
    for (size_t i = 0; gone->logged && i < warnings->next_n; i++) {
        const struct glbp_warning *other = &warnings->next[i];
        if (other->logged && strcmp(other->mnemonic, gone->mnemonic) == 0 &&
            find(warnings->active, warnings->n, other->text) == NULL)
            return "superseded";
    }
    return warnings->next_n == GLBP_WARNINGS ? "no longer checked" : "cleared";
}

void glbp_warnings_commit(struct glbp_agent *agent)
{
    struct glbp_warnings *warnings = &agent->warnings;
    for (size_t i = 0; i < warnings->n; i++) {
        const struct glbp_warning *old = &warnings->active[i];
        if (old->mnemonic != NULL && find(warnings->next, warnings->next_n, old->text) == NULL)
            glbp_warning_end(agent, old, subject_of(old), outcome_of(warnings, old));
    }
    for (size_t i = 0; i < warnings->next_n; i++) {
        struct glbp_warning *warning = &warnings->next[i];
        const struct glbp_warning *old = find(warnings->active, warnings->n, warning->text);
        warning->since_ms = old != NULL ? old->since_ms : glbp_clock_mono_ms();
        if (old != NULL || warning->mnemonic == NULL)
            continue;
        const struct glbp_note note = note_of(warning, "warning", warning->text);
        if (!warning->logged)
            glbp_record_log(agent, subject_of(warning), &note);
        glbp_record_publish(agent, warning->group, &note);
    }
    for (size_t i = 0; i < warnings->next_n; i++) {
        warnings->active[i] = warnings->next[i];
        warnings->shown[i] = warnings->active[i].text;
    }
    warnings->n = warnings->next_n;
    warnings->next_n = 0;
}
