/* Accepts control connections, dispatches their commands and enforces their timeouts. */
#include "agent/control/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/json.h"
#include "agent/base/log.h"
#include "agent/control/connection.h"
#include "agent/control/request.h"
#include "agent/control/ring.h"
#include "agent/control/socket.h"
#include "proto/err.h"

#define SWEEPS 4 /* deadline checks per idle timeout */

struct glbp_control {
    uv_pipe_t server;
    uv_timer_t sweeper; /* runs while there are connections or an accept is pending */
    struct glbp_control_options options;
    char *path;
    struct glbp_control_socket listener;
    struct glbp_control_ring ring;
    struct glbp_connection *connections;
    unsigned connections_n;
    bool accept_pending; /* out of memory; libuv stops listening until the accept is retried */
    uint64_t last_token;
    bool closing;
    unsigned handles_n; /* libuv handles still open */
    void (*closed)(void *ctx);
    void *closed_ctx;
};

static void handle_is_closed(struct glbp_control *control)
{
    void (*closed)(void *) = control->closed;
    void *ctx = control->closed_ctx;
    control->handles_n--;
    if (!control->closing || control->handles_n > 0)
        return;
    glbp_control_ring_fini(&control->ring);
    free(control->path);
    free(control);
    if (closed != NULL)
        closed(ctx);
}

static void on_handle_closed(uv_handle_t *handle)
{
    handle_is_closed(handle->data);
}

static void on_connection_closed(struct glbp_connection *connection)
{
    struct glbp_control *control = connection->owner;
    struct glbp_connection **link = &control->connections;
    while (*link != connection)
        link = &(*link)->next;
    *link = connection->next;
    if (--control->connections_n == 0 && !control->closing && !control->accept_pending)
        uv_timer_stop(&control->sweeper);
    handle_is_closed(control);
}

/* Encodes a response on the heap: a success if `error` is NULL. Takes the reference to `result`. */
static char *encode_response(json_t *result, const char *error)
{
    json_t *response;
    if (error != NULL) {
        json_decref(result);
        response = json_pack("{sb, so}", "ok", 0, "error", glbp_json_text(error));
    } else {
        response =
            json_pack("{sb, so}", "ok", 1, "result", result == NULL ? json_object() : result);
    }
    char *text = glbp_json_dump(response);
    json_decref(response);
    return text;
}

/* What glbpctl prints for a successful command. */
static const char *outcome_of(const json_t *result)
{
    const char *text = json_string_value(json_object_get(result, "text"));
    return text != NULL ? text : "done";
}

/* Logs a command that changes state. Of a list of config errors, only the first line is logged. */
static void log_command(const struct glbp_control *control,
                        const struct glbp_control_request *request, const char *outcome)
{
    char weight[16] = "";
    if (!glbp_control_changes_state(request->command))
        return;
    if (request->command == GLBP_CONTROL_WEIGHT && request->weight_auto)
        snprintf(weight, sizeof(weight), " auto");
    else if (request->command == GLBP_CONTROL_WEIGHT)
        snprintf(weight, sizeof(weight), " %u", (unsigned)request->weight);
    const char *subject = request->node[0] != '\0' ? request->node : request->group;
    char text[2 * GLBP_CONTROL_ERROR_SIZE];
    snprintf(text, sizeof(text), "command %s%s%s%s by uid %u pid %d: %.*s",
             glbp_control_command_name(request->command), subject[0] == '\0' ? "" : " ", subject,
             weight, (unsigned)request->uid, (int)request->pid, (int)strcspn(outcome, "\n"),
             outcome);
    glbp_log(LOG_NOTICE, "CONTROL", "%s", text);
    if (control->options.on_logged != NULL)
        control->options.on_logged(control->options.ctx, request, text);
}

static void execute(struct glbp_connection *connection)
{
    struct glbp_control *control = connection->owner;
    struct glbp_control_request *request = &connection->request;
    char err[GLBP_CONTROL_ERROR_SIZE] = "";
    json_t *response = NULL;
    request->token = ++control->last_token;
    int result =
        control->options.command(control->options.ctx, request, &response, err, sizeof(err));
    if (result == GLBP_CONTROL_LATER) {
        log_command(control, request, "begun");
        glbp_connection_defer(connection);
        return;
    }
    if (result != 0 && err[0] == '\0')
        snprintf(err, sizeof(err), "%s", glbp_strerror(result));
    log_command(control, request, result == 0 ? outcome_of(response) : err);
    glbp_connection_respond(connection, result == 0 ? encode_response(response, NULL)
                                                    : encode_response(NULL, err));
}

static unsigned count_subscribers(const struct glbp_control *control)
{
    unsigned n = 0;
    for (const struct glbp_connection *c = control->connections; c != NULL; c = c->next)
        n += c->subscribed;
    return n;
}

static void on_line(struct glbp_connection *connection, const char *text, size_t len)
{
    struct glbp_control *control = connection->owner;
    char err[GLBP_CONTROL_ERROR_SIZE];
    /* Keeps the peer's credentials. */
    struct glbp_control_line line = {.request = connection->request};
    if (!glbp_control_line_parse(text, len, &line, err)) {
        glbp_connection_respond(connection, encode_response(NULL, err));
        return;
    }
    connection->request = line.request;
    if (line.follow && count_subscribers(control) >= GLBP_CONTROL_SUBSCRIBERS) {
        glbp_connection_respond(
            connection,
            encode_response(NULL, "24 connections follow the events already: close one"));
    } else if (line.request.command == GLBP_CONTROL_FOLLOW) {
        connection->subscribed = line.follow;
        glbp_connection_respond(connection, glbp_control_ring_response(&control->ring, line.last));
    } else {
        execute(connection);
    }
}

