/* The content of event streams, over real sockets. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/log_line.h"
#include "tests/unit/http/reader.h"

static struct http_rig rig;
static struct reader readers[3];

static void start(void)
{
    rig_init(&rig);
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
}

/* The reconnection delay in a stream's first line. */
static unsigned long retry_of(const struct reader *reader)
{
    ck_assert_int_eq(strncmp(reader->text, "retry: ", 7), 0);
    char *end;
    unsigned long ms = strtoul(reader->text + 7, &end, 10);
    ck_assert_int_eq(strncmp(end, "\n\n", 2), 0);
    return ms;
}

START_TEST(stream_sends_current_pool_then_each_change)
{
    struct reader *reader = &readers[0];
    start();
    reader_open(reader, rig.port, "/events/web", "Origin: https://a.example\r\n");
    ck_assert_int_eq(reader->reply.status, 200);
    ck_assert_str_eq(rig_field(&reader->reply, "Content-Type"), "text/event-stream");
    ck_assert_str_eq(rig_field(&reader->reply, "Cache-Control"), "no-store");
    ck_assert_str_eq(rig_field(&reader->reply, "Access-Control-Allow-Origin"), "*");
    ck_assert_str_eq(rig_field(&reader->reply, "X-Accel-Buffering"), "no");
    ck_assert_str_eq(rig_field(&reader->reply, "GLBP-Stamp"), "1796000000000.bff-1.17");
    ck_assert(reader_until(reader, "\"version\":17"));
    unsigned long retry_ms = retry_of(reader);
    ck_assert_uint_ge(retry_ms, 1000);
    ck_assert_uint_lt(retry_ms, 5000);
    rig_put(&rig, 0, rig_table(18));
    ck_assert(reader_until(reader, "\"version\":18"));
    struct reply pool;
    rig_get(rig.port, "/pool/web", "", &pool); /* the same bytes */
    char want[4096];
    int len = snprintf(want, sizeof(want), "id: %lu-2\nevent: pool\ndata: %.*s\ndata:\n\n",
                       (unsigned long)RIG_INCARNATION, (int)pool.body_len - 1, pool.body);
    ck_assert(reader_until(reader, want));
    ck_assert_uint_eq(reader_count(reader, "event: "), 2);
    ck_assert_int_gt(len, 0);
    close(reader->fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(retry_is_jittered)
{
    unsigned long first = 0;
    bool differs = false;
    start();
    for (int i = 0; i < 8; i++) {
        reader_open(&readers[0], rig.port, "/events/web", "");
        ck_assert(reader_until(&readers[0], "retry: "));
        unsigned long retry_ms = retry_of(&readers[0]);
        if (i == 0)
            first = retry_ms;
        differs = differs || retry_ms != first;
        close(readers[0].fd);
    }
    ck_assert(differs);
    rig_stop(&rig);
}
END_TEST

static void publish_event(size_t index, enum glbp_event_kind kind, const char *node)
{
    struct glbp_event event = {.kind = kind};
    snprintf(event.node, sizeof(event.node), "%s", node);
    char line[GLBP_LOG_LINE_SIZE];
    glbp_log_line_event(&event, index == 0 ? "web" : "mobile", rig.sections[index].core.id, true,
                        line);
    glbp_store_append(rig.store, index, glbp_feed_topic(kind), line);
}

START_TEST(a_stream_that_does_not_follow_ends_after_the_newest_event)
{
    start();
    publish_event(0, GLBP_EV_MEMBER_JOINED, "bff-7");
    publish_event(0, GLBP_EV_MEMBER_JOINED, "bff-8");
    reader_open(&readers[0], rig.admin_port, "/events?last=9&follow=0", "");
    ck_assert(reader_to_end(&readers[0]));
    ck_assert_uint_eq(reader_count(&readers[0], "event: member"), 2);

    char field[64];
    snprintf(field, sizeof(field), "Last-Event-ID: %lu-2\r\n", (unsigned long)RIG_INCARNATION);
    reader_open(&readers[1], rig.admin_port, "/events?last=9&follow=0", field);
    ck_assert(reader_to_end(&readers[1]));
    ck_assert_uint_eq(reader_count(&readers[1], "event: "), 1);
    ck_assert_ptr_nonnull(strstr(readers[1].text, "bff-8"));
    close(readers[0].fd);
    close(readers[1].fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(only_admin_streams_carry_events_other_than_pools)
{
    start();
    rig_put(&rig, 1, rig_table(17));
    reader_open(&readers[0], rig.port, "/events/web", "");
    reader_open(&readers[1], rig.admin_port, "/events/10", "");
    reader_open(&readers[2], rig.admin_port, "/events", "");
    ck_assert_ptr_null(rig_field(&readers[1].reply, "Access-Control-Allow-Origin"));
    for (int i = 0; i < 3; i++) /* a pool that is replaced before it is sent is skipped */
        ck_assert(reader_until(&readers[i], "\"id\":10,"));
    publish_event(0, GLBP_EV_MEMBER_JOINED, "bff-7");
    publish_event(1, GLBP_EV_GATEWAY, "bff-8");
    glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, "{\"check\":\"health\"}");
    publish_event(0, GLBP_EV_POOL, "");
    publish_event(0, GLBP_EV_STATE, "bff-9");
    rig_put(&rig, 0, rig_table(18));
    for (int i = 0; i < 3; i++)
        ck_assert(reader_until(&readers[i], "\"version\":18"));
    ck_assert_uint_eq(reader_count(&readers[0], "event: "), 2);
    ck_assert_uint_eq(reader_count(&readers[0], "event: pool"), 2);
    ck_assert_uint_eq(reader_count(&readers[1], "event: "), 5);
    ck_assert_ptr_nonnull(strstr(readers[1].text, "event: member\ndata: {\"time\":"));
    ck_assert_ptr_nonnull(
        strstr(readers[1].text, "\"event\":\"member_joined\",\"node\":\"bff-7\""));
    ck_assert_ptr_nonnull(strstr(readers[1].text, "event: check\ndata: {\"check\":\"health\"}\n"));
    ck_assert_uint_eq(reader_count(&readers[1], "event: election"), 1);
    ck_assert_uint_eq(reader_count(&readers[2], "event: "), 7); /* including the other group's */
    ck_assert_uint_eq(reader_count(&readers[2], "event: gateway"), 1);
    for (int i = 0; i < 3; i++)
        close(readers[i].fd);
    struct reply reply;
    rig_get(rig.port, "/events", "", &reply);
    ck_assert_int_eq(reply.status, 404);
    rig_get(rig.port, "/events/none", "", &reply);
    ck_assert_int_eq(reply.status, 404);
    rig_request(rig.port, "HEAD", "/events/web", "", &reply);
    ck_assert_int_eq(reply.status, 200);
    rig.config.http.admin_on_public = true;
    rig_reconfigure(&rig);
    reader_open(&readers[0], rig.port, "/events", "");
    ck_assert_int_eq(readers[0].reply.status, 200);
    close(readers[0].fd);
    rig_stop(&rig);
}
END_TEST

/* With http.admin_on_public, a stream has either CORS headers or the admin events. */
static const struct {
    const char *path, *fields;
    bool is_public;
    const char *vary;
} shared_address_streams[] = {
    {"/events/web", "Origin: https://a.example\r\n", true, "Origin"},
    {"/events/web?last=9&incidents=1", "Origin: https://a.example\r\n", true, "Origin"},
    {"/events/web", "Origin: null\r\n", true, "Origin"},
    {"/events/web", "", false, "Origin"},
    {"/events", "Origin: https://a.example\r\n", false, NULL},
};

START_TEST(other_origins_read_only_pools_despite_admin_on_public)
{
    struct reader *reader = &readers[0];
    bool is_public = shared_address_streams[_i].is_public;
    start();
    rig.config.http.admin_on_public = true;
    rig_reconfigure(&rig);
    glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, "{\"text\":\"earlier output\"}");
    glbp_store_keep(rig.store);

    reader_open(reader, rig.port, shared_address_streams[_i].path,
                shared_address_streams[_i].fields);
    ck_assert(reader_until(reader, "\"version\":17"));
    glbp_store_append(rig.store, 0, GLBP_TOPIC_CHECK, "{\"text\":\"later output\"}");
    rig_put(&rig, 0, rig_table(18));
    ck_assert(reader_until(reader, "\"version\":18"));

    ck_assert_pstr_eq(rig_field(&reader->reply, "Access-Control-Allow-Origin"),
                      is_public ? "*" : NULL);
    ck_assert_pstr_eq(rig_field(&reader->reply, "Vary"), shared_address_streams[_i].vary);
    ck_assert_uint_eq(reader_count(reader, " output"), is_public ? 0 : 1);
    close(reader->fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(stream_resumes_after_last_event_id)
{
    struct reader *reader = &readers[0];
    start(); /* the pool is event 1 */
    publish_event(0, GLBP_EV_MEMBER_JOINED, "bff-7");
    publish_event(0, GLBP_EV_MEMBER_LOST, "bff-7");
    char fields[128];
    snprintf(fields, sizeof(fields), "Last-Event-ID: %lu-2\r\n", (unsigned long)RIG_INCARNATION);
    reader_open(reader, rig.admin_port, "/events/web", fields);
    ck_assert(reader_until(reader, "member_lost"));
    ck_assert_uint_eq(reader_count(reader, "event: "), 1);
    close(reader->fd);
    /* The public stream has only pools. This client missed none, so it gets just the next. */
    reader_open(reader, rig.port, "/events/web", fields);
    rig_put(&rig, 0, rig_table(18));
    ck_assert(reader_until(reader, "\"version\":18"));
    ck_assert_uint_eq(reader_count(reader, "event: "), 1);
    close(reader->fd);
    reader_open(reader, rig.port, "/events/web", "Last-Event-ID: 1-3\r\n"); /* before a restart */
    ck_assert(reader_until(reader, "\"version\":18"));
    close(reader->fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(last_parameter_replays_recent_events)
{
    struct reader *reader = &readers[0];
    start(); /* the pool is event 1 */
    publish_event(0, GLBP_EV_MEMBER_JOINED, "bff-7");
    publish_event(0, GLBP_EV_MEMBER_LOST, "bff-8");
    reader_open(reader, rig.admin_port, "/events?last=1", "");
    ck_assert(reader_until(reader, "bff-8"));
    ck_assert_uint_eq(reader_count(reader, "event: "), 1);
    close(reader->fd);
    reader_open(reader, rig.admin_port, "/events?last=99999999999999999999999", "");
    ck_assert(reader_until(reader, "bff-8"));
    ck_assert_uint_eq(reader_count(reader, "event: "), 3);
    close(reader->fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(reload_neither_ends_a_stream_nor_sends_an_event)
{
    struct reader *reader = &readers[0];
    char *cors[] = {"https://a.example"};
    start();
    reader_open(reader, rig.port, "/events/web", "");
    ck_assert(reader_until(reader, "\"version\":17"));
    rig.config.http.cors = cors;
    rig.config.http.cors_n = 1;
    rig_reconfigure(&rig);
    rig_put(&rig, 0, rig_table(18));
    ck_assert(reader_until(reader, "\"version\":18"));
    ck_assert_uint_eq(reader_count(reader, "event: "), 2);
    close(reader->fd);
    reader_open(reader, rig.port, "/events/web", "Origin: https://b.example\r\n");
    ck_assert_ptr_null(rig_field(&reader->reply, "Access-Control-Allow-Origin"));
    close(reader->fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(stream_opens_before_the_first_pool)
{
    rig_init(&rig);
    rig_start(&rig);
    reader_open(&readers[0], rig.port, "/events/web", "");
    ck_assert_int_eq(readers[0].reply.status, 200);
    ck_assert(reader_until(&readers[0], "retry: "));
    rig_put(&rig, 0, rig_table(17));
    ck_assert(reader_until(&readers[0], "\"version\":17"));
    close(readers[0].fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(http_1_0_stream_is_not_chunked)
{
    static const char text[] = "GET /events/web HTTP/1.0\r\nHost: h\r\n\r\n";
    char raw[8192] = "";
    size_t len = 0;
    start();
    int fd = rig_connect(rig.port);
    rig_send(fd, text, sizeof(text) - 1);
    while (strstr(raw, "\"version\":18") == NULL) {
        ssize_t n = rig_recv(fd, raw + len, sizeof(raw) - 1 - len, 0);
        ck_assert_int_gt(n, 0);
        len += (size_t)n;
        raw[len] = '\0';
        if (strstr(raw, "\"version\":17") != NULL && strstr(raw, "\"version\":18") == NULL)
            rig_put(&rig, 0, rig_table(18));
    }
    ck_assert_ptr_null(strstr(raw, "Transfer-Encoding"));
    close(fd);
    rig_stop(&rig);
}
END_TEST

START_TEST(head_of_a_stream_has_no_body)
{
    static const char text[] = "HEAD /events/web HTTP/1.1\r\nHost: h\r\n\r\n";
    start();
    int fd = rig_connect(rig.port);
    rig_send(fd, text, sizeof(text) - 1);
    struct reply reply;
    rig_read(fd, true, &reply);
    ck_assert_int_eq(reply.status, 200);
    ck_assert(rig_is_closed(fd));
    close(fd);
    rig_stop(&rig);
}
END_TEST

Suite *events_suite(void)
{
    Suite *suite = suite_create("events");
    TCase *tcase = tcase_create("events");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, stream_sends_current_pool_then_each_change);
    tcase_add_test(tcase, retry_is_jittered);
    tcase_add_test(tcase, a_stream_that_does_not_follow_ends_after_the_newest_event);
    tcase_add_test(tcase, only_admin_streams_carry_events_other_than_pools);
    tcase_add_loop_test(tcase, other_origins_read_only_pools_despite_admin_on_public, 0,
                        sizeof(shared_address_streams) / sizeof(*shared_address_streams));
    tcase_add_test(tcase, stream_resumes_after_last_event_id);
    tcase_add_test(tcase, last_parameter_replays_recent_events);
    tcase_add_test(tcase, reload_neither_ends_a_stream_nor_sends_an_event);
    tcase_add_test(tcase, stream_opens_before_the_first_pool);
    tcase_add_test(tcase, http_1_0_stream_is_not_chunked);
    tcase_add_test(tcase, head_of_a_stream_has_no_body);
    suite_add_tcase(suite, tcase);
    return suite;
}
