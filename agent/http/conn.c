#include "agent/http/conn.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "agent/base/clock.h"
#include "agent/http/budget.h"
#include "agent/http/exchange.h"

#define NEVER UINT64_MAX

/* Closing a socket with unread input resets it, and the client may then lose the response. So input
 * is discarded until the client closes, for at most this long. */
#define LINGER_MS 2000

/* Long timers are rounded up, so that thousands of connections cause few wake-ups. */
#define LONG_TIMER_MS 2000
#define ROUNDING_MS   100

/* How often per send_ms the kernel is asked whether the client is reading. */
#define BACKLOG_CHECKS 4

/* The first byte that a TLS client sends. */
#define TLS_HANDSHAKE 0x16

struct glbp_http_conn {
    TAILQ_ENTRY(glbp_http_conn) link;
    struct glbp_http_conns *conns;
    struct glbp_http_socket socket;
    struct glbp_http_peer peer;
    enum glbp_conn_state state;
    uint64_t entered_ms, deadline_ms;    /* of that state */
    struct glbp_http_exchange *exchange; /* while in a body, sending or parked */

    char *pending; /* unparsed input: an incomplete header, or pipelined requests */
    size_t pending_len;
    size_t searched; /* bytes of an incomplete header that were searched for its end */
    struct glbp_http_charge charge;

    /* Responses that may still be in the kernel. */
    uint64_t backlog_check_ms; /* NEVER: there are none */
    uint64_t acked;            /* bytes that the client had acknowledged at the last check */
    uint64_t progress_ms;      /* when that number last grew */

    uv_timer_t timer;
    uint64_t timer_ms; /* when it fires */
    uv_poll_t poll;
    int events;          /* that `poll` waits for; 0: it is not initialised */
    bool wants_write;    /* the last I/O call needs a writable socket */
    bool kernel_timeout; /* glbp_socket_set_timeout() was called */
    uint8_t handles;     /* that libuv has not released */
};

/* ---- states ---- */

static uint64_t deadline_of(const struct glbp_http_conn *conn)
{
    const struct glbp_http_context *context = conn->conns->context;
    switch (conn->state) {
    case GLBP_CONN_IDLE:
        return conn->entered_ms + context->idle_ms;
    case GLBP_CONN_HEADER:
        return conn->entered_ms + context->header_ms;
    case GLBP_CONN_BODY:
    case GLBP_CONN_SENDING:
        return conn->entered_ms + context->send_ms;
    case GLBP_CONN_PARKED:
        return conn->exchange->due_ms;
    case GLBP_CONN_LINGERING:
        return conn->entered_ms + LINGER_MS;
    case GLBP_CONN_CLOSED:
    case GLBP_CONN_STATES:
        break;
    }
    return NEVER;
}

static void enter(struct glbp_http_conn *conn, enum glbp_conn_state state)
{
    struct glbp_http_conns *conns = conn->conns;
    TAILQ_REMOVE(&conns->lists[conn->state], conn, link);
    TAILQ_INSERT_TAIL(&conns->lists[state], conn, link);
    conn->state = state;
    conn->entered_ms = glbp_clock_mono_ms();
    conn->deadline_ms = deadline_of(conn);
    const struct glbp_http_conn *oldest = TAILQ_FIRST(&conns->lists[GLBP_CONN_IDLE]);
    atomic_store_explicit(&conns->oldest_idle_ms, oldest != NULL ? oldest->entered_ms : NEVER,
                          memory_order_relaxed);
}

static void end_exchange(struct glbp_http_conn *conn, enum glbp_conn_state next)
{
    glbp_exchange_free(conn->exchange);
    conn->exchange = NULL;
    enter(conn, next);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct glbp_http_conn *conn = handle->data;
    if (--conn->handles > 0)
        return;
    TAILQ_REMOVE(&conn->conns->lists[GLBP_CONN_CLOSED], conn, link);
    free(conn->pending);
    free(conn);
}

