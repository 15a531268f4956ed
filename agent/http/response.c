#include "agent/http/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/clock.h"

#define PREFLIGHT_AGE_S "600"

void glbp_response_error(struct glbp_http_response *ret, unsigned status, const char *error)
{
    ret->status = status;
    ret->error = error;
    ret->cache = GLBP_NO_STORE;
}

/* A header that cannot be added (out of memory) is left out. */
static void add(struct MHD_Response *response, const char *name, const char *value)
{
    (void)MHD_add_response_header(response, name, value);
}

static void add_uint(struct MHD_Response *response, const char *name, uint64_t value)
{
    char text[24];
    snprintf(text, sizeof(text), "%" PRIu64, value);
    add(response, name, text);
}

/* ---- the body ---- */

/* The bytes of a snapshot are sent from where they are: the answer holds a reference until the last
 * of them is in the kernel, however many snapshots come meanwhile. */

static void release_snapshot(void *cls)
{
    glbp_snapshot_unref(cls);
}

static void release_pool(void *cls)
{
    glbp_pool_doc_unref(cls);
}

/* Takes the reference of `owner` over. */
static struct MHD_Response *from_body(const struct glbp_body *body, void (*release)(void *owner),
                                      void *owner)
{
    struct MHD_Response *response = MHD_create_response_from_buffer_with_free_callback_cls(
        body->len, body->bytes, release, owner);
    if (response == NULL)
        release(owner);
    return response;
}

static struct MHD_Response *from_writer(const struct glbp_http_request *request,
                                        const struct glbp_http_response *answer)
{
    struct glbp_body body = {.len = 0};
    FILE *out = open_memstream(&body.bytes, &body.len);
    if (out == NULL)
        return NULL;
    bool written = answer->write_body(request, out) && ferror(out) == 0;
    if (fclose(out) == 0 && written && body.bytes != NULL)
        return from_body(&body, free, body.bytes);
    free(body.bytes);
    return NULL;
}

/* {"error": "…"}, the text escaped and cut where the buffer ends. */
static struct MHD_Response *from_error(const char *error)
{
    char escaped[GLBP_ERROR_SIZE];
    size_t len = 0;
    for (const char *p = error; *p != '\0' && len + 2 < sizeof(escaped); p++) {
        unsigned char c = (unsigned char)*p;
        if (c == '"' || c == '\\')
            escaped[len++] = '\\';
        escaped[len++] = c < 0x20 || c >= 0x7f ? '?' : *p;
    }
    escaped[len] = '\0';
    char text[GLBP_ERROR_SIZE + 32];
    int n = snprintf(text, sizeof(text), "{\"error\":\"%s\"}\n", escaped);
    return MHD_create_response_from_buffer((size_t)n, text, MHD_RESPMEM_MUST_COPY);
}

/* Those of GET /pool are, unless the agent stops. */
static bool is_kept(const struct glbp_http_response *answer)
{
    return answer->etag != NULL && !answer->close;
}

/* A 204 and a 304 have neither body nor error. */
static struct MHD_Response *make_response(const struct glbp_http_request *request,
                                          const struct glbp_http_response *answer)
{
    if (answer->error != NULL)
        return from_error(answer->error);
    if (answer->write_body != NULL)
        return from_writer(request, answer);
    if (answer->stream != NULL)
        return glbp_stream_response(answer->stream);
    if (answer->body != NULL && is_kept(answer)) /* by the snapshot, which would never end */
        return from_body(answer->body, release_pool, glbp_pool_doc_ref(answer->pool));
    if (answer->body != NULL)
        return from_body(answer->body, release_snapshot, glbp_snapshot_ref(request->snapshot));
    return MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
}

/* ---- the headers ---- */

/* The value of Access-Control-Allow-Origin; "" if this origin may not read the response. */
static const char *allowed_origin(const struct glbp_http_request *request)
{
    const struct glbp_config *config = request->snapshot->config;
    if (config->http.cors_n == 0)
        return "*";
    const char *origin =
        MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_ORIGIN);
    bool allowed = origin != NULL && strlen(origin) <= GLBP_URL_MAX &&
                   glbp_config_allows_origin(config, origin);
    return allowed ? origin : "";
}

/* The answer depends on the Origin wherever a list is configured, on a refused one too. */
static void add_vary(struct MHD_Response *response, bool origin, bool accept)
{
    if (origin && accept)
        add(response, MHD_HTTP_HEADER_VARY, "Origin, Accept");
    else if (origin)
        add(response, MHD_HTTP_HEADER_VARY, "Origin");
    else if (accept)
        add(response, MHD_HTTP_HEADER_VARY, "Accept");
}

/* A refused origin gets none of these headers, so its browser keeps the answer from the page. The
 * wildcard is safe: there are no credentials, and every client gets the same pool. */
static void add_cors(struct MHD_Response *response, const char *origin, bool preflight)
{
    if (origin[0] == '\0')
        return;
    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    add(response, MHD_HTTP_HEADER_TIMING_ALLOW_ORIGIN, origin);
    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_EXPOSE_HEADERS,
        "Date, Age, ETag, Retry-After, GLBP-Stamp, GLBP-Confirmed, GLBP-Stale, GLBP-Age");
    if (!preflight)
        return;
    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_ALLOW_METHODS, GLBP_METHODS);
    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_ALLOW_HEADERS,
        "Accept, Cache-Control, If-None-Match, Last-Event-ID");
    add(response, MHD_HTTP_HEADER_ACCESS_CONTROL_MAX_AGE, PREFLIGHT_AGE_S);
}

/* GLBP-Confirmed is a time, not an age: so it stays true in a cache, and Date beside it makes the
 * clock of this host harmless. */
