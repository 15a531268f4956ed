/* Target http: a client's bytes, served by the real connection code over a socket pair. The event
 * loop runs in this thread, so no run waits for a timeout.
 *
 * Input: one byte of options, then what the client sends. A valid request follows it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/http/conn.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/http_check.h"

#define INPUT_MAX  4096
#define OUTPUT_MAX (16 << 20)
#define PASSES_MAX 100000 /* of the loop, per input; more means that the connection hangs */

enum option {
    ADMIN = 1,
    PROXY = 2,        /* the peer is a trusted proxy */
    SMALL_BUFFER = 4, /* responses block */
    UPDATE = 8,       /* the pool changes after the last byte is sent */
    ABORT = 16,       /* the client disappears without reading */
    PIECES_SHIFT = 5, /* the remaining bits choose how many bytes are sent at once */
};

static const char LAST[] =
    "\r\n\r\nGET /health HTTP/1.1\r\nHost: a.example.com\r\nConnection: close\r\n\r\n";

static const struct glbp_addr LOOPBACK = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}};

static uv_loop_t loop;
static struct glbp_http_context context;
static struct glbp_server_options options = {.header_bytes = HTTP_CHECK_HEADER_MAX};
static struct glbp_http_conns conns;
static atomic_uint open_n;

/* ---- the server ---- */

static void publish(uint64_t version)
{
    struct glbp_gateway gateway = {.node = "a",
                                   .slot = 1,
                                   .addr = LOOPBACK,
                                   .url = "http://a.example.com",
                                   .labels = "site=fra,a-b=1",
                                   .weight = 100,
                                   .agent = GLBP_AGENT_LIVE,
                                   .reported_flags = GLBP_FLAG_HEALTHY};
    struct glbp_table table = {.stamp = {.term = 1, .version = version, .avg = "a"},
                               .head = {.group_name = "web",
                                        .flags = GLBP_HEAD_MAJORITY,
                                        .load_balancing = GLBP_LB_HOST_DEPENDENT,
                                        .refresh_ms = 5000,
                                        .hold_ms = UINT32_MAX /* never stale */},
                               .n = 1,
                               .gateways = &gateway};
    struct glbp_snapshot *snapshot = glbp_snapshot_new(context.store->cell.current->config);
    FUZZ_REQUIRE(snapshot != NULL);
    snapshot->groups[0].pool = glbp_pool_doc_new(&table, 10, "");
    snapshot->groups[0].state = GLBP_ACTIVE;
    FUZZ_REQUIRE(snapshot->groups[0].pool != NULL);
    glbp_pool_doc_confirm(snapshot->groups[0].pool, glbp_clock_mono_ms(), true);
    glbp_store_put(context.store, snapshot);
    glbp_conns_resume(&conns);
}

static void start_server(void)
{
    static char *hosts[] = {"a.example.com"};
    static char *origins[] = {"https://*.example.com"};
    static atomic_uint_fast64_t turns[1];
    static struct glbp_group_section section = {.core = {.name = "web", .id = 10}};
    static struct glbp_config config = {.refs = 1, .node = "a", .groups_n = 1, .groups = &section};
    config.http.admin_listen.addr = LOOPBACK;
    config.http.exports = true;
    config.http.hosts = hosts;
    config.http.cors = origins;
    config.http.proxies[0] = (struct glbp_prefix){.addr = LOOPBACK, .bits = 128};
    config.http.hosts_n = config.http.cors_n = config.http.proxies_n = 1;
    context.store = glbp_store_new(&config);
    context.turns = turns;
    context.polls_max = context.streams_max = 1;
    context.header_ms = context.send_ms = context.idle_ms = 3600000;
    FUZZ_REQUIRE(context.store != NULL && glbp_clients_init(&context.clients, 1) == 0);
    FUZZ_REQUIRE(uv_loop_init(&loop) == 0);
    glbp_conns_init(&conns, &loop, &context, &options, &open_n);
    glbp_feed_begin(&context.store->feed, 1);
    publish(1);
}

/* Other connections would use the loop's buffers between two passes. */
static void run_loop(void)
{
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    memset(conns.input, '!', INPUT_MAX);
    memset(conns.buffers.head, '!', sizeof(conns.buffers.head));
}

/* ---- the client ---- */

static int connect_client(unsigned flags)
{
    int ends[2];
    const int smallest = 1;
    FUZZ_REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    if ((flags & SMALL_BUFFER) != 0)
        (void)setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &smallest, sizeof(smallest));
    const struct glbp_http_peer peer = {.addr = LOOPBACK, .proxy = (flags & PROXY) != 0};
    options.admin = (flags & ADMIN) != 0;
    open_n++;
    FUZZ_REQUIRE(glbp_conns_add(&conns, (struct glbp_http_socket){.fd = ends[1]}, &peer));
    return ends[0];
}

/* After 128 pieces the rest is sent at once, because a socket pair holds only so many writes. */
static void send_in_pieces(int fd, const char *text, size_t len, unsigned flags)
{
    static const size_t sizes[] = {SIZE_MAX, 1, 3, 7, 16, 41, 200, 1024};
    for (size_t at = 0, pieces = 0; at < len && open_n > 0; pieces++) {
        size_t n = pieces < 128 ? MIN(sizes[flags >> PIECES_SHIFT], len - at) : len - at;
        FUZZ_REQUIRE(send(fd, text + at, n, MSG_NOSIGNAL) == (ssize_t)n);
        at += n;
        run_loop();
    }
}

/* Hanging up ends long polls and streams. Returns the number of bytes read. */
static size_t hang_up_and_read(int fd, bool reads, char *ret)
{
    size_t len = 0;
    (void)shutdown(fd, reads ? SHUT_WR : SHUT_RDWR);
    unsigned passes = 0;
    do {
        FUZZ_REQUIRE(passes++ < PASSES_MAX);
        run_loop();
        for (ssize_t n; (n = recv(fd, ret + len, OUTPUT_MAX - len, 0)) > 0;)
            len += (size_t)n;
    } while (open_n > 0);
    FUZZ_REQUIRE(len < OUTPUT_MAX);
    ret[len] = '\0';
    close(fd);
    return len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char input[INPUT_MAX + sizeof(LAST)];
    static char output[OUTPUT_MAX];
    if (context.store == NULL)
        start_server();
    if (size == 0 || size > INPUT_MAX)
        return 0;
    unsigned flags = data[0];
    memcpy(input, data + 1, size - 1);
    memcpy(input + size - 1, LAST, sizeof(LAST));
    size_t input_len = size - 1 + strlen(LAST);

    int fd = connect_client(flags);
    send_in_pieces(fd, input, input_len, flags);
    bool updates = (flags & UPDATE) != 0 && context.exchanges > 0;
    if (updates)
        publish(2);
    size_t output_len = hang_up_and_read(fd, (flags & ABORT) == 0, output);
    if (updates)
        publish(1);

    if (getenv("FUZZ_TRACE") != NULL)
        fprintf(stderr, "%s\n", output);
    if ((flags & ABORT) == 0)
        http_check(input, input_len, output, output_len);
    /* Everything was released, so no limit is ever reached. */
    FUZZ_REQUIRE(!uv_loop_alive(&loop) && context.exchanges == 0);
    const struct glbp_http_usage *usage = &context.usage[options.admin];
    FUZZ_REQUIRE(usage->polls == 0 && usage->streams == 0 && usage->bytes == 0);
    FUZZ_REQUIRE(context.counters[GLBP_HTTP_REFUSED_ADDRESS] == 0);
    FUZZ_REQUIRE(context.store->cell.current->refs == 1);
    return 0;
}
