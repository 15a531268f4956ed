/* Event streams over real sockets: limits, slow readers, idle cost and shutdown. */
#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/support/libcheck/stopwatch.h"
#include "tests/unit/http/reader.h"

static struct http_rig rig;
static struct reader readers[3];

static void start(void)
{
    rig_init(&rig);
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
}

static uint64_t streams_now(void)
{
    return rig_counter(&rig, GLBP_HTTP_STREAMS);
}

/* Waits up to `ms` until exactly n streams are open. */
static bool streams_become(uint64_t n, uint64_t ms)
{
    for (uint64_t slept_ms = 0; streams_now() != n && slept_ms < ms; slept_ms += 5)
        rig_sleep_ms(5);
    return streams_now() == n;
}

/* ---- limits ---- */

START_TEST(stream_quota_is_enforced_and_released)
{
    rig_init(&rig);
    rig.config.http.limits.streams = 2;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    for (int i = 0; i < 2; i++) {
        reader_open(&readers[i], rig.port, "/events/web", "");
        ck_assert(reader_until(&readers[i], "\"version\":17"));
    }
    struct reply reply;
    rig_get(rig.port, "/events/web", "", &reply);
    ck_assert_int_eq(reply.status, 503);
    ck_assert_str_eq(rig_field(&reply, "Retry-After"), "5");
    ck_assert_str_eq(rig_field(&reply, "Access-Control-Allow-Origin"), "*");
    ck_assert_str_eq(reply.body,
                     "{\"error\":\"too many event streams: http.limits.streams is reached\"}\n");
    close(readers[0].fd); /* detected although no event is sent */
    ck_assert(streams_become(1, 3000));
    reader_open(&readers[0], rig.port, "/events/web", "");
    ck_assert_int_eq(readers[0].reply.status, 200);
    close(readers[0].fd);
    close(readers[1].fd);
    ck_assert(streams_become(0, 3000));
    rig_stop(&rig);
}
END_TEST

/* Of two clients, the one that does not read is closed after send_ms. The other gets every
 * event. */
START_TEST(stalled_reader_times_out_on_busy_stream)
{
    static char line[4096];
    int small = 4096;
    rig_init(&rig);
    rig.config.http.limits.send_ms = 600;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    memset(line, 'x', sizeof(line) - 1);
    reader_open(&readers[0], rig.admin_port, "/events/web", "");
    reader_open(&readers[1], rig.admin_port, "/events/web", "");
    setsockopt(readers[0].fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
    ck_assert(reader_until(&readers[1], "\"version\":17"));
    for (int i = 0; i < 100; i++) {
        snprintf(line, 16, "%d:", i);
        line[strlen(line)] = 'x';
        glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, line);
        char want[24];
        snprintf(want, sizeof(want), "data: %d:x", i);
        reader_forget(&readers[1]);
        ck_assert_msg(reader_until(&readers[1], want), "%s", want);
    }
    ck_assert(streams_become(1, 3 * 600 + 1000));
    rig_put(&rig, 0, rig_table(18));
    ck_assert(reader_until(&readers[1], "\"version\":18"));
    close(readers[0].fd);
    close(readers[1].fd);
    rig_stop(&rig);
}
END_TEST

/* The events fit into the kernel's buffers, so no write ever blocks. */
START_TEST(stalled_reader_times_out_on_idle_stream)
{
    static char line[4096];
    int small = 4096;
    rig_init(&rig);
    rig.config.http.limits.send_ms = 600;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    memset(line, 'x', sizeof(line) - 1);
    reader_open(&readers[0], rig.admin_port, "/events/web", "");
    ck_assert(reader_until(&readers[0], "\"version\":17"));
    setsockopt(readers[0].fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
    for (int i = 0; i < 8; i++)
        glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, line);
    ck_assert(streams_become(0, 3 * 600 + 1000));
    close(readers[0].fd);
    rig_stop(&rig);
}
END_TEST

/* ---- idle streams and shutdown ---- */