static void add_pool(struct MHD_Response *response, const struct glbp_kept_answer *said)
{
    add(response, "GLBP-Stamp", said->pool->stamp_text);
    add_uint(response, "GLBP-Confirmed", said->confirmed_ms);
    add_uint(response, "GLBP-Age", said->age_ms); /* deprecated */
    if (said->stale)
        add(response, "GLBP-Stale", "1");
}

static void add_headers(struct MHD_Response *response, const struct glbp_http_request *request,
                        const struct glbp_http_response *answer,
                        const struct glbp_kept_answer *said)
{
    const struct glbp_config *config = request->snapshot->config;
    if (answer->error != NULL)
        add(response, MHD_HTTP_HEADER_CONTENT_TYPE, GLBP_TYPE_JSON);
    else if (answer->type != NULL)
        add(response, MHD_HTTP_HEADER_CONTENT_TYPE, answer->type);
    if (answer->close)
        add(response, MHD_HTTP_HEADER_CONNECTION, "close");
    if (answer->bare)
        return;
    add(response, MHD_HTTP_HEADER_X_CONTENT_TYPE_OPTIONS, "nosniff");
    add(response, "GLBP-Served-By", config->node);
    if (!answer->admin)
        add_cors(response, said->origin, answer->preflight);
    add_vary(response, config->http.cors_n > 0 && !answer->admin, answer->vary_accept);
    if (answer->pool != NULL)
        add_pool(response, said);
    if (answer->index != 0) { /* Consul's client libraries parse all three */
        add_uint(response, "X-Consul-Index", answer->index);
        add(response, "X-Consul-KnownLeader", "true");
        add(response, "X-Consul-LastContact", "0");
    }
    if (answer->etag != NULL)
        add(response, MHD_HTTP_HEADER_ETAG, answer->etag);
    if (answer->cache != NULL)
        add(response, MHD_HTTP_HEADER_CACHE_CONTROL, answer->cache);
    if (answer->allow != NULL)
        add(response, MHD_HTTP_HEADER_ALLOW, answer->allow);
    if (answer->stream != NULL) /* else nginx collects events until a buffer is full */
        add(response, "X-Accel-Buffering", "no");
    if (answer->retry_after_s != 0)
        add_uint(response, MHD_HTTP_HEADER_RETRY_AFTER, answer->retry_after_s);
}

/* ---- the whole ---- */

/* What the headers say that is not the same for all requests of a snapshot. The age is computed
 * now, not when the snapshot was made: see glbp_pool_doc_age_ms(). */
static struct glbp_kept_answer say(const struct glbp_http_request *request,
                                   const struct glbp_http_response *answer)
{
    struct glbp_kept_answer said = {.pool = answer->pool};
    const char *origin = allowed_origin(request);
    memcpy(said.origin, origin, strlen(origin) + 1);
    if (answer->pool == NULL)
        return said;
    uint64_t age_ms = glbp_pool_doc_age_ms(answer->pool, request->mono_ms, request->started_ms);
    uint64_t wall_ms = glbp_clock_now().wall_ms;
    said.confirmed_ms = wall_ms > age_ms ? wall_ms - age_ms : 0;
    said.age_ms = age_ms;
    said.stale = glbp_pool_doc_is_stale(answer->pool, age_ms);
    return said;
}

static struct MHD_Response *make(const struct glbp_http_request *request,
                                 const struct glbp_http_response *answer,
                                 const struct glbp_kept_answer *said)
{
    struct MHD_Response *response = make_response(request, answer);
    if (response != NULL)
        add_headers(response, request, answer, said);
    return response;
}

/* That the AVG lived so long ago is true, too, and good enough. */
#define KEPT_MS 10

static bool is_true(const struct glbp_kept_answer *kept, const struct glbp_kept_answer *said)
{
    return kept->response != NULL && kept->pool == said->pool &&
           strcmp(kept->origin, said->origin) == 0 && kept->stale == said->stale &&
           said->confirmed_ms - kept->confirmed_ms < KEPT_MS &&
           said->age_ms - kept->age_ms < KEPT_MS;
}

static void destroy_response(void *response)
{
    MHD_destroy_response(response);
}

/* Headers are half of the work for a pool, and a busy agent says the same again and again. So the
 * last answer is sent again while it is true. */
static enum MHD_Result send_kept(const struct glbp_http_request *request,
                                 const struct glbp_http_response *answer,
                                 struct glbp_kept_answer *said)
{
    struct glbp_snapshot *snapshot = request->snapshot;
    struct glbp_kept_answer *kept = &snapshot->kept[answer->status == MHD_HTTP_NOT_MODIFIED];
    enum MHD_Result result = MHD_NO;
    pthread_mutex_lock(&snapshot->kept_mutex);
    if (!is_true(kept, said)) {
        if (kept->response != NULL)
            MHD_destroy_response(kept->response);
        said->response = make(request, answer, said);
        said->destroy = destroy_response;
        *kept = *said;
    }
    if (kept->response != NULL)
        result = MHD_queue_response(request->connection, answer->status, kept->response);
    pthread_mutex_unlock(&snapshot->kept_mutex);
    return result;
}

enum MHD_Result glbp_response_send(const struct glbp_http_request *request,
                                   const struct glbp_http_response *answer)
{
    struct glbp_kept_answer said = say(request, answer);
    if (is_kept(answer))
        return send_kept(request, answer, &said);
    struct MHD_Response *response = make(request, answer, &said);
    if (response == NULL)
        return MHD_NO;
    enum MHD_Result result = MHD_queue_response(request->connection, answer->status, response);
    MHD_destroy_response(response);
    return result;
}