/* `conn` and its pending input stay allocated until the current callback has returned. */
static void close_conn(struct glbp_http_conn *conn)
{
    struct glbp_http_conns *conns = conn->conns;
    end_exchange(conn, GLBP_CONN_CLOSED);
    uv_close((uv_handle_t *)&conn->timer, on_handle_closed);
    if (conn->events != 0)
        uv_close((uv_handle_t *)&conn->poll, on_handle_closed);
    /* A client that sees the close may reconnect at once, so the counts are released first. */
    glbp_budget_release(&conn->charge);
    glbp_clients_leave(&conns->context->clients, conn->peer.bucket);
    atomic_fetch_sub(conns->open, 1);
    conns->context->counters[GLBP_HTTP_CONNECTIONS]--;
    glbp_socket_limit_backlog(&conn->socket, conns->context->send_ms);
    glbp_socket_close(&conn->socket);
}

static void expire(struct glbp_http_conn *conn)
{
    conn->conns->context->counters[GLBP_HTTP_EXPIRED]++;
    glbp_socket_drop_backlog(&conn->socket);
    close_conn(conn);
}

/* ---- sending ---- */

/* send_ms also applies to data that the kernel has accepted but the client does not read. For a
 * stream the kernel enforces it, which needs no wake-ups and also detects a vanished client. */
static void watch_backlog(struct glbp_http_conn *conn)
{
    unsigned send_ms = conn->conns->context->send_ms;
    if (conn->kernel_timeout)
        return;
    if (conn->exchange->streaming) {
        glbp_socket_set_timeout(&conn->socket, send_ms);
        conn->kernel_timeout = true;
    } else if (conn->backlog_check_ms == NEVER) {
        conn->progress_ms = conn->entered_ms;
        conn->backlog_check_ms = conn->entered_ms + send_ms / BACKLOG_CHECKS;
    }
}

/* Schedules the next check. False: the client has read nothing for send_ms. */
static bool check_backlog(struct glbp_http_conn *conn, uint64_t now_ms)
{
    unsigned send_ms = conn->conns->context->send_ms;
    uint64_t before = conn->acked;
    bool backlog = glbp_socket_has_backlog(&conn->socket, &conn->acked);
    if (!backlog || conn->acked != before)
        conn->progress_ms = now_ms;
    conn->backlog_check_ms = backlog ? now_ms + send_ms / BACKLOG_CHECKS : NEVER;
    return now_ms - conn->progress_ms < send_ms;
}

static void take_step(struct glbp_http_conn *conn, enum glbp_exchange_step step)
{
    switch (step) {
    case GLBP_EXCHANGE_READ:
        if (conn->state != GLBP_CONN_BODY)
            enter(conn, GLBP_CONN_BODY);
        break;
    case GLBP_EXCHANGE_SEND:
        enter(conn, GLBP_CONN_SENDING);
        watch_backlog(conn);
        break;
    case GLBP_EXCHANGE_WAIT:
        enter(conn, GLBP_CONN_PARKED);
        break;
    case GLBP_EXCHANGE_KEEP_ALIVE:
        end_exchange(conn, GLBP_CONN_IDLE);
        break;
    case GLBP_EXCHANGE_CLOSE:
    case GLBP_EXCHANGE_LINGER:
        /* The reserve is for requests, and has no room for lingering. */
        if (step == GLBP_EXCHANGE_CLOSE || conn->peer.over_limit) {
            close_conn(conn);
        } else {
            end_exchange(conn, GLBP_CONN_LINGERING);
            glbp_socket_shutdown(&conn->socket);
        }
        break;
    }
}

/* True if the call transferred data. Otherwise records what it waits for, or closes. */
static bool io_succeeded(struct glbp_http_conn *conn, enum glbp_io result)
{
    conn->wants_write = result == GLBP_IO_WANT_WRITE;
    if (result == GLBP_IO_CLOSED)
        close_conn(conn);
    return result == GLBP_IO_DONE;
}

/* Sends until the socket is full or the exchange has no more output. */
static void flush(struct glbp_http_conn *conn)
{
    while (conn->state == GLBP_CONN_SENDING &&
           io_succeeded(conn, glbp_output_flush(&conn->exchange->output, &conn->socket)))
        take_step(conn, glbp_exchange_next(conn->exchange));
}

/* ---- receiving ---- */