/* The voluntary context switches of all threads, except those whose IDs are in `but`. */
static unsigned long sleeps(const long *but, size_t n)
{
    unsigned long sum = 0;
    DIR *dir = opendir("/proc/self/task");
    ck_assert_ptr_nonnull(dir);
    for (struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        char text[4096] = "";
        bool left_out = entry->d_name[0] == '.';
        for (size_t i = 0; i < n; i++)
            left_out = left_out || strtol(entry->d_name, NULL, 10) == but[i];
        char path[300];
        snprintf(path, sizeof(path), "/proc/self/task/%s/status", entry->d_name);
        FILE *file = left_out ? NULL : fopen(path, "r");
        if (file == NULL)
            continue;
        ck_assert_uint_gt(fread(text, 1, sizeof(text) - 1, file), 0);
        fclose(file);
        const char *field = strstr(text, "\nvoluntary_ctxt_switches:");
        ck_assert_ptr_nonnull(field);
        sum += strtoul(field + 25, NULL, 10);
    }
    closedir(dir);
    return sum;
}

/* The ids of all threads. Returns how many. */
static size_t threads_now(long *ret, size_t cap)
{
    size_t n = 0;
    DIR *dir = opendir("/proc/self/task");
    ck_assert_ptr_nonnull(dir);
    for (struct dirent *entry; (entry = readdir(dir)) != NULL && n < cap;)
        if (entry->d_name[0] != '.')
            ret[n++] = strtol(entry->d_name, NULL, 10);
    closedir(dir);
    return n;
}

static atomic_ulong continues;

static void count_continue(int number)
{
    (void)number;
    continues++;
}