static void on_connection(uv_stream_t *server, int status);

static void on_sweep(uv_timer_t *timer)
{
    struct glbp_control *control = timer->data;
    uint64_t now_ms = glbp_clock_mono_ms();
    for (struct glbp_connection *c = control->connections; c != NULL; c = c->next) {
        if (c->deadline_ms > now_ms)
            continue;
        if (c->state == GLBP_CONNECTION_WAITING)
            glbp_connection_respond_and_close(
                c, encode_response(NULL, "no response within 30 s: see the log for the result"));
        else
            glbp_connection_close(c);
    }
    if (control->accept_pending)
        on_connection((uv_stream_t *)&control->server, 0);
}

static void reject_connection(struct glbp_connection *connection)
{
    static char text[] =
        "{\"ok\":false,\"error\":\"32 control connections are open: close one\"}\n";
    uv_buf_t buf = uv_buf_init(text, sizeof(text) - 1);
    uv_try_write((uv_stream_t *)&connection->pipe, &buf, 1);
    glbp_connection_close(connection);
}

static void on_connection(uv_stream_t *server, int status)
{
    struct glbp_control *control = server->data;
    uint64_t sweep_ms = control->options.idle_ms / SWEEPS + 1;
    if (status != 0)
        return;

    if (!uv_is_active((const uv_handle_t *)&control->sweeper))
        uv_timer_start(&control->sweeper, on_sweep, sweep_ms, sweep_ms);

    struct glbp_connection *connection = calloc(1, sizeof(*connection));
    control->accept_pending = connection == NULL;
    if (connection == NULL)
        return;

    connection->owner = control;
    connection->on_line = on_line;
    connection->on_closed = on_connection_closed;
    connection->idle_ms = control->options.idle_ms;
    connection->next = control->connections;
    control->connections = connection;
    control->connections_n++;
    control->handles_n++;

    glbp_connection_init(connection, server->loop);
    if (uv_accept(server, (uv_stream_t *)&connection->pipe) != 0) {
        glbp_connection_close(connection);
    } else if (control->connections_n > GLBP_CONTROL_CONNECTIONS) {
        reject_connection(connection);
    } else {
        glbp_connection_start(connection);
    }
}

int glbp_control_new(uv_loop_t *loop, const struct glbp_control_options *options, char *err,
                     size_t errcap, struct glbp_control **ret)
{
    struct glbp_control *control = calloc(1, sizeof(*control));
    char *path = strdup(options->path);
    int result = UV_ENOMEM;
    GLBP_ASSERT(options->command != NULL);
    if (control == NULL || path == NULL) {
        snprintf(err, errcap, "out of memory");
        goto fail;
    }
    result = glbp_control_socket_open(path, err, errcap, &control->listener);
    if (result != 0)
        goto fail;
    control->options = *options;
    control->path = path;
    control->options.path = path;
    if (control->options.idle_ms == 0)
        control->options.idle_ms = GLBP_CONTROL_IDLE_MS;
    uv_timer_init(loop, &control->sweeper);
    uv_pipe_init(loop, &control->server, 0);
    control->sweeper.data = control;
    control->server.data = control;
    control->handles_n = 2;
    result = uv_pipe_open(&control->server, control->listener.fd);
    if (result != 0)
        close(control->listener.fd);
    else
        result =
            uv_listen((uv_stream_t *)&control->server, GLBP_CONTROL_CONNECTIONS, on_connection);
    if (result != 0) {
        snprintf(err, errcap, "%s: %s", path, uv_strerror(result));
        glbp_control_close(control, NULL, NULL);
        return result;
    }
    *ret = control;
    return 0;

fail:
    free(control);
    free(path);
    return result;
}

void glbp_control_respond(struct glbp_control *control, uint64_t token, json_t *result,
                          const char *error)
{
    for (struct glbp_connection *c = control->connections; c != NULL; c = c->next) {
        if (c->state == GLBP_CONNECTION_WAITING && c->request.token == token) {
            log_command(control, &c->request, error == NULL ? outcome_of(result) : error);
            glbp_connection_respond(c, encode_response(result, error));
            return;
        }
    }
    json_decref(result);
}

bool glbp_control_is_open(const struct glbp_control *control, uint64_t token)
{
    for (const struct glbp_connection *c = control->connections; c != NULL; c = c->next)
        if (c->state != GLBP_CONNECTION_CLOSING && c->request.token == token)
            return true;
    return false;
}

void glbp_control_event(struct glbp_control *control, const char *line)
{
    const char *copy = glbp_control_ring_add(&control->ring, line);
    for (struct glbp_connection *c = control->connections; c != NULL && copy != NULL; c = c->next) {
        if (!c->subscribed || c->state == GLBP_CONNECTION_CLOSING)
            continue;
        if (!glbp_connection_push(c, strdup(copy)))
            glbp_log(LOG_NOTICE, "CONTROL",
                     "uid %u pid %d follows the events but does not read: disconnected",
                     (unsigned)c->request.uid, (int)c->request.pid);
    }
}

void glbp_control_keep(struct glbp_control *control)
{
    glbp_control_ring_keep(&control->ring);
}

void glbp_control_close(struct glbp_control *control, void (*closed)(void *ctx), void *ctx)
{
    GLBP_ASSERT(!control->closing);
    control->closing = true;
    control->closed = closed;
    control->closed_ctx = ctx;
    glbp_control_socket_remove(control->path, &control->listener);
    for (struct glbp_connection *c = control->connections; c != NULL; c = c->next)
        glbp_connection_close(c);
    uv_close((uv_handle_t *)&control->sweeper, on_handle_closed);
    uv_close((uv_handle_t *)&control->server, on_handle_closed);
}
