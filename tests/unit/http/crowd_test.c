/* The limits on connections and their memory, in total and per client. */
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/http/budget.h"
#include "agent/http/clients.h"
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

#define FORWARDED_FIELDS_MAX 3

/* The proxies are in 10.0.0.0/8. */
static const struct {
    const char *peer, *fields[FORWARDED_FIELDS_MAX], *client;
} forwardings[] = {
    {"10.0.0.1", {"203.0.113.7", "10.0.0.2"}, "203.0.113.7"},
    {"10.0.0.1", {"198.51.100.1, 203.0.113.7", "10.0.0.3 , 10.0.0.4", "10.0.0.2"}, "203.0.113.7"},
    {"10.0.0.1", {"unknown", "[2001:db8::7]:4711", "10.0.0.2:80"}, "2001:db8::7"},
    {"10.0.0.1", {"10.0.0.3", "10.0.0.2"}, "10.0.0.3"},
    {"10.0.0.1", {NULL}, "10.0.0.1"},
    /* No trusted proxy vouches for 198.51.100.1. */
    {"10.0.0.1", {"198.51.100.1", "203.0.113.7"}, "203.0.113.7"},
    {"10.0.0.1", {"198.51.100.1", "unknown", "10.0.0.2"}, "10.0.0.2"},
    {"10.0.0.1", {"198.51.100.1", ""}, "10.0.0.1"},
    {"10.0.0.1", {"198.51.100.1", ", 10.0.0.2"}, "10.0.0.2"},
    {"10.0.0.1", {"198.51.100.1 10.0.0.2"}, "10.0.0.1"},
    {"203.0.113.7", {"198.51.100.1", "10.0.0.2"}, "203.0.113.7"},
};

static struct glbp_addr address_of(const char *text)
{
    struct glbp_addr addr = {.port = 0};
    ck_assert(glbp_addr_parse(text, strlen(text), &addr));
    return addr;
}

START_TEST(forwarded_for_fields_count_as_one_list)
{
    static struct glbp_config config;
    config.http.proxies_n = 1;
    config.http.proxies[0] = (struct glbp_prefix){.addr = address_of("10.0.0.0"), .bits = 96 + 8};

    char name[] = "x-forwarded-for", values[FORWARDED_FIELDS_MAX][64];
    struct glbp_http_field fields[FORWARDED_FIELDS_MAX];
    struct glbp_http_request request = {.peer = address_of(forwardings[_i].peer),
                                        .headers.items = fields};
    for (size_t k = 0; k < FORWARDED_FIELDS_MAX && forwardings[_i].fields[k] != NULL; k++) {
        snprintf(values[k], sizeof(values[k]), "%s", forwardings[_i].fields[k]);
        fields[request.headers.n++] = (struct glbp_http_field){.name = name, .value = values[k]};
    }

    struct glbp_addr client = glbp_client_of(&request, &config);
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&client, text);
    ck_assert_str_eq(text, forwardings[_i].client);
}
END_TEST

/* The proxy itself has no limit. Only the last untrusted address in X-Forwarded-For counts, because
 * the client can forge the earlier ones. */
