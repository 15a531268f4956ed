/* Tests log formats and levels, and that logging never blocks the caller. */
#include <check.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/log.h"
#include "agent/base/log_line.h"
#include "agent/base/log_throttle.h"
#include "proto/err.h"
#include "tests/support/libcheck/stopwatch.h"
#include "tests/unit/base/suites.h"

#define WALL_MS UINT64_C(1796000460123) /* 2026-11-30T01:01:00.123Z */

/* ---- formatting ---- */

START_TEST(text_line_is_formatted_and_escaped)
{
    char line[GLBP_LOG_LINE_SIZE];
    size_t len =
        glbp_log_line(WALL_MS, LOG_WARNING, "CONFIG", "a\nb \x1b[31m \\ \x80", false, line);
    ck_assert_str_eq(line, "2026-11-30T01:01:00.123Z %GLBP-4-CONFIG: a\\nb \\x1b[31m \\\\ \\x80");
    ck_assert_uint_eq(len, strlen(line));
    glbp_log_line(0, LOG_ERR, "X", "", false, line);
    ck_assert_str_eq(line, "1970-01-01T00:00:00.000Z %GLBP-3-X: ");
    glbp_log_line(UINT64_MAX, LOG_ERR, "X", "", false, line); /* an absurd time must not crash */
}
END_TEST

static const struct {
    const char *text, *logged;
} encodings[] = {
    {"größer 数据库 🔥", "größer 数据库 🔥"},
    {"caf\xe9 é", "caf\\xe9 é"},                           /* Latin-1 */
    {"数\xe6\x8d", "数\\xe6\\x8d"},                        /* truncated */
    {"\xc2\x9b\x7f", "\\xc2\\x9b\\x7f"},                   /* control characters */
    {"\xe2\x80\xa8", "\\xe2\\x80\\xa8"},                   /* line separator */
    {"\xc0\xaf", "\\xc0\\xaf"},                            /* overlong */
    {"\xed\xa0\x80", "\\xed\\xa0\\x80"},                   /* surrogate */
    {"\xf4\x90\x80\x80\xff", "\\xf4\\x90\\x80\\x80\\xff"}, /* out of range */
};

START_TEST(only_printable_utf8_is_kept)
{
    char logged[GLBP_LOG_TEXT_SIZE];
    glbp_log_line_escape(encodings[_i].text, logged);
    ck_assert_str_eq(logged, encodings[_i].logged);
}
END_TEST

/* Any oversized text gives one line of valid JSON, truncated with an ellipsis. */
START_TEST(long_text_is_truncated)
{
    char text[5000];
    char line[GLBP_LOG_LINE_SIZE];
    for (int c = 1; c < 256; c++) {
        memset(text, c, sizeof(text) - 1);
        text[sizeof(text) - 1] = '\0';
        ck_assert_uint_lt(glbp_log_line(WALL_MS, LOG_INFO, "STATECHANGE", text, true, line),
                          sizeof(line) - 1);
        json_t *json = json_loads(line, JSON_REJECT_DUPLICATES, NULL);
        ck_assert_ptr_nonnull(json);
        const char *message = json_string_value(json_object_get(json, "text"));
        ck_assert_str_eq(message + strlen(message) - 3, "...");
        ck_assert_ptr_null(strpbrk(line, "\n\x1b"));
        json_decref(json);
    }
}
END_TEST

static struct glbp_event event(enum glbp_event_kind kind)
{
    struct glbp_event made = {.kind = kind, .at = {.mono_ms = 1, .wall_ms = WALL_MS}};
    return made;
}

START_TEST(event_as_text)
{
    struct glbp_event lost = event(GLBP_EV_STATE);
    lost.from = GLBP_STANDBY;
    lost.to = GLBP_ACTIVE;
    lost.reason = GLBP_WHY_AVG_LOST;
    lost.silent_ms = 1003;
    lost.limit = 1000;
    lost.term = 1796000000000;
    memcpy(lost.node, "bff-1", 6);
    char line[GLBP_LOG_LINE_SIZE];
    glbp_log_line_event(&lost, "web", 10, false, line);
    ck_assert_str_eq(line,
                     "2026-11-30T01:01:00.123Z %GLBP-6-STATECHANGE: web Grp 10 state Standby -> "
                     "Active (AVG bff-1 is lost: silent for 1003 ms, hold 1000 ms) "
                     "term 1796000000000");
}
END_TEST