/* No request is read until the previous response is sent, which bounds the pending input. */
static bool is_reading(const struct glbp_http_conn *conn)
{
    return conn->state != GLBP_CONN_SENDING && conn->state != GLBP_CONN_PARKED &&
           conn->state != GLBP_CONN_CLOSED;
}

/* Rejects the request that is arriving or waiting. */
static void reject(struct glbp_http_conn *conn, enum glbp_rejection reason)
{
    if (conn->exchange == NULL)
        conn->exchange = glbp_exchange_new(conn->conns->context, &conn->conns->buffers);
    if (conn->exchange == NULL)
        close_conn(conn);
    else
        take_step(conn, glbp_exchange_reject(conn->exchange, reason));
}

/* Returns the number of bytes consumed; 0 if the header is incomplete. */
static size_t consume_header(struct glbp_http_conn *conn, const char *bytes, size_t len)
{
    struct glbp_http_conns *conns = conn->conns;
    if (bytes[0] == '\r' || bytes[0] == '\n') /* empty lines before a request (RFC 9112, 2.2) */
        return 1;
    if (bytes[0] == TLS_HANDSHAKE) { /* the client would wait for a response until header_ms */
        reject(conn, GLBP_HTTP_UNEXPECTED_TLS);
        return len;
    }

    size_t size = glbp_parse_header_size(bytes, len, conn->searched);
    if (size == 0 && len <= conns->options->header_bytes) {
        conn->searched = len;
        if (conn->state == GLBP_CONN_IDLE)
            enter(conn, GLBP_CONN_HEADER);
        return 0;
    }

    size = size > 0 ? size : len;
    conn->searched = 0;
    conn->exchange = glbp_exchange_new(conns->context, &conns->buffers);
    if (conn->exchange == NULL)
        close_conn(conn);
    else
        take_step(conn,
                  glbp_exchange_start(conn->exchange, conns->options, &conn->peer, bytes, size));
    return size;
}

/* Serves requests until it has to wait. Returns the number of bytes consumed. */
static size_t consume(struct glbp_http_conn *conn, const char *bytes, size_t len)
{
    size_t at = 0;
    while (at < len && is_reading(conn)) {
        size_t used = 0;
        if (conn->state == GLBP_CONN_LINGERING)
            return len;
        if (conn->state == GLBP_CONN_BODY)
            take_step(conn, glbp_exchange_read(conn->exchange, bytes + at, len - at, &used));
        else if ((used = consume_header(conn, bytes + at, len - at)) == 0)
            break;
        at += used;
        flush(conn);
    }
    return at;
}

static void append_pending(struct glbp_http_conn *conn, const char *bytes, size_t len)
{
    if (len == 0 || conn->state == GLBP_CONN_CLOSED)
        return;
    char *grown = realloc(conn->pending, conn->pending_len + len);
    if (grown == NULL) {
        close_conn(conn);
        return;
    }
    memcpy(grown + conn->pending_len, bytes, len);
    conn->pending = grown;
    conn->pending_len += len;
}

static void consume_pending(struct glbp_http_conn *conn)
{
    size_t used = consume(conn, conn->pending, conn->pending_len);
    conn->pending_len -= used;
    if (conn->pending_len == 0) {
        free(conn->pending);
        conn->pending = NULL;
    } else if (used > 0) {
        memmove(conn->pending, conn->pending + used, conn->pending_len);
    }
}

/* After a read without data. An incomplete TLS handshake or record has header_ms. A complete one
 * that is not part of a request, such as a KeyUpdate, leaves the connection idle. */
static void follow_tls(struct glbp_http_conn *conn)
{
    if (conn->state == GLBP_CONN_IDLE && glbp_socket_has_partial_input(&conn->socket))
        enter(conn, GLBP_CONN_HEADER);
    else if (conn->state == GLBP_CONN_HEADER && conn->pending_len == 0 && !conn->peer.over_limit &&
             !glbp_socket_has_partial_input(&conn->socket))
        enter(conn, GLBP_CONN_IDLE);
}

