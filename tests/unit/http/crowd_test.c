/* The limits on connections, in total and per client. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/http/rig.h"

static struct http_rig rig;

/* Sends a long poll with these header fields, and waits until it is parked or rejected. */
static int poll_as(const char *fields)
{
    char text[512];
    struct glbp_http_counters before;
    int fd = rig_connect(rig.port);
    int len = snprintf(text, sizeof(text),
                       "GET /pool?wait=30s&stamp=%llu.bff-1.17 HTTP/1.1\r\nHost: h\r\n%s\r\n",
                       (unsigned long long)RIG_TERM, fields);
    glbp_http_counters(rig.http, &before);
    rig_send(fd, text, (size_t)len);
    struct glbp_http_counters now;
    do
        glbp_http_counters(rig.http, &now);
    while (now.values[GLBP_HTTP_POLLS] == before.values[GLBP_HTTP_POLLS] &&
           now.values[GLBP_HTTP_REFUSED_ADDRESS] == before.values[GLBP_HTTP_REFUSED_ADDRESS]);
    return fd;
}

/* Near the limit, the longest-idle connections are closed so that new clients are served. */
START_TEST(idle_connections_are_evicted_near_the_limit)
{
    enum { CAP = 64, N = 200 };
    static int fds[N];
    rig_init(&rig);
    rig.config.http.limits.connections = CAP;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    struct reply reply;
    for (int i = 0; i < N; i++) {
        fds[i] = rig_connect(rig.port);
        rig_sleep_ms(10);
        if (i % 10 != 0)
            continue;
        do /* eviction on another thread takes a moment */
            rig_get(rig.port, "/pool", "", &reply);
        while (reply.status == 503);
        ck_assert_int_eq(reply.status, 200);
    }
    struct glbp_http_counters counters;
    glbp_http_counters(rig.http, &counters);
    ck_assert_uint_ge(counters.values[GLBP_HTTP_EVICTED], N - CAP);
    ck_assert(rig_is_closed(fds[0]));
    for (int i = 0; i < N; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

/* The proxy itself has no limit. Only the last untrusted address in X-Forwarded-For counts, because
 * the client can forge the earlier ones. */
START_TEST(each_client_behind_a_proxy_has_its_own_limit)
{
    enum { CAP = 3 };
    static const char *const same[] = {
        "X-Forwarded-For: 203.0.113.7\r\n",
        "X-Forwarded-For: 198.51.100.1, 203.0.113.7, 127.0.0.9\r\n",
        "X-Forwarded-For: 198.51.100.2\r\nX-Forwarded-For: 203.0.113.7:4711\r\n"};
    rig_init(&rig);
    rig.config.http.limits.per_address = CAP;
    rig.config.http.proxies_n = 1;
    rig.config.http.proxies[0] =
        (struct glbp_prefix){.addr = rig.config.http.listen.addr, .bits = 96 + 8};
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    int fds[3 * CAP];
    for (int i = 0; i < CAP; i++)
        fds[i] = poll_as(same[i]);
    struct reply reply;
    rig_get(rig.port, "/pool", same[0], &reply);
    ck_assert_int_eq(reply.status, 503);
    ck_assert_ptr_nonnull(strstr(reply.body, "this client has too many connections"));
    rig_get(rig.port, "/pool", "X-Forwarded-For: 203.0.113.8\r\n", &reply);
    ck_assert_int_eq(reply.status, 200);
    for (int i = CAP; i < 3 * CAP; i++)
        fds[i] = poll_as(""); /* the proxy itself */
    struct glbp_http_counters counters;
    glbp_http_counters(rig.http, &counters);
    ck_assert_uint_eq(counters.values[GLBP_HTTP_REFUSED_ADDRESS], 1);
    close(fds[0]);
    ck_assert(rig_becomes_open(&rig, 3 * CAP - 1));
    rig_get(rig.port, "/pool", same[0], &reply);
    ck_assert_int_eq(reply.status, 200);
    for (int i = 1; i < 3 * CAP; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

/* Long polls cannot be evicted. Further clients get a 503 or a close and never hang, and a freed
 * connection can be used at once. */
START_TEST(full_server_responds_503_or_closes)
{
    enum { CAP = 20, N = 60 };
    unsigned refused = 0;
    unsigned closed = 0;
    rig_init(&rig);
    rig.config.http.limits.connections = CAP;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    int fds[N];
    for (int i = 0; i < CAP; i++)
        fds[i] = poll_as("");
    struct reply reply;
    for (int i = CAP; i < N; i++) {
        fds[i] = rig_connect(rig.port);
        uint64_t begun_ms = rig_now_ms();
        rig_get_pool(fds[i], &reply);
        ck_assert_uint_lt(rig_now_ms() - begun_ms, 2000);
        refused += reply.status == 503;
        closed += reply.status == 0;
        if (reply.status == 503)
            ck_assert_str_eq(rig_field(&reply, "Retry-After"), "1");
    }
    ck_assert_uint_ge(refused, 1);
    ck_assert_uint_eq(refused + closed, N - CAP);
    for (int i = CAP; i < N; i++)
        close(fds[i]);
    close(fds[0]);
    ck_assert(rig_becomes_open(&rig, CAP - 1));
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
    for (int i = 1; i < CAP; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

START_TEST(connections_above_per_address_are_closed)
{
    enum { CAP = 5 };
    rig_init(&rig);
    rig.config.http.limits.per_address = CAP;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    int fds[CAP];
    struct reply reply;
    for (int i = 0; i < CAP; i++) {
        fds[i] = rig_connect(rig.port);
        rig_get_pool(fds[i], &reply);
        ck_assert_int_eq(reply.status, 200);
    }
    int fd = rig_connect(rig.port);
    ck_assert(rig_is_closed(fd));
    close(fd);
    close(fds[0]);
    ck_assert(rig_becomes_open(&rig, CAP - 1));
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
    for (int i = 1; i < CAP; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

Suite *crowd_suite(void)
{
    Suite *suite = suite_create("crowd");
    TCase *tcase = tcase_create("crowd");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, idle_connections_are_evicted_near_the_limit);
    tcase_add_test(tcase, each_client_behind_a_proxy_has_its_own_limit);
    tcase_add_test(tcase, full_server_responds_503_or_closes);
    tcase_add_test(tcase, connections_above_per_address_are_closed);
    suite_add_tcase(suite, tcase);
    return suite;
}