static const char *string_at(const json_t *json, const char *key)
{
    const char *value = json_string_value(json_object_get(json, key));
    return value == NULL ? "(absent)" : value;
}

START_TEST(event_as_json)
{
    struct glbp_event full = event(GLBP_EV_GATEWAY);
    full.reason = GLBP_WHY_AVG_LOST;
    full.slot = 3;
    full.from = GLBP_GATEWAY_SUSPECT;
    full.to = GLBP_GATEWAY_DOWN;
    full.term = 7;
    full.value = GLBP_UINT53_MAX;
    full.stamp = (struct glbp_stamp){.term = 7, .version = 9, .avg = "bff.1"};
    memcpy(full.node, "bff-1", 6);
    memcpy(full.other, "bff-2", 6);
    ck_assert(glbp_addr_parse("10.0.0.11", 9, &full.addr));
    full.addr.port = 3222;
    char line[GLBP_LOG_LINE_SIZE];
    glbp_log_line_event(&full, "web", 10, true, line);
    json_t *json = json_loads(line, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_msg(json != NULL, "%s", line);
    ck_assert_str_eq(string_at(json, "time"), "2026-11-30T01:01:00.123Z");
    ck_assert_str_eq(string_at(json, "mnemonic"), "GATEWAY");
    ck_assert_int_eq(json_integer_value(json_object_get(json, "severity")), 4);
    ck_assert_str_eq(string_at(json, "event"), "gateway");
    ck_assert_str_eq(string_at(json, "group"), "web");
    ck_assert_int_eq(json_integer_value(json_object_get(json, "id")), 10);
    ck_assert_str_eq(string_at(json, "reason"), "avg_lost");
    ck_assert_str_eq(string_at(json, "from"), "suspect");
    ck_assert_str_eq(string_at(json, "to"), "down");
    ck_assert_str_eq(string_at(json, "node"), "bff-1");
    ck_assert_str_eq(string_at(json, "other"), "bff-2");
    ck_assert_str_eq(string_at(json, "address"), "10.0.0.11");
    ck_assert_int_eq(json_integer_value(json_object_get(json, "port")), 3222);
    ck_assert_str_eq(string_at(json, "stamp"), "7.bff.1.9");
    ck_assert_int_eq(json_integer_value(json_object_get(json, "slot")), 3);
    ck_assert_uint_eq((uint64_t)json_integer_value(json_object_get(json, "value")),
                      GLBP_UINT53_MAX);
    ck_assert_ptr_null(json_object_get(json, "silent_ms"));
    json_decref(json);
    full.from = GLBP_GATEWAY_DRAINING; /* a planned restart is not a warning */
    ck_assert_int_eq(glbp_log_line_severity(&full), LOG_INFO);

    full.from = GLBP_GATEWAY_ACTIVE;
    full.to = GLBP_GATEWAY_SUSPECT;
    ck_assert_int_eq(glbp_log_line_severity(&full), LOG_INFO);
    full.reason = GLBP_WHY_PANIC; /* it has failed, although it stays in rotation */
    ck_assert_int_eq(glbp_log_line_severity(&full), LOG_WARNING);
}
END_TEST

/* Every kind and reason gives valid JSON, even with states out of range. */
START_TEST(every_event_gives_valid_json)
{
    for (int kind = 0; kind < GLBP_EVENT_KINDS; kind++) {
        for (int reason = 0; reason < GLBP_REASON_COUNT; reason++) {
            struct glbp_event any = event((enum glbp_event_kind)kind);
            any.reason = (enum glbp_reason)reason;
            any.from = (uint8_t)reason;
            any.to = 255;
            char line[GLBP_LOG_LINE_SIZE];
            glbp_log_line_event(&any, "web", 1023, true, line);
            json_t *json = json_loads(line, JSON_REJECT_DUPLICATES, NULL);
            ck_assert_msg(json != NULL, "%s", line);
            ck_assert_str_ne(string_at(json, "event"), "(absent)");
            json_decref(json);
        }
    }
}
END_TEST

/* ---- the writer ---- */

static int ends[2]; /* the pipe that replaces stderr */

static void catch_stderr(void)
{
    ck_assert_int_eq(pipe(ends), 0);
    ck_assert_int_eq(dup2(ends[1], STDERR_FILENO), STDERR_FILENO);
    close(ends[1]);
}

/* Reads until EOF, and returns a string for the caller to free. */
static void *read_pipe(void *arg)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    (void)arg;
    char block[65536];
    ssize_t n;
    while ((n = read(ends[0], block, sizeof(block))) > 0)
        fwrite(block, 1, (size_t)n, out);
    close(ends[0]);
    fclose(out);
    return text;
}

