/* The log's queue and writer thread. The lock is never held during write(). */
#include "agent/base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/log_line.h"
#include "agent/base/writer.h"
#include "proto/err.h"

#define QUEUE_MAX  4096  /* lines */
#define LIMIT_MS   10000 /* interval of rate-limited lines */
#define PREFIX_MAX 8     /* room for journald's "<6>" */
#define TIME_LEN   (sizeof("2026-11-29T19:41:00.123Z ") - 1)

/* A line with its newline, as it goes to stderr. */
struct queued_line {
    size_t len;
    char bytes[] __attribute__((counted_by(len)));
};

/* Global, like stderr. The writer's lock guards the fields after `writer`. */
static struct {
    atomic_int level;
    atomic_bool json;
    bool journald;             /* set before the thread starts */
    struct glbp_writer writer; /* cannot be restarted once it has hung */
    size_t head, n;
    uint64_t dropped;  /* since the start */
    uint64_t reported; /* dropped lines that have been reported */
    struct queued_line *queue[QUEUE_MAX];
} sink = {.level = LOG_INFO, .writer.lock = PTHREAD_MUTEX_INITIALIZER};

/* JOURNAL_STREAM has the journal's device and inode, which a redirected stderr does not match. */
static bool stderr_is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat st;
    if (stream == NULL || fstat(STDERR_FILENO, &st) != 0)
        return false;
    char own[64];
    snprintf(own, sizeof(own), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    return strcmp(stream, own) == 0;
}