START_TEST(each_client_behind_a_proxy_has_its_own_limit)
{
    enum { CAP = 4 };
    static const char *const same[] = {
        "X-Forwarded-For: 203.0.113.7\r\n",
        "X-Forwarded-For: 198.51.100.1, 203.0.113.7, 127.0.0.9\r\n",
        "X-Forwarded-For: 203.0.113.7\r\nVia: 1.1 edge\r\nX-Forwarded-For: 127.0.0.9\r\n",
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

/* The longest wait allowed, so that no poll ends while the memory budget fills. */
#define LONG_POLL "/pool?wait=60s&stamp=1796000000000.bff-1.17"

static int open_stream(uint16_t port)
{
    static const char text[] = "GET /events/web HTTP/1.1\r\nHost: localhost\r\n\r\n";
    struct reply reply;
    int fd = rig_connect(port);
    rig_send(fd, text, sizeof(text) - 1);
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 200);
    return fd;
}

static void assert_status(uint16_t port, const char *path, int status)
{
    struct reply reply;
    uint64_t open = rig_open_now(&rig);
    rig_get(port, path, "", &reply);
    ck_assert_msg(reply.status == status, "%s: %d", path, reply.status);
    ck_assert(status != 503 || rig_field(&reply, "Retry-After") != NULL);
    ck_assert(rig_becomes_open(&rig, open));
}

/* As with the default limits, streams and long polls together can hold every connection. */
START_TEST(full_server_still_serves_short_requests_and_the_admin_address)
{
    enum { CAP = 20, RESERVE = CAP / 8 + 1 };
    rig_init(&rig);
    rig.config.http.limits.connections = CAP;
    rig.config.http.limits.streams = rig.config.http.limits.polls = CAP / 2;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    int fds[CAP + RESERVE];
    for (int i = 0; i < CAP; i++)
        fds[i] = i % 2 == 0 ? poll_as("") : open_stream(rig.port);
    for (int i = 0; i < 2 * CAP; i++)
        assert_status(rig.port, i % 2 == 0 ? "/pool" : "/health", 200);
    ck_assert_uint_eq(rig_counter(&rig, GLBP_HTTP_REFUSED_FULL), 0);
    assert_status(rig.port, LONG_POLL, 503);
    assert_status(rig.port, "/events/web", 503);
    ck_assert_uint_eq(rig_counter(&rig, GLBP_HTTP_REFUSED_FULL), 2);
    assert_status(rig.admin_port, "/pool?wait=10ms&stamp=1796000000000.bff-1.17", 304);
    assert_status(rig.admin_port, "/events", 200);
    /* Beyond the reserve, a client is disconnected and does not hang. */
    for (int i = CAP; i < CAP + RESERVE; i++)
        fds[i] = rig_connect(rig.port);
    ck_assert(rig_becomes_open(&rig, CAP + RESERVE));
    int beyond = rig_connect(rig.port);
    ck_assert(rig_is_closed(beyond));
    close(beyond);
    for (int i = CAP - 1; i < CAP + RESERVE; i++)
        close(fds[i]);
    ck_assert(rig_becomes_open(&rig, CAP - 1));
    assert_status(rig.port, "/events/web", 200);
    for (int i = 0; i < CAP - 1; i++)
        close(fds[i]);
    rig_stop(&rig);
}
END_TEST

/* Each way to make a connection hold memory. The padding stands between `before` and `after`. */
static const struct {
    const char *before, *after;
    size_t padding, held;
} large[] = {
    {"GET /pool HTTP/1.1\r\nHost: h\r\nX: ", "", 60000, 60000},
    {"GET " LONG_POLL " HTTP/1.1\r\nHost: h\r\nX: ", "\r\n\r\n", 60000, 60000},
    {"POST /v3/discovery:endpoints HTTP/1.1\r\nHost: h\r\nContent-Length: 200000\r\n\r\n", "", 0,
     200000},
};

static int send_large(size_t kind, uint32_t client)
{
    static char padding[60000];
    struct sockaddr_in from = {.sin_family = AF_INET,
                               .sin_addr = {htonl(INADDR_LOOPBACK + client)}};
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(rig.port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&from, sizeof(from)), 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    memset(padding, 'x', sizeof(padding));
    rig_send(fd, large[kind].before, strlen(large[kind].before));
    rig_send(fd, padding, large[kind].padding);
    rig_send(fd, large[kind].after, strlen(large[kind].after));
    return fd;
}

/* The number of such requests that fit into `bytes` of the budget. */
static size_t fitting(size_t kind, size_t bytes)
{
    return bytes / (large[kind].held - GLBP_BUDGET_FREE_BYTES);
}

/* First one client exceeds its share, then many clients exceed the total. POSTs fill most of that,
 * because parsing so many headers under ThreadSanitizer can take longer than a poll may wait. */
START_TEST(large_requests_share_one_memory_budget)
{
    enum { EXCESS = 20, POST = 2 };
    static struct pollfd fds[600];
    size_t kind = (size_t)_i % 3;
    bool many = _i >= 3;
    size_t posts = many ? fitting(POST, GLBP_BUDGET_TOTAL_BYTES - GLBP_BUDGET_CLIENT_BYTES) + 1 : 0;
    /* Any request may be the one refused, so the excess counts in the largest that is sent. */
    size_t excess_bytes = EXCESS * (large[many ? POST : kind].held - GLBP_BUDGET_FREE_BYTES);
    size_t n = posts + fitting(kind, GLBP_BUDGET_CLIENT_BYTES + excess_bytes);
    rig_init(&rig);
    rig.config.http.limits.header_bytes = 65536;
    rig.config.http.limits.header_ms = rig.config.http.limits.send_ms = 60000;
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
    for (int round = 0; round < 2; round++) { /* the second shows that closing frees the budget */
        for (size_t i = 0; i < n; i++) {
            uint32_t client = many ? 1 + (uint32_t)i % 100 : 0;
            fds[i] = (struct pollfd){send_large(i < posts ? POST : kind, client), POLLIN, 0};
        }
        while (poll(fds, n, -1) < EXCESS)
            rig_sleep_ms(5);
        ck_assert_int_lt(poll(fds, n, 0), (int)n / 2);
        struct reply reply;
        for (size_t i = 0; i < n; i++) {
            if (fds[i].revents == 0)
                continue;
            rig_read(fds[i].fd, false, &reply);
            ck_assert_int_eq(reply.status, 503);
            ck_assert_ptr_nonnull(strstr(reply.body, "too many large requests"));
        }
        rig_get(rig.port, "/pool?wait=10ms&stamp=1796000000000.bff-1.17", "", &reply);
        ck_assert_int_eq(reply.status, 304);
        for (size_t i = 0; i < n; i++)
            close(fds[i].fd);
        ck_assert(rig_becomes_open(&rig, 0));
    }
    rig_stop(&rig);
}
END_TEST

START_TEST(tls_on_the_plain_port_is_refused_at_once)
{
    static const char hello[] = "\x16\x03\x01\x02\x00\x01";
    rig_init(&rig);
    rig.config.http.limits.header_ms = 60000;
    rig_start(&rig);
    int fd = rig_connect(rig.port);
    rig_send(fd, hello, sizeof(hello) - 1);
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 400);
    ck_assert(rig_is_closed(fd));
    ck_assert_uint_eq(rig_counter(&rig, GLBP_HTTP_REFUSED_REQUEST), 1);
    close(fd);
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
    tcase_add_loop_test(tcase, forwarded_for_fields_count_as_one_list, 0,
                        sizeof(forwardings) / sizeof(*forwardings));
    tcase_add_test(tcase, each_client_behind_a_proxy_has_its_own_limit);
    tcase_add_test(tcase, full_server_still_serves_short_requests_and_the_admin_address);
    tcase_add_loop_test(tcase, large_requests_share_one_memory_budget, 0, 6);
    tcase_add_test(tcase, tls_on_the_plain_port_is_refused_at_once);
    tcase_add_test(tcase, connections_above_per_address_are_closed);
    suite_add_tcase(suite, tcase);
    return suite;
}
