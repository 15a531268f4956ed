#include "agent/http/exchange.h"

#include <stdlib.h>
#include <strings.h>

#include "agent/base/clock.h"
#include "agent/base/random.h"
#include "agent/http/routes.h"
#include "agent/http/validate.h"

/* Retry-After for requests above the long poll or stream limit. */
#define QUOTA_RETRY_S 5

struct glbp_http_exchange *glbp_exchange_new(struct glbp_http_context *context,
                                             struct glbp_http_buffers *buffers)
{
    struct glbp_http_exchange *exchange = malloc(sizeof(*exchange));
    if (exchange == NULL)
        return NULL;
    *exchange = (struct glbp_http_exchange){.context = context, .output.buffers = buffers};
    context->exchanges++;
    context->counters[GLBP_HTTP_REQUESTS]++;
    return exchange;
}

void glbp_exchange_free(struct glbp_http_exchange *exchange)
{
    if (exchange == NULL)
        return;
    glbp_output_clear(&exchange->output);
    glbp_parse_fini(&exchange->parser);
    glbp_clients_leave(&exchange->context->clients, exchange->bucket);
    if (exchange->quota != NULL)
        atomic_fetch_sub(exchange->quota, 1);
    exchange->context->exchanges--;
    free(exchange);
}

static bool take_quota(struct glbp_http_exchange *exchange, atomic_uint_fast64_t *used,
                       uint64_t limit)
{
    if (atomic_fetch_add(used, 1) >= limit) {
        atomic_fetch_sub(used, 1);
        return false;
    }
    exchange->quota = used;
    return true;
}

static bool may_wait(const struct glbp_http_exchange *exchange)
{
    return !exchange->hung_up && !exchange->context->ending;
}

/* ---- responding ---- */

/* Needs the request's snapshot. Frees its strings, so that a stream or slow reader holds little. */
static enum glbp_exchange_step respond(struct glbp_http_exchange *exchange,
                                       struct glbp_http_response *response)
{
    struct glbp_http_context *context = exchange->context;
    const struct glbp_http_request *request = &exchange->parser.request;
    /* Parsers disagree about malformed chunks, so no request is read after a chunked body. */
    if (response->close || request->chunked || context->stopping || exchange->over_limit)
        exchange->last_step = GLBP_EXCHANGE_LINGER;
    else if (response->events || !request->keep_alive)
        exchange->last_step = GLBP_EXCHANGE_CLOSE;
    else
        exchange->last_step = GLBP_EXCHANGE_KEEP_ALIVE;
    response->close = exchange->last_step != GLBP_EXCHANGE_KEEP_ALIVE;
    if (!glbp_response_render(request, response, &exchange->output))
        return GLBP_EXCHANGE_CLOSE;
    context->counters[GLBP_HTTP_RESPONSES_2XX + response->status / 100 - 2]++;
    if (response->refuses_export)
        context->counters[GLBP_HTTP_REFUSED_EXPORT]++;
    exchange->responded = true;
    exchange->streaming = response->events && request->method != HTTP_HEAD;
    if (exchange->streaming)
        glbp_stream_start(&exchange->stream, &context->store->feed, &response->watch, request,
                          &exchange->output);
    glbp_parse_fini(&exchange->parser);
    return GLBP_EXCHANGE_SEND;
}

enum glbp_exchange_step glbp_exchange_reject(struct glbp_http_exchange *exchange,
                                             enum glbp_rejection reason)
{
    struct glbp_http_request *request = &exchange->parser.request;
    struct glbp_http_response response;
    glbp_rejection_response(reason, &response);
    if (response.status != HTTP_STATUS_SERVICE_UNAVAILABLE || reason == GLBP_HTTP_OVER_BUDGET)
        exchange->context->counters[GLBP_HTTP_REFUSED_REQUEST]++;
    request->snapshot = glbp_snapshot_get(&exchange->context->store->cell);
    enum glbp_exchange_step step = respond(exchange, &response);
    glbp_snapshot_unref(request->snapshot);
    return step;
}

