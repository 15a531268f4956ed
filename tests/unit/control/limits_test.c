/* Tests that slow or misbehaving control clients use only bounded resources. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/control/fixture.h"

#define STATUS "{\"cmd\":\"status\"}"
#define NODE   "{\"ok\":true,\"result\":{\"node\":\"bff-1\"}}"

static struct control_fixture fixture;

static void open_fixture(void)
{
    fixture_open(&fixture, 0);
}

static void open_with_short_timeout(void)
{
    fixture_open(&fixture, 200);
}

static void close_fixture(void)
{
    fixture_close(&fixture);
    fixture_remove(&fixture);
}

static long resident_kb(void)
{
    FILE *file = fopen("/proc/self/statm", "r");
    char text[128] = "";
    ck_assert_ptr_nonnull(fgets(text, sizeof(text), file)); /* "SIZE RESIDENT …", in pages */
    fclose(file);
    return strtol(strchr(text, ' '), NULL, 10) * (sysconf(_SC_PAGESIZE) / 1024);
}

static char *repeated(char c, size_t n, const char *end)
{
    char *text = malloc(n + strlen(end) + 1);
    memset(text, c, n);
    memcpy(text + n, end, strlen(end) + 1);
    return text;
}

/* Sends until the agent closes. It reads in chunks, so it may accept a little over the limit. */
static void send_until_refused(int fd, const char *text)
{
    size_t len = strlen(text), sent = 0;
    while (sent < len) {
        ssize_t n = send(fd, text + sent, len - sent < 1000 ? len - sent : 1000, MSG_NOSIGNAL);
        if (n < 0)
            break;
        sent += (size_t)n;
        uv_run(&fixture.loop, UV_RUN_NOWAIT);
    }
}

START_TEST(oversized_line_closes_connection)
{
    char *text = repeated('x', 1 << 23, "");
    int fd = fixture_connect(&fixture), other = fixture_connect(&fixture);
    long before_kb = resident_kb();
    send_until_refused(fd, text);
    ck_assert_str_eq(fixture_line(&fixture, fd),
                     "{\"ok\":false,\"error\":\"the request is longer than 65536 bytes\"}");
    ck_assert(fixture_wait_closed(&fixture, fd));
    ck_assert_str_eq(fixture_request(&fixture, other, STATUS), NODE);
    ck_assert_int_lt(resident_kb() - before_kb, 4096);
    free(text);
    close(other);
}
END_TEST

START_TEST(a_line_at_the_limit_is_read)
{
    char *text = repeated(' ', GLBP_CONTROL_LINE_MAX - strlen(STATUS), STATUS);
    int fd = fixture_connect(&fixture);
    ck_assert_str_eq(fixture_request(&fixture, fd, text), NODE);
    ck_assert_str_eq(fixture_request(&fixture, fd, text), NODE);
    free(text);
    close(fd);
}
END_TEST

START_TEST(deep_nesting_is_a_clean_error)
{
    char *shallow = repeated('[', 60000, ""), *deep = repeated('[', 100000, "\n");
    int fd = fixture_connect(&fixture);
    ck_assert_ptr_nonnull(
        strstr(fixture_request(&fixture, fd, shallow), "maximum parsing depth reached"));
    ck_assert_str_eq(fixture_request(&fixture, fd, STATUS), NODE);
    send_until_refused(fd, deep);
    ck_assert_ptr_nonnull(strstr(fixture_line(&fixture, fd), "longer than 65536"));
    ck_assert(fixture_wait_closed(&fixture, fd));
    free(shallow);
    free(deep);
}
END_TEST

START_TEST(random_input_gets_one_error_per_line)
{
    static const char alphabet[] = "{}[]\",: cmdstaugp0159\\u\xff\x80\x01";
    int fd = fixture_connect(&fixture);
    unsigned random = 20260101;
    for (int i = 0; i < 2000; i++) {
        char line[64] = {};
        random = random * 1664525U + 1013904223U;
        for (unsigned k = 0; k < (random >> 16) % 60; k++)
            line[k] = alphabet[(random >> (k % 16)) * (k + 7) % (sizeof(alphabet) - 1)];
        json_t *response = json_loads(fixture_request(&fixture, fd, line), 0, NULL);
        ck_assert(json_is_false(json_object_get(response, "ok")));
        json_decref(response);
    }
    ck_assert_uint_eq(fixture.commands, 0);
    close(fd);
}
END_TEST

