#include "tests/unit/http/rig.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "agent/base/clock.h"

#define CLIENT_MS 5000

/* ---- the server ---- */

static const struct glbp_addr loopback = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}};

void rig_init(struct http_rig *rig)
{
    memset(rig, 0, sizeof(*rig));
    struct glbp_config *config = &rig->config;
    atomic_init(&config->refs, 1);
    snprintf(config->node, sizeof(config->node), "bff-1");
    snprintf(rig->sections[0].core.name, GLBP_GROUP_NAME_SIZE, "web");
    snprintf(rig->sections[1].core.name, GLBP_GROUP_NAME_SIZE, "mobile");
    rig->sections[0].core.id = 10;
    rig->sections[1].core.id = 11;
    config->groups = rig->sections;
    config->groups_n = 2;
    config->http.listen.enabled = true;
    config->http.listen.addr = loopback;
    config->http.admin_listen.enabled = true;
    config->http.admin_listen.addr = loopback;
    config->http.exports = true;
    config->http.threads = 2;
    config->http.limits.connections = 10000;
    config->http.limits.per_address = 0;
    config->http.limits.streams = 5000;
    config->http.limits.polls = 5000;
    config->http.limits.header_ms = 5000;
    config->http.limits.send_ms = 10000;
    config->http.limits.idle_ms = 30000;
    config->http.limits.header_bytes = 4096;
}

void rig_start(struct http_rig *rig)
{
    const struct glbp_config *config = glbp_config_copy(&rig->config);
    ck_assert_ptr_nonnull(config);
    rig->store = glbp_store_new(config);
    glbp_config_unref(config);
    ck_assert_ptr_nonnull(rig->store);
    ck_assert_int_eq(glbp_listeners_start(rig->store, glbp_clock_mono_ms(), &rig->listeners), 0);
    rig->http = glbp_listeners_http(rig->listeners);
    glbp_feed_begin(&rig->store->feed, RIG_INCARNATION);
    rig->port = glbp_http_port(rig->http, false);
    rig->admin_port = glbp_http_port(rig->http, true);
}

void rig_reconfigure(struct http_rig *rig)
{
    const struct glbp_config *config = glbp_config_copy(&rig->config);
    ck_assert_ptr_nonnull(config);
    ck_assert_int_eq(glbp_store_reconfigure(rig->store, config), 0);
    glbp_http_set_timeouts(rig->http, config);
    glbp_config_unref(config);
}

void rig_stop(struct http_rig *rig)
{
    glbp_listeners_stop(rig->listeners);
    glbp_store_free(rig->store);
    rig->listeners = NULL;
    rig->store = NULL;
    rig->http = NULL;
}

struct glbp_snapshot *rig_snapshot(const struct http_rig *rig)
{
    return rig->store->cell.current;
}

/* ---- tables ---- */

static struct glbp_gateway gateways[RIG_GATEWAYS_MAX];
static struct glbp_table table;

static void fill_gateway(uint32_t index)
{
    struct glbp_gateway *gateway = &gateways[index];
    gateway->slot = index + 1;
    snprintf(gateway->node, sizeof(gateway->node), "bff-%u", index + 1);
    snprintf(gateway->url, sizeof(gateway->url), "https://bff-%u.example.com", index + 1);
    snprintf(gateway->agent_url, sizeof(gateway->agent_url), "https://bff-%u.example.com/pool/web",
             index + 1);
    gateway->addr = (struct glbp_addr){.ip = {[10] = 0xff, [11] = 0xff, [12] = 10}, .port = 3222};
    gateway->addr.ip[15] = (uint8_t)(11 + index);
    gateway->weight = 100;
    gateway->latency_us = 1501;
    gateway->agent = GLBP_AGENT_LIVE;
    gateway->state = GLBP_GATEWAY_ACTIVE;
}

struct glbp_table *rig_table_of(uint64_t version, size_t count)
{
    ck_assert_uint_le(count, RIG_GATEWAYS_MAX);
    memset(gateways, 0, sizeof(gateways));
    memset(&table, 0, sizeof(table));
    table.stamp.term = RIG_TERM;
    table.stamp.version = version;
    snprintf(table.stamp.avg, sizeof(table.stamp.avg), "bff-1");
    snprintf(table.head.group_name, sizeof(table.head.group_name), "web");
    snprintf(table.head.standby, sizeof(table.head.standby), "bff-2");
    table.head.flags = GLBP_HEAD_MAJORITY;
    table.head.refresh_ms = 5000;
    table.head.hold_ms = RIG_HOLD_MS;
    table.gateways = gateways;
    table.n = count;
    for (uint32_t i = 0; i < count; i++)
        fill_gateway(i);
    return &table;
}

