/* Timeouts, large numbers of connections, and the descriptor limit. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/libcheck/stopwatch.h"
#include "tests/support/skip.h"
#include "tests/unit/http/rig.h"

static struct http_rig rig;

static void start(uint32_t header_ms, uint32_t send_ms, uint32_t idle_ms)
{
    rig_init(&rig);
    rig.config.http.limits.header_ms = header_ms;
    rig.config.http.limits.send_ms = send_ms;
    rig.config.http.limits.idle_ms = idle_ms;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
}

/* Sends one byte of a header every 50 ms, until the server closes after its header_ms of 400. */
static void assert_dribble_times_out(int fd)
{
    static const char header[] = "GET /pool HTTP/1.1\r\nX: ";
    struct pollfd events = {.fd = fd, .events = POLLIN};
    uint64_t begun_ms = rig_now_ms();
    size_t sent = 0;
    do {
        ck_assert_uint_lt(sent, 1200 / 50);
        rig_send(fd, sent < sizeof(header) - 1 ? header + sent : "x", 1);
        sent++;
    } while (poll(&events, 1, 50) == 0);
    ck_assert_uint_ge(rig_now_ms() - begun_ms, 400);
}

/* ---- deadlines ---- */

static void reload_timeouts(uint32_t header_ms, uint32_t idle_ms)
{
    rig.config.http.limits.header_ms = header_ms;
    rig.config.http.limits.idle_ms = idle_ms;
    glbp_http_set_timeouts(rig.http, &rig.config);
}

