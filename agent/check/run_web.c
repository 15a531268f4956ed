/* The HTTP and TCP checks, including the fallback from HEAD to GET. */
#include <stdio.h>

#include "agent/check/request.h"
#include "agent/check/run.h"

#define TOO_MANY_REQUESTS 429
#define BAD_GATEWAY       502
#define GATEWAY_TIMEOUT   504

static bool is_expected(const struct glbp_check_config *config,
                        const struct glbp_request_result *response)
{
    if (config->kind != GLBP_CHECK_HTTP)
        return true; /* a TCP check needs only a connection */
    if (response->status == TOO_MANY_REQUESTS)
        return true; /* otherwise our own checks could use up a quota and empty the pool */
    bool listed = config->expect_n == 0 && response->status / 100 == 2;
    for (size_t i = 0; i < config->expect_n; i++)
        listed = listed || config->expect[i] == response->status;
    return listed && response->body_matches;
}

/* Routers, filters and handlers reject HEAD with all kinds of statuses. Only 502 to 504 clearly
 * refer to the gateway's health. */
static bool may_reject_head(const struct glbp_check_config *config,
                            const struct glbp_request_result *response)
{
    if (response->status == 405 || response->status == 501)
        return true;
    return response->status >= 400 && !is_expected(config, response) &&
           (response->status < 502 || response->status > 504);
}

/* With 502 and 504, a proxy reports that the gateway behind it is gone or silent. */
static enum glbp_failure classify_failure(const struct glbp_request_result *response)
{
    if (response->outcome == GLBP_OUTCOME_REFUSED || response->status == BAD_GATEWAY)
        return GLBP_FAILURE_GONE;
    if (response->outcome != GLBP_OUTCOME_ANSWERED || response->status == GATEWAY_TIMEOUT)
        return GLBP_FAILURE_UNCLEAR;
    return GLBP_FAILURE_RESPONDS;
}

static void start(struct glbp_run *run);

static void on_response(void *ctx, const struct glbp_request_result *response)
{
    struct glbp_run *run = ctx;
    bool answered = response->outcome == GLBP_OUTCOME_ANSWERED;
    run->in_progress = NULL;
    if (answered && run->config->method == GLBP_METHOD_HEAD && !run->use_get &&
        may_reject_head(run->config, response)) {
        run->use_get = true;
        start(run); /* within the same timeout */
        return;
    }
    enum glbp_run_result result =
        answered && is_expected(run->config, response) ? GLBP_RUN_GOOD : GLBP_RUN_BAD;
    if (response->outcome == GLBP_OUTCOME_LOCAL_ERROR)
        result = GLBP_RUN_NONE;
    run->rate_limited = answered && response->status == TOO_MANY_REQUESTS;
    run->load = response->load;
    run->failure = classify_failure(response);
    run->done(run, result, response->time_us, response->text);
}

static void start(struct glbp_run *run)
{
    const struct glbp_check_config *config = run->config;
    bool get = run->use_get && config->method == GLBP_METHOD_HEAD;
    const struct glbp_request_spec spec = {
        .url = config->target,
        .method = get ? GLBP_METHOD_GET : config->method,
        .body = config->body,
        .headers_n = config->headers_n,
        .headers = config->headers,
        .unix_path = config->unix_path,
        .ca = config->ca,
        .verify = config->verify,
    };
    struct glbp_check_request *request;
    if (glbp_request_start(run->transfers, &spec, on_response, run, &request) == 0)
        run->in_progress = request;
    else
        run->done(run, GLBP_RUN_NONE, 0, "no result: out of memory");
}

static void drop(struct glbp_run *run)
{
    glbp_request_cancel(run->in_progress);
    run->in_progress = NULL;
}

static void expire(struct glbp_run *run)
{
    const char *local_error = glbp_request_local_error(run->in_progress);
    drop(run);
    char text[64];
    snprintf(text, sizeof(text), "no response within %u ms", (unsigned)run->config->timeout_ms);
    run->done(run, local_error != NULL ? GLBP_RUN_NONE : GLBP_RUN_BAD, 0,
              local_error != NULL ? local_error : text);
}

const struct glbp_run_kind glbp_run_web = {start, expire, drop};