/* ---- long polls and streams ---- */

static void set_unavailable(struct glbp_http_response *response, const char *error)
{
    glbp_response_error(response, HTTP_STATUS_SERVICE_UNAVAILABLE, error);
    response->retry_after_s = QUOTA_RETRY_S;
    response->etag = NULL;
    response->close = response->events;
    response->events = false;
}

/* Counts a long poll or a stream. Above a limit, its response becomes a 503. */
static bool admit_waiting(struct glbp_http_exchange *exchange, struct glbp_http_response *response)
{
    struct glbp_http_context *context = exchange->context;
    struct glbp_http_usage *usage = &context->usage[exchange->parser.request.admin];
    if (exchange->over_limit) {
        context->counters[GLBP_HTTP_REFUSED_FULL]++;
        set_unavailable(response, "too many connections: http.limits.connections is reached");
        return false;
    }
    if (response->events ? take_quota(exchange, &usage->streams, context->streams_max)
                         : take_quota(exchange, &usage->polls, context->polls_max))
        return true;
    context->counters[GLBP_HTTP_REFUSED_QUOTA]++;
    set_unavailable(response, response->events
                                  ? "too many event streams: http.limits.streams is reached"
                                  : "too many long polls: http.limits.polls is reached");
    return false;
}

/* Whether a long poll without an update waits. */
static bool poll_waits(struct glbp_http_exchange *exchange, struct glbp_http_response *response)
{
    uint64_t now_ms = exchange->parser.request.mono_ms;
    if (exchange->quota == NULL) {
        if (!admit_waiting(exchange, response))
            return false;
        uint32_t jitter_ms = glbp_random_below((uint32_t)response->wait_ms / 16 + 1);
        exchange->due_ms = now_ms + response->wait_ms + jitter_ms;
    }
    exchange->watch = response->watch;
    return now_ms < exchange->due_ms && may_wait(exchange);
}

static void admit_stream(struct glbp_http_exchange *exchange, struct glbp_http_response *response)
{
    if (exchange->context->ending)
        set_unavailable(response, "the agent is shutting down");
    else
        (void)admit_waiting(exchange, response);
}

static enum glbp_exchange_step continue_stream(struct glbp_http_exchange *exchange)
{
    struct glbp_http_stream *stream = &exchange->stream;
    bool goes_on = may_wait(exchange);
    if (goes_on && glbp_stream_next(stream, glbp_clock_mono_ms(), &exchange->output))
        return GLBP_EXCHANGE_SEND;
    if (!goes_on || !stream->follows) {
        glbp_stream_end(stream, &exchange->output);
        exchange->streaming = false;
        return GLBP_EXCHANGE_SEND;
    }
    exchange->watch = stream->cursor.watch;
    exchange->due_ms = stream->comment_ms;
    return GLBP_EXCHANGE_WAIT;
}

/* ---- routing ---- */

/* Leaves a reference in request->snapshot. The feed grows after the snapshot is swapped and is read
 * before it here, so a pool that the route did not see counts as an update. */
static void route(struct glbp_store *store, struct glbp_http_request *request,
                  struct glbp_http_response *ret)
{
    uint64_t seen = glbp_feed_number(&store->feed);
    request->snapshot = glbp_snapshot_get(&store->cell);
    request->mono_ms = glbp_clock_mono_ms();
    *ret = (struct glbp_http_response){.status = 0};
    glbp_route(request, ret);
    ret->watch.seen = seen;
}