/* An open stream and a long poll wake no thread until the keep-alive comment is due. */
START_TEST(idle_stream_only_sends_a_comment_every_15_s)
{
    static const char wait[] = "GET /pool/web?wait=60s&stamp=1796000000000.bff-1.17 HTTP/1.1\r\n"
                               "Host: h\r\n\r\n";
    start();
    rig_stop(&rig); /* sanitizers start a thread at the first pthread_create() */
    long others[64];
    size_t others_n = threads_now(others, sizeof(others) / sizeof(others[0]));
    start();
    int poll_fd = rig_connect(rig.port);
    rig_send(poll_fd, wait, sizeof(wait) - 1);
    uint64_t begun_ms = rig_now_ms();
    reader_open(&readers[0], rig.port, "/events/web", "");
    ck_assert(reader_until(&readers[0], "\"version\":17"));
    ck_assert(signal(SIGCONT, count_continue) != SIG_ERR);
    stopwatch_sleep_ms(1000);
    unsigned long before = sleeps(others, others_n);
    while (rig_now_ms() - begun_ms < 13500)
        rig_sleep_ms(100);
    unsigned long wakes = sleeps(others, others_n) - before;
    /* If something stops the process, each thread sleeps for that, and once more afterwards. */
    ck_assert_uint_le(wakes, 3 + 2 * continues * (rig_threads() - others_n));
    struct pollfd events = {.fd = readers[0].fd, .events = POLLIN};
    ck_assert_int_eq(TEMP_FAILURE_RETRY(poll(&events, 1, 16000)), 1);
    ck_assert_uint_ge(rig_now_ms() - begun_ms, 14500);
    ck_assert(reader_until(&readers[0], "\n\n:\n\n"));
    close(readers[0].fd);
    close(poll_fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(shutdown_ends_streams_cleanly)
{
    start();
    for (int i = 0; i < 3; i++) {
        reader_open(&readers[i], i < 2 ? rig.port : rig.admin_port, "/events/web", "");
        ck_assert(reader_until(&readers[i], "\"version\":17"));
    }
    glbp_http_end_streams(rig.http);
    for (int i = 0; i < 3; i++) {
        ck_assert(reader_to_end(&readers[i]));
        close(readers[i].fd);
    }
    struct reply reply;
    rig_get(rig.port, "/events/web", "", &reply);
    ck_assert_int_eq(reply.status, 503);
    ck_assert_str_eq(reply.body, "{\"error\":\"the agent is shutting down\"}\n");
    rig_get(rig.port, "/pool/web", "", &reply); /* other paths are still served */
    ck_assert_int_eq(reply.status, 200);
    stopwatch_start();
    rig_stop(&rig);
    ck_assert_uint_lt(stopwatch_stop_ms(), 1500);
}
END_TEST

START_TEST(stalled_reader_does_not_block_shutdown)
{
    static char line[4096];
    int small = 4096;
    start();
    memset(line, 'x', sizeof(line) - 1);
    reader_open(&readers[0], rig.admin_port, "/events/web", "");
    setsockopt(readers[0].fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
    struct pollfd server = {.fd = rig_server_end_of(readers[0].fd), .events = POLLOUT};
    ck_assert_int_eq(setsockopt(server.fd, SOL_SOCKET, SO_SNDBUF, &small, sizeof(small)), 0);
    for (int i = 0; i < 200; i++)
        glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, line);
    for (unsigned slept_ms = 0; poll(&server, 1, 0) != 0; slept_ms += 5) {
        ck_assert_msg(slept_ms < 9000, "the server can still write");
        rig_sleep_ms(5);
    }
    stopwatch_start();
    rig_stop(&rig);
    ck_assert_uint_lt(stopwatch_stop_ms(), 3000); /* STOP_MS is 1 s */
    close(readers[0].fd);
}
END_TEST

/* Updates, new clients, hang-ups and resets at once, mainly for ThreadSanitizer. The stream that
 * stays open must get the last pool. */
START_TEST(stream_survives_concurrent_updates_and_resets)
{
    enum { FDS = 40 };
    static const char text[] = "GET /events/web HTTP/1.1\r\nHost: h\r\n\r\n";
    static const char wait[] = "GET /pool/web?wait=1s&stamp=1796000000000.bff-1.17 HTTP/1.1\r\n"
                               "Host: h\r\n\r\n";
    struct linger drop = {.l_onoff = 1};
    start();
    reader_open(&readers[0], rig.port, "/events/web", "");
    int fds[FDS];
    for (int i = 0; i < FDS; i++)
        fds[i] = -1;
    for (int i = 0; i < 1000; i++) {
        int k = i % FDS;
        if (fds[k] >= 0 && i % 3 == 0)
            setsockopt(fds[k], SOL_SOCKET, SO_LINGER, &drop, sizeof(drop));
        if (fds[k] >= 0)
            close(fds[k]);
        fds[k] = rig_connect(i % 7 == 0 ? rig.admin_port : rig.port);
        if (i % 2 == 0)
            rig_send(fds[k], text, sizeof(text) - 1);
        else
            rig_send(fds[k], wait, sizeof(wait) - 1);
        if (i % 5 == 0)
            rig_put(&rig, 0, rig_table(17 + (uint64_t)i));
        glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, "{}");
    }
    rig_put(&rig, 0, rig_table(5000));
    ck_assert(reader_until(&readers[0], "\"version\":5000"));
    rig_stop(&rig);
    for (int i = 0; i < FDS; i++)
        close(fds[i]);
    close(readers[0].fd);
}
END_TEST

Suite *stream_suite(void)
{
    Suite *suite = suite_create("stream");
    TCase *tcase = tcase_create("stream");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, stream_quota_is_enforced_and_released);
    tcase_add_test(tcase, stalled_reader_times_out_on_busy_stream);
    tcase_add_test(tcase, stalled_reader_times_out_on_idle_stream);
    tcase_add_test(tcase, idle_stream_only_sends_a_comment_every_15_s);
    tcase_add_test(tcase, shutdown_ends_streams_cleanly);
    tcase_add_test(tcase, stalled_reader_does_not_block_shutdown);
    tcase_add_test(tcase, stream_survives_concurrent_updates_and_resets);
    suite_add_tcase(suite, tcase);
    return suite;
}