/* The cases: the connection is idle, or has sent a part of a header. */
START_TEST(a_shorter_timeout_applies_to_open_connections)
{
    start(3600000, 5000, 3600000);
    int fd = rig_connect(rig.port);
    struct reply reply;
    rig_get_pool(fd, &reply);
    if (_i == 1)
        rig_send(fd, "GET /", 5);
    ck_assert_int_eq(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 200), 0);

    reload_timeouts(_i == 1 ? 400 : 3600000, _i == 0 ? 400 : 3600000);
    ck_assert(rig_counter_becomes(&rig, GLBP_HTTP_EXPIRED, 1));
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(a_reloaded_send_timeout_applies_to_an_open_stream)
{
    start(5000, 3600000, 20000);
    int fd = rig_connect(rig.port);
    static const char request[] = "GET /events/web HTTP/1.1\r\nHost: a\r\n\r\n";
    rig_send(fd, request, strlen(request));
    char byte;
    ck_assert_int_eq(rig_recv(fd, &byte, 1, 0), 1);

    rig.config.http.limits.send_ms = 60000;
    glbp_http_set_timeouts(rig.http, &rig.config);
    unsigned timeout_ms = 0;
    for (int tries = 0; tries < 500 && timeout_ms != 60000; tries++) {
        rig_sleep_ms(10);
        socklen_t len = sizeof(timeout_ms);
        ck_assert_int_eq(
            getsockopt(rig_server_end_of(fd), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, &len), 0);
    }
    ck_assert_uint_eq(timeout_ms, 60000);
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(a_reload_keeps_a_connection_within_its_timeout)
{
    start(5000, 5000, 3600000);
    int fd = rig_connect(rig.port);
    struct reply reply;
    rig_get_pool(fd, &reply);
    reload_timeouts(100, 600000);
    rig_sleep_ms(300);
    reload_timeouts(5000, 600000);
    rig_get_pool(fd, &reply);
    ck_assert_uint_eq(rig_counter(&rig, GLBP_HTTP_EXPIRED), 0);
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(slow_header_times_out)
{
    start(400, 5000, 20000);
    int fd = rig_connect(rig.port);
    assert_dribble_times_out(fd);
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(slow_header_times_out_on_reused_connection)
{
    start(400, 5000, 20000);
    int fd = rig_connect(rig.port);
    struct reply reply;
    for (int i = 0; i < 3; i++) {
        rig_get_pool(fd, &reply);
        ck_assert_int_eq(reply.status, 200);
    }
    rig_sleep_ms(200);
    assert_dribble_times_out(fd);
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(header_timeout_starts_at_the_first_byte)
{
    start(300, 5000, 20000);
    int fd = rig_connect(rig.port);
    uint64_t begun_ms = rig_now_ms();
    stopwatch_start();
    rig_send(fd, "G", 1);
    ck_assert(rig_is_closed(fd));
    ck_assert_uint_ge(rig_now_ms() - begun_ms, 300);
    ck_assert_uint_lt(stopwatch_stop_ms(), 900);
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* The incomplete request arrives together with a complete one. */
static const struct {
    const char *bytes;
    uint32_t header_ms, send_ms;
} stalled[] = {
    {"GET /pool HTTP/1.1\r\nHost: h\r\n\r\nGET /po", 300, 20000},
    {"GET /pool HTTP/1.1\r\nHost: h\r\n\r\nGET /pool HTTP/1.0\r\nContent-Length: 2\r\n\r\nx", 20000,
     300},
};

START_TEST(header_or_body_times_out_right_after_a_response)
{
    start(stalled[_i].header_ms, stalled[_i].send_ms, 20000);
    int fd = rig_connect(rig.port);
    rig_send(fd, stalled[_i].bytes, strlen(stalled[_i].bytes));
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert(rig_is_closed(fd));
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* Neither empty lines nor input after a rejection extend a timeout. */
START_TEST(ignored_input_does_not_keep_a_connection_open)
{
    start(20000, 20000, _i == 0 ? 300 : 20000);
    int fd = rig_connect(rig.port);
    if (_i == 1)
        rig_send(fd, "nonsense", 8);
    for (unsigned slept_ms = 0; send(fd, "\r\n", 2, MSG_NOSIGNAL) > 0; slept_ms += 20) {
        ck_assert_uint_lt(slept_ms, 6000);
        rig_sleep_ms(20);
    }
    ck_assert(rig_becomes_open(&rig, 0));
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* A silent connection has idle_ms and not header_ms, both before and after a request. */
START_TEST(idle_connections_expire_after_idle_ms)
{
    enum { IDLE_MS = 1300 };
    start(100, 5000, IDLE_MS);
    uint64_t connected_ms = rig_now_ms();
    stopwatch_start();
    int silent = rig_connect(rig.port);
    int kept = rig_connect(rig.port);
    struct reply reply;
    rig_get_pool(kept, &reply);
    rig_sleep_ms(200);
    uint64_t requested_ms = rig_now_ms();
    rig_get_pool(kept, &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert(rig_is_closed(silent));
    ck_assert_uint_ge(rig_now_ms() - connected_ms, IDLE_MS);
    ck_assert_uint_lt(stopwatch_stop_ms(), IDLE_MS + 600);
    ck_assert(rig_is_closed(kept));
    ck_assert_uint_ge(rig_now_ms() - requested_ms, IDLE_MS); /* the request restarted its timeout */
    close(silent);
    close(kept);
    rig_stop(&rig);
}
END_TEST

/* Sends n requests and reads nothing. */
static int pipeline(int n)
{
    static const char text[] = "GET /pool HTTP/1.1\r\nHost: h\r\n\r\n";
    struct timeval wait = {.tv_usec = 100000};
    int small = 4096;
    int fd = rig_connect(rig.port);
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &small, sizeof(small));
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof(wait));
    ck_assert(rig_becomes_open(&rig, 1));
    for (int i = 0; i < n && rig_open_now(&rig) == 1; i++)
        (void)send(fd, text, sizeof(text) - 1, MSG_NOSIGNAL);
    return fd;
}

static uint64_t expired(void)
{
    return rig_counter(&rig, GLBP_HTTP_EXPIRED);
}

/* 20000 responses fill the kernel's buffers, so a write blocks. 50 all fit, so only the kernel
 * knows that they are unsent. */
START_TEST(stalled_reader_times_out)
{
    static const int numbers[] = {20000, 50};
    start(2000, 400, 20000);
    for (uint64_t i = 0; i < 2; i++) {
        int fd = pipeline(numbers[i]);
        ck_assert(rig_becomes_open(&rig, 0));
        ck_assert_uint_eq(expired(), i + 1);
        close(fd);
    }
    rig_stop(&rig);
}
END_TEST

START_TEST(slow_but_steady_reader_is_served)
{
    start(2000, 1500, 20000);
    int fd = pipeline(30);
    struct reply reply;
    for (int i = 0; i < 30; i++) {
        rig_read(fd, false, &reply);
        ck_assert_int_eq(reply.status, 200);
        rig_sleep_ms(80);
    }
    ck_assert_uint_eq(expired(), 0);
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* How a client makes the server close. NULL: the client ends its own output. */
static const char *const endings[] = {
    "GET /pool HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n",
    "nonsense\r\n\r\n",
    NULL,
};

enum { UNREAD = 50 }; /* responses that fit into the server's socket, but not into the client's */

static int pipeline_and_end(const char *ending)
{
    int fd = pipeline(UNREAD);
    if (ending != NULL)
        (void)send(fd, ending, strlen(ending), MSG_NOSIGNAL);
    else
        (void)shutdown(fd, SHUT_WR);
    return fd;
}

/* Whether the kernel has the server's end of the connection, with or without a descriptor. */
static bool kernel_has_server_end(int client_fd)
{
    struct sockaddr_in client = {};
    ck_assert_int_eq(
        getsockname(client_fd, (struct sockaddr *)&client, &(socklen_t){sizeof(client)}), 0);
    char ends[32], line[256];
    snprintf(ends, sizeof(ends), ":%04X %08X:%04X ", rig.port, client.sin_addr.s_addr,
             ntohs(client.sin_port));
    FILE *sockets = fopen("/proc/net/tcp", "re");
    ck_assert_ptr_nonnull(sockets);
    bool found = false;
    while (!found && fgets(line, sizeof(line), sockets) != NULL)
        found = strstr(line, ends) != NULL;
    (void)fclose(sockets);
    return found;
}

START_TEST(unread_responses_time_out_after_the_close)
{
    start(2000, _i == 1 ? 3000 : 1000, 20000); /* after a rejection, the server closes 2 s later */
    int fd = pipeline_and_end(endings[_i]);
    for (unsigned slept_ms = 0; kernel_has_server_end(fd); slept_ms += 50) {
        ck_assert_msg(slept_ms < 15000, "the kernel keeps the responses");
        rig_sleep_ms(50);
    }
    char bytes[4096];
    ssize_t len = 1;
    while (len > 0)
        len = rig_recv(fd, bytes, sizeof(bytes), 0);
    ck_assert_int_eq(len, -1); /* the rest was dropped, so the output has no regular end */
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* The client needs twice send_ms for all responses. */
START_TEST(slow_but_steady_reader_is_served_after_the_close)
{
    start(2000, 2500, 20000);
    int fd = pipeline_and_end(endings[0]);
    struct reply reply;
    for (int i = 0; i < UNREAD + 1; i++) {
        rig_read(fd, false, &reply);
        ck_assert_int_eq(reply.status, 200);
        rig_sleep_ms(100);
    }
    ck_assert(rig_is_closed(fd));
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(hang_up_within_a_header_closes_the_connection)
{
    start(10000, 10000, 20000);
    int fd = rig_connect(rig.port);
    rig_send(fd, "GET /pool HTTP/1.1\r\n", 20);
    shutdown(fd, SHUT_WR);
    ck_assert(rig_is_closed(fd));
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(slow_clients_do_not_delay_others)
{
    enum { SLOW = 500 };
    start(30000, 30000, 30000); /* a request that waited for a slow client would time out */
    int fds[SLOW];
    for (int i = 0; i < SLOW; i++) {
        fds[i] = rig_connect(rig.port);
        rig_send(fds[i], "GET /po", 7);
    }
    ck_assert(rig_becomes_open(&rig, SLOW));
    struct reply reply;
    for (int i = 0; i < 200; i++) {
        rig_get(rig.port, "/pool", "", &reply);
        ck_assert_int_eq(reply.status, 200);
        rig_send(fds[i], "x", 1);
    }
    for (int i = 0; i < SLOW; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

/* ---- the start and the end of a connection ---- */

/* As after a browser's preconnect. */
START_TEST(a_client_that_sends_after_3_s_is_served)
{
    start(100, 5000, 60000);
    int fd = rig_connect(rig.port);
    rig_sleep_ms(3000);
    struct reply reply;
    rig_get_pool(fd, &reply);
    ck_assert_int_eq(reply.status, 200);
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* A load balancer's TCP check connects, and then closes or resets. */
START_TEST(a_tcp_check_succeeds_and_leaves_nothing)
{
    const struct linger reset = {.l_onoff = _i};
    start(20000, 20000, 20000);
    for (int i = 0; i < 50; i++) {
        int fd = rig_connect(rig.port);
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
        close(fd);
    }
    struct reply reply;
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert(rig_becomes_open(&rig, 0));
    ck_assert_uint_eq(expired() + rig_counter(&rig, GLBP_HTTP_REFUSED_REQUEST), 0);
    rig_stop(&rig);
}
END_TEST

/* The input exceeds one read, so the server's close resets the connection. */
START_TEST(a_last_response_is_sent_although_input_is_unread)
{
    static char bytes[20000] = "GET /pool HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";
    start(20000, 20000, 20000);
    int fd = rig_connect(rig.port);
    rig_send(fd, bytes, sizeof(bytes));
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 200);
    close(fd);
    rig_stop(&rig);
}
END_TEST

/* ---- connections and descriptors ---- */

START_TEST(idle_connections_need_no_extra_threads)
{
    enum { N = 2000 };
    static int fds[N];
    start(5000, 5000, 60000);
    unsigned threads = rig_threads();
    for (int i = 0; i < N; i++)
        fds[i] = rig_connect(rig.port);
    struct reply reply;
    for (int i = 0; i < N; i += 7) {
        rig_get_pool(fds[i], &reply);
        ck_assert_int_eq(reply.status, 200);
    }
    ck_assert_uint_le(rig_threads(), threads); /* the first count may include an exiting thread */
    ck_assert_uint_eq(rig_open_now(&rig), N);
    for (int i = 0; i < N; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

/* Forks a process that reads a port from the pipe, and holds N connections to it until the pipe is
 * closed. */
static pid_t fork_clients(int *ret_pipe)
{
    enum { N = 200 };
    int ends[2];
    ck_assert_int_eq(pipe(ends), 0);
    pid_t pid = fork();
    uint16_t port;
    if (pid == 0) {
        close(ends[1]);
        if (read(ends[0], &port, sizeof(port)) == sizeof(port)) {
            for (int i = 0; i < N; i++)
                (void)rig_connect(port);
            (void)read(ends[0], &port, sizeof(port));
        }
        _exit(0);
    }
    close(ends[0]);
    *ret_pipe = ends[1];
    return pid;
}

static uint64_t cpu_ms(void)
{
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000;
}

/* With 64 descriptors and 200 clients, some descriptors stay free for the rest of the agent, no
 * thread spins, and the server recovers when the clients leave. */
START_TEST(connection_limit_shrinks_to_fit_descriptors)
{
    struct rlimit limit = {.rlim_cur = 64, .rlim_max = 64};
    int feed;
    pid_t clients = fork_clients(&feed);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    start(5000, 5000, 20000);
    ck_assert_int_eq(write(feed, &rig.port, sizeof(rig.port)), sizeof(rig.port));
    for (unsigned slept_ms = 0; rig_open_now(&rig) < 5 && slept_ms < 9000; slept_ms += 5)
        rig_sleep_ms(5);
    stopwatch_sleep_ms(300); /* the remaining clients connect */
    ck_assert_uint_ge(rig_open_now(&rig), 5);
    uint64_t before_ms = cpu_ms();
    rig_sleep_ms(500);
    ck_assert_uint_lt(cpu_ms() - before_ms, 100);
    int own[16];
    for (int i = 0; i < 16; i++) {
        own[i] = socket(AF_INET, SOCK_DGRAM, 0);
        ck_assert_msg(own[i] >= 0, "only %d descriptors are left", i);
    }
    for (int i = 0; i < 16; i++)
        close(own[i]);
    close(feed);
    ck_assert_int_eq(waitpid(clients, NULL, 0), clients);
    ck_assert(rig_becomes_open(&rig, 0));
    struct reply reply;
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
    rig_stop(&rig);
}
END_TEST

START_TEST(accepting_pauses_while_descriptors_are_exhausted)
{
    start(5000, 5000, 20000);
    struct rlimit limit;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    int lowest_free = dup(STDERR_FILENO);
    close(lowest_free);
    const struct rlimit one_more = {(rlim_t)lowest_free + 1, limit.rlim_max};
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &one_more), 0);
    int fd = rig_connect(rig.port);
    uint64_t before_ms = cpu_ms();
    rig_sleep_ms(500);
    ck_assert_uint_lt(cpu_ms() - before_ms, 100);
    ck_assert_uint_eq(rig_open_now(&rig), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    struct reply reply;
    rig_get_pool(fd, &reply);
    ck_assert_int_eq(reply.status, 200);
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(soft_descriptor_limit_is_raised)
{
    struct rlimit limit;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    if (limit.rlim_max < 12000) {
        report_skip("the hard limit on open files is below 12000");
        return;
    }
    limit.rlim_cur = 256;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    start(5000, 5000, 20000);
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert_uint_ge(limit.rlim_cur, 10000);
    rig_stop(&rig);
}
END_TEST

Suite *limit_suite(void)
{
    Suite *suite = suite_create("limits");
    TCase *tcase = tcase_create("deadlines");
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, a_shorter_timeout_applies_to_open_connections, 0, 2);
    tcase_add_test(tcase, a_reloaded_send_timeout_applies_to_an_open_stream);
    tcase_add_test(tcase, a_reload_keeps_a_connection_within_its_timeout);
    tcase_add_test(tcase, slow_header_times_out);
    tcase_add_test(tcase, slow_header_times_out_on_reused_connection);
    tcase_add_test(tcase, header_timeout_starts_at_the_first_byte);
    tcase_add_loop_test(tcase, header_or_body_times_out_right_after_a_response, 0, 2);
    tcase_add_loop_test(tcase, ignored_input_does_not_keep_a_connection_open, 0, 2);
    tcase_add_test(tcase, idle_connections_expire_after_idle_ms);
    tcase_add_test(tcase, stalled_reader_times_out);
    tcase_add_test(tcase, slow_but_steady_reader_is_served);
    tcase_add_loop_test(tcase, unread_responses_time_out_after_the_close, 0,
                        sizeof(endings) / sizeof(endings[0]));
    tcase_add_test(tcase, slow_but_steady_reader_is_served_after_the_close);
    tcase_add_test(tcase, hang_up_within_a_header_closes_the_connection);
    tcase_add_test(tcase, slow_clients_do_not_delay_others);
    tcase_add_test(tcase, a_client_that_sends_after_3_s_is_served);
    tcase_add_loop_test(tcase, a_tcp_check_succeeds_and_leaves_nothing, 0, 2);
    tcase_add_test(tcase, a_last_response_is_sent_although_input_is_unread);
    suite_add_tcase(suite, tcase);
    tcase = tcase_create("numbers");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, idle_connections_need_no_extra_threads);
    tcase_add_test(tcase, connection_limit_shrinks_to_fit_descriptors);
    tcase_add_test(tcase, accepting_pauses_while_descriptors_are_exhausted);
    tcase_add_test(tcase, soft_descriptor_limit_is_raised);
    suite_add_tcase(suite, tcase);
    return suite;
}
