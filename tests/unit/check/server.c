/* The scripted HTTP server of the check tests. */
#include "tests/unit/check/server.h"

#include <check.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct server_connection {
    union {
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } as;
    uv_timer_t timer;
    uv_write_t write;
    struct server *server;
    unsigned number; /* counts from 1 */
    unsigned handles;
    char in[4096];
    size_t in_len;
};

static char junk[8190]; /* header lines, also used as an endless body */

static void on_closed(uv_handle_t *handle)
{
    struct server_connection *connection = handle->data;
    if (--connection->handles == 0)
        free(connection);
}

static void drop(struct server_connection *connection)
{
    if (uv_is_closing((uv_handle_t *)&connection->as.stream))
        return;
    connection->server->open--;
    uv_close((uv_handle_t *)&connection->as.stream, on_closed);
    uv_close((uv_handle_t *)&connection->timer, on_closed);
}

static void on_more_sent(uv_write_t *write, int status)
{
    struct server_connection *connection = write->data;
    uv_buf_t buf = uv_buf_init(junk, sizeof(junk));
    if (status != 0 || uv_is_closing((uv_handle_t *)&connection->as.stream))
        return;
    connection->server->sent += sizeof(junk);
    uv_write(write, &connection->as.stream, &buf, 1, on_more_sent);
}

static void on_sent(uv_write_t *write, int status)
{
    struct server_connection *connection = write->data;
    if (connection->server->endless)
        on_more_sent(write, status);
}

static void answer(struct server_connection *connection)
{
    struct server *server = connection->server;
    const char *text = NULL;
    if (strncmp(connection->in, "HEAD ", 5) == 0)
        text = server->head;
    else if (strncmp(connection->in, "GET ", 4) == 0)
        text = server->get;
    else if (strncmp(connection->in, "OPTIONS ", 8) == 0)
        text = server->options;
    if (server->hang_up) {
        drop(connection);
        return;
    }
    if (text == NULL || connection->number <= server->mute_n)
        return;
    uv_buf_t buf = uv_buf_init((char *)(uintptr_t)text, (unsigned)strlen(text));
    connection->write.data = connection;
    uv_write(&connection->write, &connection->as.stream, &buf, 1, on_sent);
}

static void on_timer(uv_timer_t *timer)
{
    answer(timer->data);
}

static void take_request(struct server_connection *connection)
{
    struct server *server = connection->server;
    server->requests++;
    server->heads += strncmp(connection->in, "HEAD ", 5) == 0;
    server->gets += strncmp(connection->in, "GET ", 4) == 0;
    memcpy(server->request, connection->in, sizeof(server->request));
    if (server->delay_ms > 0)
        uv_timer_start(&connection->timer, on_timer, server->delay_ms, 0);
    else
        answer(connection);
}

static void on_alloc(uv_handle_t *handle, size_t size, uv_buf_t *buf)
{
    struct server_connection *connection = handle->data;
    (void)size;
    *buf = uv_buf_init(connection->in + connection->in_len,
                       (unsigned)(sizeof(connection->in) - 1 - connection->in_len));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
    struct server_connection *connection = stream->data;
    (void)buf;
    if (n < 0) {
        drop(connection);
        return;
    }
    connection->in_len += (size_t)n;
    connection->in[connection->in_len] = '\0';
    if (strstr(connection->in, "\r\n\r\n") != NULL)
        take_request(connection);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct server *server = listener->data;
    if (status == UV_EMFILE)
        return; /* expected in the tests of descriptor exhaustion */
    ck_assert_int_eq(status, 0);
    struct server_connection *connection = calloc(1, sizeof(*connection));
    if (listener->type == UV_NAMED_PIPE)
        uv_pipe_init(server->loop, &connection->as.pipe, 0);
    else
        uv_tcp_init(server->loop, &connection->as.tcp);
    uv_timer_init(server->loop, &connection->timer);
    connection->handles = 2;
    connection->as.stream.data = connection;
    connection->timer.data = connection;
    connection->server = server;
    connection->number = ++server->connections;
    server->open++;
    if (uv_accept(listener, &connection->as.stream) != 0) {
        drop(connection);
        return;
    }
    uv_read_start(&connection->as.stream, on_alloc, on_read);
}

/* Returns a bound socket. While it is open, no other test gets the port. */
static int bind_port(const char *host, uint16_t port, struct sockaddr_in *ret_addr)
{
    ck_assert_int_eq(uv_ip4_addr(host, port, ret_addr), 0);
    socklen_t len = sizeof(*ret_addr);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1; /* lets a listener share the port */
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)ret_addr, len), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)ret_addr, &len), 0);
    return fd;
}

void server_open(struct server *server, uv_loop_t *loop)
{
    server_open_at(server, loop, "127.0.0.1", 0);
}

void server_open_at(struct server *server, uv_loop_t *loop, const char *host, uint16_t port)
{
    signal(SIGPIPE, SIG_IGN); /* for the server; the checks thread blocks it itself */
    struct sockaddr_in addr;
    memset(server, 0, sizeof(*server));
    /* Long enough to reach our limit on bytes before libcurl's on the number of headers. */
    static const char line[] = "x-filler: 012345678901234567\r\n";
    for (size_t i = 0; i < sizeof(junk); i++)
        junk[i] = line[i % strlen(line)];
    server->loop = loop;
    uv_tcp_init(loop, &server->tcp);
    server->tcp.data = server;
    bind_port(host, port, &addr); /* so that the port refuses connections after server_close() */
    ck_assert_int_eq(uv_tcp_bind(&server->tcp, (struct sockaddr *)&addr, 0), 0);
    ck_assert_int_eq(uv_listen((uv_stream_t *)&server->tcp, SERVER_CONNECTIONS_MAX, on_connection),
                     0);
    server->port = ntohs(addr.sin_port);
}

void server_open_unix(struct server *server, uv_loop_t *loop, const char *path)
{
    memset(server, 0, sizeof(*server));
    server->loop = loop;
    uv_pipe_init(loop, &server->pipe, 0);
    server->pipe.data = server;
    ck_assert_int_eq(uv_pipe_bind(&server->pipe, path), 0);
    ck_assert_int_eq(uv_listen((uv_stream_t *)&server->pipe, 8, on_connection), 0);
}

void server_close(struct server *server)
{
    uv_handle_t *handle =
        server->port == 0 ? (uv_handle_t *)&server->pipe : (uv_handle_t *)&server->tcp;
    uv_close(handle, NULL);
}

uint16_t server_free_port(void)
{
    struct sockaddr_in addr;
    bind_port("127.0.0.1", 0, &addr);
    return ntohs(addr.sin_port);
}

uint16_t server_full_port(void)
{
    uint16_t port = server_free_port();
    server_silence("127.0.0.1", port);
    return port;
}

int server_silence(const char *host, uint16_t port)
{
    struct sockaddr_in addr;
    int listener = bind_port(host, port, &addr);
    ck_assert_int_eq(listen(listener, 0), 0);
    /* One connection fills the backlog, and the kernel then drops every SYN. */
    int filler = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(filler, (struct sockaddr *)&addr, sizeof(addr)), 0);
    return listener;
}