static size_t count(const char *text, const char *word)
{
    size_t n = 0;
    for (text = strstr(text, word); text != NULL; text = strstr(text + 1, word))
        n++;
    return n;
}

START_TEST(level_filters_lines)
{
    struct glbp_throttle throttle = {};
    catch_stderr();
    glbp_log(LOG_INFO, "CONFIG", "before %d", 1); /* no thread yet, so written directly */
    ck_assert_int_eq(glbp_log_start(LOG_NOTICE, false), 0);
    glbp_log(LOG_NOTICE, "CONFIG", "notice");
    glbp_log(LOG_INFO, "CONFIG", "quiet");
    glbp_throttle_write(&throttle, 1, 1, 6, "STATECHANGE");
    glbp_log_set(LOG_INFO, true);
    glbp_throttle_write(&throttle, 1, 1, 6, "STATECHANGE");
    glbp_log_stop();
    glbp_log(LOG_INFO, "CONFIG", "after");
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0); /* the log can be restarted */
    glbp_log(LOG_INFO, "CONFIG", "again");
    glbp_log_stop();
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_uint_eq(count(text, "\n"), 5);
    ck_assert_ptr_nonnull(strstr(text, "%GLBP-6-CONFIG: before 1\n"));
    ck_assert_ptr_nonnull(strstr(text, "%GLBP-5-CONFIG: notice\n"));
    ck_assert_ptr_null(strstr(text, "quiet"));
    ck_assert_uint_eq(count(text, "STATECHANGE"), 1);
    ck_assert_ptr_nonnull(strstr(text, "\"text\":\"after\"}\n"));
    ck_assert_ptr_nonnull(strstr(text, "%GLBP-6-CONFIG: again\n"));
    free(text);
}
END_TEST

/* Two subjects share one limit, which the first one exhausts. */
START_TEST(throttle_ends_on_newest_line_of_each_subject)
{
    struct glbp_throttle throttle = {};
    catch_stderr();
    for (int i = 0; i < 100; i++)
        glbp_throttle_write(&throttle, 0, 1000, 4, "a down");
    glbp_throttle_write(&throttle, 0, 1000, 6, "a up");
    glbp_throttle_write(&throttle, GLBP_THROTTLE_LIMITS, 1000, 4, "b down");
    glbp_throttle_flush(&throttle, 1500, 1);
    glbp_throttle_fini(&throttle, 3000);
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_uint_eq(count(text, "a down"), GLBP_THROTTLE_BURST);
    ck_assert_ptr_nonnull(strstr(text, "68 lines like the next one"));
    ck_assert_ptr_nonnull(strstr(text, "from 500 ms ago\na up\n"));
    ck_assert_ptr_nonnull(strstr(text, "by 2000 ms\nb down\n"));
    free(text);
}
END_TEST

START_TEST(throttle_discards_pending_line_when_newer_one_is_written)
{
    struct glbp_throttle throttle = {};
    catch_stderr();
    while (glbp_throttle_write(&throttle, 0, 1000, 4, "a down"))
        continue;
    ck_assert(glbp_throttle_write(&throttle, 0, 20000, 6, "a up"));
    glbp_throttle_fini(&throttle, 20000);
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_str_eq(strstr(text, "a up"), "a up\n");
    free(text);
}
END_TEST