START_TEST(unread_responses_stop_request_processing)
{
    int fd = fixture_connect(&fixture), other = fixture_connect(&fixture);
    const char *request = "{\"cmd\":\"pool\"}\n"; /* each response is 100 kB */
    long before_kb = resident_kb();
    for (int i = 0; i < 10000; i++) {
        if (send(fd, request, strlen(request), MSG_NOSIGNAL) < 0)
            break;
        uv_run(&fixture.loop, UV_RUN_NOWAIT);
    }
    fixture_run(&fixture, 20);
    /* The socket buffers hold two or three responses. After that, no request is executed. */
    ck_assert_uint_lt(fixture.commands, 10);
    ck_assert_int_lt(resident_kb() - before_kb, 4096);
    ck_assert_str_eq(fixture_request(&fixture, other, STATUS), NODE);
    close(fd);
    close(other);
}
END_TEST

START_TEST(stalled_subscriber_is_dropped)
{
    struct glbp_event event = {.kind = GLBP_EV_MEMBER_BACK, .node = "bff-2"};
    int slow = fixture_connect(&fixture), quick = fixture_connect(&fixture);
    unsigned sent = 0, got = 0;
    fixture_send(&fixture, slow, "{\"cmd\":\"events\",\"follow\":true}\n");
    fixture_request(&fixture, quick, "{\"cmd\":\"events\",\"follow\":true}");
    while (strstr(fixture_logged(), "disconnected") == NULL) {
        ck_assert_uint_lt(++sent, 100000);
        fixture_event(&fixture, &event, "web", 10);
        if (sent % 100 == 0) {
            for (; got < sent; got++)
                fixture_line(&fixture, quick);
        }
    }
    for (; got < sent; got++)
        fixture_line(&fixture, quick);
    ck_assert(fixture_wait_closed(&fixture, slow));
    fixture_event(&fixture, &event, "web", 10);
    ck_assert_ptr_nonnull(strstr(fixture_line(&fixture, quick), "bff-2"));
    close(quick);
}
END_TEST

START_TEST(subscribers_leave_room_for_commands)
{
    static const char follow[] = "{\"cmd\":\"events\",\"follow\":true}";
    int fds[GLBP_CONTROL_CONNECTIONS];
    for (int i = 0; i < GLBP_CONTROL_CONNECTIONS; i++) {
        fds[i] = fixture_connect(&fixture);
        if (i < GLBP_CONTROL_SUBSCRIBERS)
            ck_assert_ptr_nonnull(strstr(fixture_request(&fixture, fds[i], follow), "\"ok\":true"));
        else if (i < GLBP_CONTROL_CONNECTIONS - 1)
            ck_assert_str_eq(fixture_request(&fixture, fds[i], follow),
                             "{\"ok\":false,\"error\":\"24 connections follow the events already: "
                             "close one\"}");
    }
    ck_assert_str_eq(fixture_request(&fixture, fds[GLBP_CONTROL_CONNECTIONS - 1], STATUS), NODE);
    for (int i = 0; i < GLBP_CONTROL_CONNECTIONS; i++)
        close(fds[i]);
}
END_TEST

START_TEST(connections_above_limit_are_rejected)
{
    int fds[40];
    for (int i = 0; i < 40; i++) {
        fds[i] = fixture_connect(&fixture);
        fixture_run(&fixture, 1);
    }
    for (int i = 32; i < 40; i++) {
        ck_assert_str_eq(fixture_line(&fixture, fds[i]),
                         "{\"ok\":false,\"error\":\"32 control connections are open: close one\"}");
        ck_assert(fixture_wait_closed(&fixture, fds[i]));
    }
    for (int i = 0; i < 32; i++)
        ck_assert_str_eq(fixture_request(&fixture, fds[i], STATUS), NODE);
    close(fds[0]);
    fixture_run(&fixture, 5);
    fds[0] = fixture_connect(&fixture);
    ck_assert_str_eq(fixture_request(&fixture, fds[0], STATUS), NODE);
    for (int i = 0; i < 32; i++)
        close(fds[i]);
}
END_TEST