struct glbp_table *rig_table(uint64_t version)
{
    return rig_table_of(version, 3);
}

void rig_put(struct http_rig *rig, size_t index, const struct glbp_table *served)
{
    struct glbp_snapshot *before = rig_snapshot(rig);
    struct glbp_snapshot *snapshot = glbp_snapshot_copy(before, before->config);
    struct glbp_pool_doc *doc =
        glbp_pool_doc_new(served, rig->sections[index].core.id, rig->sections[index].prefer);
    ck_assert_ptr_nonnull(snapshot);
    ck_assert_ptr_nonnull(doc);
    glbp_pool_doc_unref(snapshot->groups[index].pool);
    snapshot->groups[index].pool = doc;
    snapshot->groups[index].state = GLBP_ACTIVE;
    glbp_pool_doc_confirm(doc, glbp_clock_mono_ms(), true);
    glbp_store_put(rig->store, snapshot);
}

/* ---- client ---- */

/* The port is below the kernel's ephemeral range, so no other socket draws it before it is used. */
uint16_t rig_free_port(void)
{
    enum { FIRST = 20000, PORTS = 10000 };
    static unsigned tried;
    for (;;) {
        ck_assert_uint_lt(tried, PORTS);
        uint16_t port = (uint16_t)(FIRST + ((unsigned)getpid() * 8 + tried++) % PORTS);
        struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port)};
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        int result = bind(fd, (struct sockaddr *)&addr, sizeof(addr));
        (void)close(fd);
        if (result == 0)
            return port;
    }
}

int rig_connect(uint16_t port)
{
    struct sockaddr_in addr = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct timeval wait = {.tv_sec = CLIENT_MS / 1000};
    int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&addr, sizeof(addr)), 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait));
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return fd;
}

void rig_send(int fd, const char *bytes, size_t len)
{
    while (len > 0) {
        ssize_t n = send(fd, bytes, len, MSG_NOSIGNAL);
        if (n <= 0)
            return; /* closed by the server; its response may still be readable */
        bytes += n;
        len -= (size_t)n;
    }
}

/* With a timeout on the socket, recv() fails with EINTR when a stopped process continues. */
ssize_t rig_recv(int fd, void *bytes, size_t len, int flags)
{
    ssize_t got = TEMP_FAILURE_RETRY(recv(fd, bytes, len, flags));
    /* MSG_WAITALL returns a part if the process is stopped and continued. */
    while ((flags & MSG_WAITALL) != 0 && got > 0 && (size_t)got < len) {
        ssize_t n = TEMP_FAILURE_RETRY(recv(fd, (char *)bytes + got, len - (size_t)got, flags));
        if (n <= 0)
            break;
        got += n;
    }
    return got;
}

/* Consumes only the header, so that the body and later responses stay in the socket. False if the
 * connection closes or times out first. */
static bool read_head(int fd, struct reply *ret)
{
    while (ret->head_len < sizeof(ret->head) - 1) {
        char *from = ret->head + ret->head_len;
        ssize_t n = rig_recv(fd, from, sizeof(ret->head) - 1 - ret->head_len, MSG_PEEK);
        if (n <= 0)
            return false;
        from[n] = '\0';
        char *end = strstr(ret->head, "\r\n\r\n");
        if (end != NULL)
            n = end + 4 - from;
        if (rig_recv(fd, from, (size_t)n, 0) != n)
            return false;
        ret->head_len += (size_t)n;
        ret->head[ret->head_len] = '\0';
        if (end != NULL)
            return true;
    }
    return false;
}