START_TEST(throttle_bounds_its_memory_and_reports_the_loss)
{
    struct glbp_throttle throttle = {};
    catch_stderr();
    for (uint64_t i = 0; i < GLBP_THROTTLE_BURST + GLBP_THROTTLE_SUBJECTS + 7; i++)
        glbp_throttle_write(&throttle, i * GLBP_THROTTLE_LIMITS, 1000, 6, "#");
    glbp_throttle_fini(&throttle, 1000);
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_uint_eq(count(text, "#"), GLBP_THROTTLE_BURST + GLBP_THROTTLE_SUBJECTS);
    ck_assert_ptr_nonnull(strstr(text, ": 7 lines were dropped"));
    free(text);
}
END_TEST

START_TEST(priority_prefix_is_only_for_journal)
{
    catch_stderr();
    struct stat st;
    ck_assert_int_eq(fstat(STDERR_FILENO, &st), 0);
    char stream[64];
    snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    setenv("JOURNAL_STREAM", stream, 1);
    ck_assert_int_eq(glbp_log_start(LOG_DEBUG, false), 0);
    glbp_log(LOG_WARNING, "CONFIG", "x");
    glbp_log_stop();
    snprintf(stream, sizeof(stream), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino + 1);
    setenv("JOURNAL_STREAM", stream, 1); /* inherited, but stderr goes elsewhere */
    ck_assert_int_eq(glbp_log_start(LOG_DEBUG, false), 0);
    glbp_log(LOG_WARNING, "CONFIG", "y");
    glbp_log_stop();
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_int_eq(strncmp(text, "<4>%GLBP-4-CONFIG: x\n2", 22), 0);
    ck_assert_uint_eq(count(text, "<4>"), 1);
    free(text);
}
END_TEST

static void log_lines(int from, int n)
{
    for (int i = from; i < from + n; i++)
        glbp_log(LOG_INFO, "POOL", "line %d of a text that fills a pipe soon %060d", i, i);
}

/* Repeats within 10 s are suppressed, and the next line reports their number. */
START_TEST(repeated_lines_are_rate_limited)
{
    struct glbp_log_limit limit = {};
    catch_stderr();
    for (uint64_t ms = 5; ms < 10000; ms += 1000)
        glbp_log_limited(&limit, ms, LOG_WARNING, "CONFIG", "line %d", 1);
    glbp_log_limited(&limit, 10005, LOG_DEBUG, "CONFIG", "line %d",
                     2); /* not printed, not counted */
    glbp_log_limited(&limit, 10005, LOG_WARNING, "CONFIG", "line %d", 3);
    glbp_log_limited(&limit, 30000, LOG_WARNING, "CONFIG", "line %d", 4);
    close(STDERR_FILENO);
    pthread_t reader;
    ck_assert_int_eq(pthread_create(&reader, NULL, read_pipe, NULL), 0);
    char *text;
    pthread_join(reader, (void **)&text);
    ck_assert_uint_eq(count(text, "\n"), 3);
    ck_assert_ptr_nonnull(strstr(text, "%GLBP-4-CONFIG: line 1\n"));
    ck_assert_ptr_nonnull(strstr(text, "line 3 (9 more since the last such line)\n"));
    ck_assert_ptr_nonnull(strstr(text, "line 4\n"));
    free(text);
}
END_TEST

/* With stderr blocked, the caller continues, and every line is either written or counted. */
START_TEST(blocked_stderr_drops_and_counts_lines)
{
    catch_stderr();
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0);
    log_lines(0, 20000); /* nobody reads yet, so a call that blocked would never return */
    pthread_t reader;
    ck_assert_int_eq(pthread_create(&reader, NULL, read_pipe, NULL), 0);
    stopwatch_sleep_ms(500); /* stopping waits for a second only, and the machine may be busy */
    stopwatch_start();
    glbp_log_stop();
    ck_assert_uint_lt(stopwatch_stop_ms(), 3000);
    close(STDERR_FILENO);
    char *text;
    pthread_join(reader, (void **)&text);
    ck_assert_ptr_nonnull(strstr(text, " lines were dropped"));
    unsigned long dropped = strtoul(strstr(strstr(text, "GLBP-4-LOG: "), ": ") + 2, NULL, 10);
    ck_assert_uint_eq(count(text, "-POOL: line ") + dropped, 20000);
    ck_assert_uint_eq(glbp_log_dropped(), dropped);
    free(text);
}
END_TEST