START_TEST(idle_connections_time_out_except_subscribers)
{
    int silent = fixture_connect(&fixture), trickle = fixture_connect(&fixture),
        half = fixture_connect(&fixture);
    int follower = fixture_connect(&fixture), reload = fixture_connect(&fixture);
    fixture_request(&fixture, follower, "{\"cmd\":\"events\",\"follow\":true}");
    fixture_send(&fixture, reload, "{\"cmd\":\"reload\"}\n");
    fixture_send(&fixture, half, "{\"cmd\":");
    shutdown(half, SHUT_WR);
    ck_assert(fixture_wait_closed(&fixture, half)); /* closed without waiting for the timeout */
    for (int i = 0; i < 20; i++) {
        if (send(trickle, "x", 1, MSG_NOSIGNAL) < 0)
            break;
        fixture_run(&fixture, 25);
    }
    ck_assert(fixture_wait_closed(&fixture, silent));
    ck_assert(fixture_wait_closed(&fixture, trickle));
    ck_assert_ptr_nonnull(strstr(fixture_line(&fixture, reload), "no response within 30 s"));
    ck_assert(fixture_wait_closed(&fixture, reload));
    glbp_control_respond(fixture.control, fixture.request.token, NULL, NULL);
    fixture_event(&fixture, &(struct glbp_event){.node = "bff-9"}, "web", 10);
    ck_assert_ptr_nonnull(strstr(fixture_line(&fixture, follower), "\"group\":\"web\""));
    int worker = fixture_connect(&fixture);
    ck_assert_str_eq(fixture_request(&fixture, worker, STATUS), NODE);
    close(worker);
    close(follower);
}
END_TEST

START_TEST(clients_that_disconnect_early_free_their_slots)
{
    for (int i = 0; i < 200; i++) {
        int fd = fixture_connect(&fixture);
        fixture_send(&fixture, fd, i % 2 == 0 ? "{\"cmd\":\"pool\"}\n" : "{\"cmd\":\"po");
        if (i % 3 == 0)
            fixture_run(&fixture, 1);
        close(fd);
    }
    fixture_run(&fixture, 10);
    /* None of them still occupies a connection slot. */
    int fds[GLBP_CONTROL_CONNECTIONS];
    for (int i = 0; i < GLBP_CONTROL_CONNECTIONS; i++) {
        fds[i] = fixture_connect(&fixture);
        ck_assert_str_eq(fixture_request(&fixture, fds[i], STATUS), NODE);
    }
    for (int i = 0; i < GLBP_CONTROL_CONNECTIONS; i++)
        close(fds[i]);
}
END_TEST

Suite *control_limits_suite(void)
{
    Suite *suite = suite_create("control limits");
    TCase *tcase = tcase_create("limits");
    TCase *short_timeout = tcase_create("idle 200 ms");
    tcase_set_timeout(tcase, 30);
    tcase_add_checked_fixture(tcase, open_fixture, close_fixture);
    tcase_add_test(tcase, oversized_line_closes_connection);
    tcase_add_test(tcase, a_line_at_the_limit_is_read);
    tcase_add_test(tcase, deep_nesting_is_a_clean_error);
    tcase_add_test(tcase, random_input_gets_one_error_per_line);
    tcase_add_test(tcase, unread_responses_stop_request_processing);
    tcase_add_test(tcase, stalled_subscriber_is_dropped);
    tcase_add_test(tcase, connections_above_limit_are_rejected);
    tcase_add_test(tcase, subscribers_leave_room_for_commands);
    tcase_add_test(tcase, clients_that_disconnect_early_free_their_slots);
    suite_add_tcase(suite, tcase);
    tcase_add_checked_fixture(short_timeout, open_with_short_timeout, close_fixture);
    tcase_add_test(short_timeout, idle_connections_time_out_except_subscribers);
    suite_add_tcase(suite, short_timeout);
    return suite;
}
