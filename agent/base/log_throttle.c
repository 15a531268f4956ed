/* Tracks the rate-limited subjects, and writes their suppressed lines later. */
#include "agent/base/log_throttle.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/* Exists while a line is pending, or while the subject's next line must bypass the log level. */
struct glbp_throttle_subject {
    struct glbp_throttle_subject *next;
    uint64_t hash;
    int severity;      /* of its newest line */
    char *pending;     /* that line, if it is not written yet */
    uint64_t at_ms;    /* when it was submitted */
    uint64_t replaced; /* pending lines before it */
};

/* True for a line that the log level shows, while it may hide the recovery. */
static bool needs_follow_up(int severity)
{
    return severity <= glbp_log_level() && glbp_log_level() < LOG_INFO;
}

static void remove_at(struct glbp_throttle *throttle, struct glbp_throttle_subject **link)
{
    struct glbp_throttle_subject *subject = *link;
    *link = subject->next;
    throttle->subjects_n--;
    throttle->dropped += subject->replaced + (subject->pending != NULL);
    free(subject->pending);
    free(subject);
}

/* The link that points to the subject, or the end of the list. */
static struct glbp_throttle_subject **find(struct glbp_throttle *throttle, uint64_t hash)
{
    struct glbp_throttle_subject **link = &throttle->subjects;
    while (*link != NULL && (*link)->hash != hash)
        link = &(*link)->next;
    return link;
}

static void write_line(struct glbp_throttle_subject *subject, uint64_t mono_ms, const char *line)
{
    uint64_t late_ms = mono_ms - subject->at_ms;
    if (subject->replaced > 0)
        glbp_log(LOG_WARNING, "LOG",
                 "%" PRIu64 " lines like the next one were suppressed by the rate limit; the next "
                 "one is the newest, from %" PRIu64 " ms ago",
                 subject->replaced, late_ms);
    else if (late_ms > 0)
        glbp_log(LOG_WARNING, "LOG", "the rate limit delayed the next line by %" PRIu64 " ms",
                 late_ms);
    glbp_log_write(subject->severity, line);
    subject->replaced = 0;
    free(subject->pending);
    subject->pending = NULL;
}

bool glbp_throttle_write(struct glbp_throttle *throttle, uint64_t subject, uint64_t mono_ms,
                         int severity, const char *line)
{
    struct glbp_throttle_subject **link = find(throttle, subject);
    if (*link == NULL && severity > glbp_log_level())
        return false;

    struct glbp_log_limit *limit = &throttle->limits[subject % GLBP_THROTTLE_LIMITS];
    bool admitted = glbp_log_admits(limit, mono_ms, glbp_log_level(), GLBP_THROTTLE_BURST);
    if (*link == NULL && (!admitted || needs_follow_up(severity))) {
        *link = calloc(1, sizeof(**link));
        throttle->subjects_n += *link != NULL;
    }

    struct glbp_throttle_subject *entry = *link;
    if (entry == NULL) {
        if (admitted)
            glbp_log_write(severity, line);
        throttle->dropped += !admitted;
        return admitted;
    }

    entry->hash = subject;
    entry->severity = severity;
    entry->at_ms = mono_ms;
    entry->replaced += entry->pending != NULL;
    if (admitted) {
        write_line(entry, mono_ms, line);
    } else {
        free(entry->pending);
        entry->pending = strdup(line);
        throttle->dropped += entry->pending == NULL;
    }

    if (entry->pending == NULL && !needs_follow_up(severity))
        remove_at(throttle, link);
    else if (throttle->subjects_n > GLBP_THROTTLE_SUBJECTS)
        remove_at(throttle, &throttle->subjects);
    return admitted;
}

void glbp_throttle_flush(struct glbp_throttle *throttle, uint64_t mono_ms, size_t max)
{
    struct glbp_throttle_subject **link = &throttle->subjects;
    while (*link != NULL && max > 0) {
        struct glbp_throttle_subject *subject = *link;
        if (subject->pending != NULL) {
            write_line(subject, mono_ms, subject->pending);
            max--;
        }
        if (needs_follow_up(subject->severity))
            link = &subject->next;
        else
            remove_at(throttle, link);
    }
    if (throttle->dropped > 0)
        glbp_log(LOG_WARNING, "LOG",
                 "%" PRIu64 " lines were dropped by the rate limit: glbpctl status has the current "
                 "state",
                 throttle->dropped);
    throttle->dropped = 0;
}

void glbp_throttle_fini(struct glbp_throttle *throttle, uint64_t mono_ms)
{
    glbp_throttle_flush(throttle, mono_ms, SIZE_MAX);
    while (throttle->subjects != NULL)
        remove_at(throttle, &throttle->subjects);
}