/* With stderr blocked forever, stopping times out and later calls do not block. */
START_TEST(stop_times_out_on_blocked_stderr)
{
    catch_stderr();
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0);
    log_lines(0, 5000);
    stopwatch_start();
    glbp_log_stop();
    ck_assert_uint_lt(stopwatch_stop_ms(), 3000);
    log_lines(5000, 5000);
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), -1);
}
END_TEST

START_TEST(closed_pipe_does_not_kill_process)
{
    catch_stderr();
    close(ends[0]);
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0);
    log_lines(0, 100);
    while (glbp_log_dropped() < 100) /* until every write has failed */
        stopwatch_sleep_ms(1);
    glbp_log_stop();
}
END_TEST

START_TEST(non_blocking_pipe_loses_no_lines)
{
    catch_stderr();
    ck_assert_int_eq(fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK), 0);
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0);
    log_lines(0, 3000); /* more than a pipe holds, less than the queue */
    struct pollfd room = {.fd = STDERR_FILENO, .events = POLLOUT};
    while (poll(&room, 1, 0) != 0) /* until the pipe is full */
        stopwatch_sleep_ms(1);
    pthread_t reader;
    ck_assert_int_eq(pthread_create(&reader, NULL, read_pipe, NULL), 0);
    glbp_log_stop();
    close(STDERR_FILENO);
    char *text;
    pthread_join(reader, (void **)&text);
    ck_assert_uint_eq(count(text, "-POOL: line "), 3000);
    free(text);
}
END_TEST

static void *log_many(void *arg)
{
    log_lines(*(int *)arg, 500);
    return NULL;
}

START_TEST(concurrent_lines_stay_intact)
{
    int from[4] = {10000, 20000, 30000, 40000};
    static bool seen[50000];
    catch_stderr();
    ck_assert_int_eq(fcntl(ends[0], F_SETPIPE_SZ, 1 << 20) > 0, 1);
    ck_assert_int_eq(glbp_log_start(LOG_INFO, false), 0);
    pthread_t threads[4];
    for (size_t i = 0; i < 4; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, log_many, &from[i]), 0);
    glbp_log_set(LOG_DEBUG, false);
    for (size_t i = 0; i < 4; i++)
        pthread_join(threads[i], NULL);
    glbp_log_stop();
    close(STDERR_FILENO);
    char *text = read_pipe(NULL);
    ck_assert_uint_eq(count(text, "\n"), 2000);
    for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        long number = strtol(strstr(line, "-POOL: line ") + strlen("-POOL: line "), NULL, 10);
        ck_assert_int_ge(number, 10000);
        ck_assert_int_lt(number, 50000);
        ck_assert(!seen[number]);
        seen[number] = true;
    }
    free(text);
}
END_TEST

Suite *log_suite(void)
{
    Suite *suite = suite_create("log");
    TCase *tcase = tcase_create("log");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, text_line_is_formatted_and_escaped);
    tcase_add_loop_test(tcase, only_printable_utf8_is_kept, 0,
                        sizeof(encodings) / sizeof(encodings[0]));
    tcase_add_test(tcase, long_text_is_truncated);
    tcase_add_test(tcase, event_as_text);
    tcase_add_test(tcase, event_as_json);
    tcase_add_test(tcase, every_event_gives_valid_json);
    tcase_add_test(tcase, repeated_lines_are_rate_limited);
    tcase_add_test(tcase, level_filters_lines);
    tcase_add_test(tcase, throttle_ends_on_newest_line_of_each_subject);
    tcase_add_test(tcase, throttle_discards_pending_line_when_newer_one_is_written);
    tcase_add_test(tcase, throttle_bounds_its_memory_and_reports_the_loss);
    tcase_add_test(tcase, priority_prefix_is_only_for_journal);
    tcase_add_test(tcase, blocked_stderr_drops_and_counts_lines);
    tcase_add_test(tcase, stop_times_out_on_blocked_stderr);
    tcase_add_test(tcase, closed_pipe_does_not_kill_process);
    tcase_add_test(tcase, non_blocking_pipe_loses_no_lines);
    tcase_add_test(tcase, concurrent_lines_stay_intact);
    suite_add_tcase(suite, tcase);
    return suite;
}