void rig_read(int fd, bool to_head, struct reply *ret)
{
    memset(ret, 0, sizeof(*ret));
    if (!read_head(fd, ret))
        return;
    ck_assert_int_eq(strncmp(ret->head, "HTTP/1.1 ", 9), 0);
    ret->status = (int)strtol(ret->head + 9, NULL, 10);
    const char *length = rig_field(ret, "Content-Length");
    if (to_head || length == NULL)
        return;
    size_t want = strtoul(length, NULL, 10);
    ck_assert_uint_lt(want, sizeof(ret->body));
    while (ret->body_len < want) {
        ssize_t n = rig_recv(fd, ret->body + ret->body_len, want - ret->body_len, 0);
        ck_assert_msg(n > 0, "the body ends after %zu of %zu bytes", ret->body_len, want);
        ret->body_len += (size_t)n;
    }
}

int rig_server_end_of(int client_fd)
{
    struct sockaddr_storage client = {};
    socklen_t len = sizeof(client);
    ck_assert_int_eq(getsockname(client_fd, (struct sockaddr *)&client, &len), 0);
    for (int fd = 0;; fd++) {
        ck_assert_int_lt(fd, FD_SETSIZE);
        struct sockaddr_storage peer = {};
        if (getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer)}) == 0 &&
            memcmp(&peer, &client, len) == 0)
            return fd;
    }
}

bool rig_is_closed(int fd)
{
    char byte;
    ssize_t n = rig_recv(fd, &byte, 1, 0);
    return n == 0 || (n < 0 && errno == ECONNRESET);
}

void rig_request(uint16_t port, const char *method, const char *path, const char *fields,
                 struct reply *ret)
{
    char text[8192];
    int len = snprintf(text, sizeof(text), "%s %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", method,
                       path, fields);
    int fd = rig_connect(port);
    rig_send(fd, text, (size_t)len);
    rig_read(fd, strcmp(method, "HEAD") == 0, ret);
    close(fd);
}

void rig_get(uint16_t port, const char *path, const char *fields, struct reply *ret)
{
    rig_request(port, "GET", path, fields, ret);
}

const char *rig_field(const struct reply *reply, const char *name)
{
    static char value[1024];
    size_t len = strlen(name);
    for (const char *line = strstr(reply->head, "\r\n"); line != NULL && line[2] != '\r';
         line = strstr(line + 2, "\r\n")) {
        if (strncasecmp(line + 2, name, len) != 0 || line[2 + len] != ':')
            continue;
        const char *from = line + 2 + len + 1;
        from += strspn(from, " ");
        snprintf(value, sizeof(value), "%.*s", (int)strcspn(from, "\r"), from);
        return value;
    }
    return NULL;
}

/* ---- the process ---- */

uint64_t rig_now_ms(void)
{
    return glbp_clock_mono_ms();
}

void rig_sleep_ms(uint64_t ms)
{
    struct timespec time = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    nanosleep(&time, NULL);
}

static unsigned count_entries(const char *path)
{
    unsigned n = 0;
    DIR *dir = opendir(path);
    ck_assert_ptr_nonnull(dir);
    while (readdir(dir) != NULL)
        n++;
    closedir(dir);
    return n - 2;
}

unsigned rig_threads(void)
{
    return count_entries("/proc/self/task");
}

unsigned rig_files(void)
{
    return count_entries("/proc/self/fd") - 1;
}

void rig_get_pool(int fd, struct reply *ret)
{
    static const char text[] = "GET /pool HTTP/1.1\r\nHost: h\r\n\r\n";
    rig_send(fd, text, sizeof(text) - 1);
    rig_read(fd, false, ret);
}

uint64_t rig_counter(const struct http_rig *rig, enum glbp_http_counter which)
{
    struct glbp_http_counters counters;
    glbp_http_counters(rig->http, &counters);
    return counters.values[which];
}

bool rig_counter_becomes(const struct http_rig *rig, enum glbp_http_counter which, uint64_t value)
{
    uint64_t last = rig_counter(rig, which);
    for (unsigned still_ms = 0; last != value;) {
        if (still_ms >= 3000)
            return false;
        rig_sleep_ms(5);
        uint64_t now = rig_counter(rig, which);
        still_ms = now == last ? still_ms + 5 : 0;
        last = now;
    }
    return true;
}

uint64_t rig_open_now(const struct http_rig *rig)
{
    return rig_counter(rig, GLBP_HTTP_CONNECTIONS);
}

bool rig_becomes_open(const struct http_rig *rig, uint64_t n)
{
    return rig_counter_becomes(rig, GLBP_HTTP_CONNECTIONS, n);
}