/* Reads once, so that a busy client cannot starve the others. */
static void receive(struct glbp_http_conn *conn)
{
    char *input = conn->conns->input;
    size_t len = 0;
    if (!io_succeeded(conn, glbp_socket_read(&conn->socket, input, &len))) {
        follow_tls(conn);
    } else if (conn->pending_len > 0) {
        append_pending(conn, input, len);
        consume_pending(conn);
    } else {
        size_t used = consume(conn, input, len);
        append_pending(conn, input + used, len - used);
    }
}

/* ---- memory ---- */

static bool charge_memory(struct glbp_http_conn *conn)
{
    struct glbp_http_context *context = conn->conns->context;
    const struct glbp_http_exchange *exchange = conn->exchange;
    size_t held = conn->pending_len;
    unsigned bucket = conn->peer.bucket;
    if (exchange != NULL) {
        held += exchange->parser.allocated + exchange->output.owned;
        bucket = conn->peer.proxy ? exchange->bucket : bucket;
    }
    return glbp_budget_charge(&conn->charge, held,
                              &context->usage[conn->conns->options->admin].bytes,
                              glbp_clients_bytes(&context->clients, bucket));
}

/* Only what is held during a wait counts, so a request that is served at once needs no budget. */
static void enforce_budget(struct glbp_http_conn *conn)
{
    if (conn->state == GLBP_CONN_CLOSED || charge_memory(conn))
        return;
    if (conn->state == GLBP_CONN_SENDING || (conn->exchange != NULL && conn->exchange->responded)) {
        expire(conn);
        return;
    }
    reject(conn, GLBP_HTTP_OVER_BUDGET);
    flush(conn);
    free(conn->pending);
    conn->pending = NULL;
    conn->pending_len = 0;
}

/* ---- events ---- */

static void on_poll(uv_poll_t *poll, int status, int events);
static void on_timer(uv_timer_t *timer);

/* A timer that would fire too early is left running, so a busy connection rarely restarts it. */
static void arm_timer(struct glbp_http_conn *conn)
{
    uint64_t at_ms = MIN(conn->deadline_ms, conn->backlog_check_ms);
    if (at_ms >= conn->timer_ms)
        return;
    conn->timer_ms = at_ms;
    uint64_t now_ms = glbp_clock_mono_ms();
    if (at_ms > now_ms + LONG_TIMER_MS)
        at_ms += ROUNDING_MS - at_ms % ROUNDING_MS;
    glbp_clock_timer(&conn->timer, on_timer, at_ms > now_ms ? at_ms - now_ms : 1);
}

/* Every callback ends here. Registering a socket takes several system calls, so it is put off until
 * the first wait, which a connection with a single request may never reach. */
static void wait_for_events(struct glbp_http_conn *conn)
{
    enforce_budget(conn);
    if (conn->state == GLBP_CONN_CLOSED)
        return;
    if (conn->events == 0) {
        if (uv_poll_init_socket(conn->conns->loop, &conn->poll, conn->socket.fd) != 0) {
            close_conn(conn);
            return;
        }
        conn->poll.data = conn;
        conn->handles++;
    }
    int events = conn->wants_write ? UV_WRITABLE : UV_READABLE;
    if (conn->state == GLBP_CONN_PARKED)
        events = UV_DISCONNECT;
    if (events != conn->events)
        (void)uv_poll_start(&conn->poll, events, on_poll);
    conn->events = events;
    arm_timer(conn);
}

/* Continues a parked or sending connection, and then serves its pipelined requests. */
static void resume(struct glbp_http_conn *conn)
{
    if (conn->state == GLBP_CONN_PARKED)
        take_step(conn, glbp_exchange_next(conn->exchange));
    flush(conn);
    consume_pending(conn);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct glbp_http_conn *conn = poll->data;
    if (status < 0) {
        close_conn(conn);
    } else if (is_reading(conn)) {
        receive(conn);
    } else {
        conn->exchange->hung_up |= (events & UV_DISCONNECT) != 0;
        resume(conn);
    }
    wait_for_events(conn);
}