/* A long poll is routed again each time that it resumes. */
static enum glbp_exchange_step serve(struct glbp_http_exchange *exchange)
{
    struct glbp_store *store = exchange->context->store;
    struct glbp_http_request *request = &exchange->parser.request;
    struct glbp_http_response response;
    route(store, request, &response);
    if (response.on_demand && glbp_on_demand_wait(&store->fresh, request->mono_ms)) {
        glbp_snapshot_unref(request->snapshot);
        route(store, request, &response);
    }
    if (response.events)
        admit_stream(exchange, &response);
    bool waits = response.wait_ms > 0 && poll_waits(exchange, &response);
    enum glbp_exchange_step step = waits ? GLBP_EXCHANGE_WAIT : respond(exchange, &response);
    glbp_snapshot_unref(request->snapshot);
    return step;
}

enum glbp_exchange_step glbp_exchange_next(struct glbp_http_exchange *exchange)
{
    if (exchange->streaming)
        return continue_stream(exchange);
    if (exchange->responded)
        return exchange->last_step;
    return exchange->parser.complete ? serve(exchange) : GLBP_EXCHANGE_READ;
}

/* ---- receiving ---- */

/* Counts a forwarded request among the connections of its client. A proxy's own requests have no
 * limit. False: that client has too many. */
static bool admit_forwarded(struct glbp_http_exchange *exchange)
{
    struct glbp_http_context *context = exchange->context;
    struct glbp_snapshot *snapshot = glbp_snapshot_get(&context->store->cell);
    struct glbp_addr client = glbp_client_of(&exchange->parser.request, snapshot->config);
    bool own = glbp_is_proxy(snapshot->config, &client);
    glbp_snapshot_unref(snapshot);
    if (own)
        return true;
    exchange->bucket = glbp_clients_enter(&context->clients, &client);
    if (exchange->bucket == 0)
        context->counters[GLBP_HTTP_REFUSED_ADDRESS]++;
    return exchange->bucket != 0;
}

static enum glbp_rejection admit(struct glbp_http_exchange *exchange,
                                 const struct glbp_http_peer *peer)
{
    if (peer->proxy && !admit_forwarded(exchange))
        return GLBP_HTTP_CLIENT_FULL;
    enum glbp_rejection result = glbp_validate(&exchange->parser.request);
    if (result != GLBP_HTTP_VALID || exchange->parser.request.method != HTTP_POST)
        return result;
    return glbp_parse_store_body(&exchange->parser) ? GLBP_HTTP_VALID : GLBP_HTTP_NO_MEMORY;
}

enum glbp_exchange_step glbp_exchange_start(struct glbp_http_exchange *exchange,
                                            const struct glbp_server_options *options,
                                            const struct glbp_http_peer *peer, const char *header,
                                            size_t len)
{
    struct glbp_http_request *request = &exchange->parser.request;
    exchange->over_limit = peer->over_limit;
    request->peer = peer->addr;
    request->admin = options->admin;
    request->started_ms = exchange->context->started_ms;
    request->turns = exchange->context->turns;

    enum glbp_rejection result =
        glbp_parse_header(&exchange->parser, header, len, options->header_bytes);
    if (result == GLBP_HTTP_VALID)
        result = admit(exchange, peer);
    if (result != GLBP_HTTP_VALID)
        return glbp_exchange_reject(exchange, result);

    if (exchange->parser.complete)
        return serve(exchange);
    const char *expect = glbp_request_header(request, "Expect");
    if (request->http10 || expect == NULL || strcasecmp(expect, "100-continue") != 0)
        return GLBP_EXCHANGE_READ;
    glbp_output_text(&exchange->output, "HTTP/1.1 100 Continue\r\n\r\n");
    return GLBP_EXCHANGE_SEND;
}

enum glbp_exchange_step glbp_exchange_read(struct glbp_http_exchange *exchange, const char *bytes,
                                           size_t len, size_t *ret_used)
{
    *ret_used = len;
    enum glbp_rejection result = glbp_parse_body(&exchange->parser, bytes, len, ret_used);
    return result == GLBP_HTTP_VALID ? glbp_exchange_next(exchange)
                                     : glbp_exchange_reject(exchange, result);
}