/* Returns false on an error such as a closed pipe or a full disk. */
static bool write_all(const char *bytes, size_t len)
{
    while (len > 0) {
        ssize_t n = write(STDERR_FILENO, bytes, len);
        if (n >= 0) {
            bytes += n;
            len -= (size_t)n;
        } else if (errno == EAGAIN) {
            /* Another process that shares the pipe made it non-blocking. */
            struct pollfd pipe = {.fd = STDERR_FILENO, .events = POLLOUT};
            if (poll(&pipe, 1, -1) < 0 && errno != EINTR)
                return false;
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

static struct queued_line *line_new(int severity, const char *text, size_t len)
{
    size_t cap = PREFIX_MAX + len + 1;
    struct queued_line *line = malloc(sizeof(*line) + cap);
    int prefix = 0;
    if (line == NULL)
        return NULL; /* counted as dropped */
    line->len = cap; /* bounds the writes below */
    if (sink.journald)
        prefix = snprintf(line->bytes, PREFIX_MAX, "<%d>", severity % 10);
    if (sink.journald && text[0] != '{') { /* the journal shows the time itself */
        text += TIME_LEN;
        len -= TIME_LEN;
    }
    memcpy(line->bytes + prefix, text, len);
    line->bytes[(size_t)prefix + len] = '\n';
    line->len = (size_t)prefix + len + 1;
    return line;
}

/* NULL when out of memory. */
static struct queued_line *dropped_line(uint64_t dropped)
{
    char text[80];
    snprintf(text, sizeof(text), "%" PRIu64 " lines were dropped: stderr was blocked", dropped);
    char buf[GLBP_LOG_LINE_SIZE];
    size_t len = glbp_log_line(glbp_clock_now().wall_ms, LOG_WARNING, "LOG", text, sink.json, buf);
    return line_new(LOG_WARNING, buf, len);
}

/*
 * Writes the next line or, if the queue is empty, the number of dropped lines. Releases the lock
 * meanwhile. A failed line counts as dropped, except for that report, which would repeat forever.
 */
static void write_next(void)
{
    struct queued_line *line = NULL;
    uint64_t dropped = 0;
    bool done = true;
    if (sink.n > 0) {
        line = sink.queue[sink.head];
        sink.head = (sink.head + 1) % QUEUE_MAX;
        sink.n--;
    } else {
        dropped = sink.dropped - sink.reported;
        sink.reported = sink.dropped;
    }
    pthread_mutex_unlock(&sink.writer.lock);
    if (dropped > 0)
        line = dropped_line(dropped);
    if (line != NULL)
        done = write_all(line->bytes, line->len);
    free(line);
    pthread_mutex_lock(&sink.writer.lock);
    if (!done && dropped == 0)
        sink.dropped++;
}

static void run(struct glbp_writer *writer)
{
    for (;;) {
        if (sink.n > 0 || sink.dropped > sink.reported)
            write_next();
        else if (writer->state != GLBP_WRITER_RUNNING)
            return;
        else
            pthread_cond_wait(&writer->wake, &writer->lock);
    }
}

/* Queues a line, or writes it directly if there is no writer thread. */
static void submit(int severity, const char *text, size_t len)
{
    struct queued_line *line = line_new(severity, text, len);
    pthread_mutex_lock(&sink.writer.lock);
    bool direct = sink.writer.state == GLBP_WRITER_NONE;
    if (!direct && sink.writer.state != GLBP_WRITER_ABANDONED && line != NULL &&
        sink.n < QUEUE_MAX) {
        sink.queue[(sink.head + sink.n++) % QUEUE_MAX] = line;
        line = NULL;
        pthread_cond_signal(&sink.writer.wake);
    } else if (!direct) {
        sink.dropped++;
    }
    pthread_mutex_unlock(&sink.writer.lock);
    if (direct && line != NULL)
        write_all(line->bytes, line->len);
    free(line);
}

int glbp_log_start(int level, bool json)
{
    int error = -1;
    glbp_log_set(level, json);
    pthread_mutex_lock(&sink.writer.lock);
    if (sink.writer.state != GLBP_WRITER_ABANDONED) {
        GLBP_ASSERT(sink.writer.state == GLBP_WRITER_NONE);
        sink.journald = stderr_is_journal();
        error = glbp_writer_start(&sink.writer, run);
    }
    pthread_mutex_unlock(&sink.writer.lock);
    return error == 0 ? 0 : -1;
}

uint64_t glbp_log_dropped(void)
{
    pthread_mutex_lock(&sink.writer.lock);
    uint64_t dropped = sink.dropped;
    pthread_mutex_unlock(&sink.writer.lock);
    return dropped;
}

void glbp_log_set(int level, bool json)
{
    sink.level = level;
    sink.json = json;
}

int glbp_log_level(void)
{
    return sink.level;
}

bool glbp_log_is_json(void)
{
    return sink.json;
}

void glbp_log_stop(void)
{
    pthread_mutex_lock(&sink.writer.lock);
    bool runs = sink.writer.state == GLBP_WRITER_RUNNING;
    pthread_mutex_unlock(&sink.writer.lock);
    if (runs)
        (void)glbp_writer_stop(&sink.writer);
}

void glbp_log_write(int severity, const char *line)
{
    submit(severity, line, strlen(line));
}

static void log_text(int severity, const char *mnemonic, const char *text)
{
    char buf[GLBP_LOG_LINE_SIZE];
    size_t len = glbp_log_line(glbp_clock_now().wall_ms, severity, mnemonic, text, sink.json, buf);
    submit(severity, buf, len);
}

void glbp_log(int severity, const char *mnemonic, const char *format, ...)
{
    if (severity > sink.level)
        return;
    va_list args;
    va_start(args, format);
    char text[GLBP_LOG_TEXT_SIZE];
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    log_text(severity, mnemonic, text);
}

bool glbp_log_admits(struct glbp_log_limit *limit, uint64_t mono_ms, int severity, unsigned burst)
{
    if (severity > sink.level)
        return false;
    if (mono_ms + (uint64_t)(burst - 1) * LIMIT_MS < limit->next_ms) {
        limit->held++;
        return false;
    }
    limit->next_ms = (limit->next_ms > mono_ms ? limit->next_ms : mono_ms) + LIMIT_MS;
    return true;
}

void glbp_log_limited(struct glbp_log_limit *limit, uint64_t mono_ms, int severity,
                      const char *mnemonic, const char *format, ...)
{
    if (!glbp_log_admits(limit, mono_ms, severity, 1))
        return;
    va_list args;
    va_start(args, format);
    char text[GLBP_LOG_TEXT_SIZE];
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    size_t len = strlen(text);
    if (limit->held > 0)
        snprintf(text + len, sizeof(text) - len, " (%" PRIu64 " more since the last such line)",
                 limit->held);
    limit->held = 0;
    log_text(severity, mnemonic, text);
}