static void on_timer(uv_timer_t *timer)
{
    struct glbp_http_conn *conn = timer->data;
    uint64_t now_ms = glbp_clock_mono_ms();
    conn->timer_ms = NEVER;
    if (now_ms >= conn->backlog_check_ms && !check_backlog(conn, now_ms)) {
        expire(conn);
    } else if (now_ms >= conn->deadline_ms) {
        if (conn->state == GLBP_CONN_PARKED)
            resume(conn);
        else if (conn->state == GLBP_CONN_LINGERING)
            close_conn(conn);
        else
            expire(conn);
    }
    wait_for_events(conn);
}

/* ---- the interface ---- */

void glbp_conns_init(struct glbp_http_conns *conns, uv_loop_t *loop,
                     struct glbp_http_context *context, const struct glbp_server_options *options,
                     atomic_uint *open)
{
    conns->loop = loop;
    conns->context = context;
    conns->options = options;
    conns->open = open;
    for (size_t i = 0; i < GLBP_CONN_STATES; i++)
        TAILQ_INIT(&conns->lists[i]);
    atomic_init(&conns->oldest_idle_ms, NEVER);
}

bool glbp_conns_add(struct glbp_http_conns *conns, struct glbp_http_socket socket,
                    const struct glbp_http_peer *peer)
{
    struct glbp_http_conn *conn = malloc(sizeof(*conn));
    if (conn == NULL)
        return false;
    *conn = (struct glbp_http_conn){.conns = conns,
                                    .socket = socket,
                                    .peer = *peer,
                                    .backlog_check_ms = NEVER,
                                    .timer_ms = NEVER,
                                    .handles = 1};
    (void)uv_timer_init(conns->loop, &conn->timer);
    conn->timer.data = conn;
    conns->context->counters[GLBP_HTTP_CONNECTIONS]++;
    TAILQ_INSERT_TAIL(&conns->lists[conn->state], conn, link);
    enter(conn, peer->over_limit ? GLBP_CONN_HEADER : GLBP_CONN_IDLE);
    if (socket.tls == NULL) /* the request has often arrived already */
        receive(conn);
    wait_for_events(conn);
    return true;
}

void glbp_conns_resume(struct glbp_http_conns *conns)
{
    const struct glbp_http_context *context = conns->context;
    struct glbp_http_conn_list *parked = &conns->lists[GLBP_CONN_PARKED];
    /* A connection that parks again goes behind `last`. */
    const struct glbp_http_conn *last = TAILQ_LAST(parked, glbp_http_conn_list);
    for (struct glbp_http_conn *conn = TAILQ_FIRST(parked), *next; conn != NULL; conn = next) {
        next = conn != last ? TAILQ_NEXT(conn, link) : NULL;
        if (context->ending ||
            glbp_feed_has_update(&context->store->feed, &conn->exchange->watch)) {
            resume(conn);
            wait_for_events(conn);
        }
    }
}

static void update_deadline(struct glbp_http_conn *conn)
{
    if (conn->kernel_timeout)
        glbp_socket_set_timeout(&conn->socket, conn->conns->context->send_ms);
    if (conn->backlog_check_ms != NEVER)
        conn->backlog_check_ms = glbp_clock_mono_ms();
    conn->deadline_ms = deadline_of(conn);
    arm_timer(conn);
}

void glbp_conns_update_deadlines(struct glbp_http_conns *conns)
{
    unsigned changes = conns->context->timeout_changes;
    if (changes == conns->timeout_changes)
        return;
    conns->timeout_changes = changes;
    for (size_t state = 0; state < GLBP_CONN_CLOSED; state++)
        for (struct glbp_http_conn *conn = TAILQ_FIRST(&conns->lists[state]); conn != NULL;
             conn = TAILQ_NEXT(conn, link))
            update_deadline(conn);
}

void glbp_conns_evict(struct glbp_http_conns *conns)
{
    conns->context->counters[GLBP_HTTP_EVICTED]++;
    expire(TAILQ_FIRST(&conns->lists[GLBP_CONN_IDLE]));
}

void glbp_conns_close_all(struct glbp_http_conns *conns)
{
    for (size_t state = 0; state < GLBP_CONN_CLOSED; state++)
        while (!TAILQ_EMPTY(&conns->lists[state]))
            close_conn(TAILQ_FIRST(&conns->lists[state]));
}
