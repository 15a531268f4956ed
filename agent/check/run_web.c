/* The HTTP and TCP checks, including the fallback from HEAD to GET. */
#include <stdio.h>

#include "agent/check/request.h"
#include "agent/check/run.h"

#define TOO_MANY_REQUESTS 429

static bool is_expected(const struct glbp_check_config *config, const struct glbp_answer *answer)
{
    if (config->kind != GLBP_CHECK_HTTP)
        return true; /* a TCP check needs only a connection */
    if (answer->status == TOO_MANY_REQUESTS)
        return true; /* otherwise our own checks could use up a quota and empty the pool */
    bool listed = config->expect_n == 0 && answer->status / 100 == 2;
    for (size_t i = 0; i < config->expect_n; i++)
        listed = listed || config->expect[i] == answer->status;
    return listed && answer->body_matches;
}

/* Routers, filters and handlers reject HEAD with all kinds of statuses. Only 502 to 504 clearly
 * refer to the gateway's health. */
static bool may_reject_head(const struct glbp_check_config *config,
                            const struct glbp_answer *answer)
{
    if (answer->status == 405 || answer->status == 501)
        return true;
    return answer->status >= 400 && !is_expected(config, answer) &&
           (answer->status < 502 || answer->status > 504);
}

static void start(struct glbp_run *run);

static void on_answer(void *ctx, const struct glbp_answer *answer)
{
    struct glbp_run *run = ctx;
    bool answered = answer->outcome == GLBP_OUTCOME_ANSWERED;
    run->under_way = NULL;
    if (answered && run->config->method == GLBP_METHOD_HEAD && !run->use_get &&
        may_reject_head(run->config, answer)) {
        run->use_get = true;
        start(run); /* within the same timeout */
        return;
    }
    enum glbp_run_result result =
        answered && is_expected(run->config, answer) ? GLBP_RUN_GOOD : GLBP_RUN_BAD;
    if (answer->outcome == GLBP_OUTCOME_SHORTAGE)
        result = GLBP_RUN_NONE;
    run->rate_limited = answered && answer->status == TOO_MANY_REQUESTS;
    run->load = answer->load;
    run->done(run, result, answer->time_us, answer->text);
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
    struct glbp_request *request;
    if (glbp_request_start(run->web, &spec, on_answer, run, &request) == 0)
        run->under_way = request;
    else
        run->done(run, GLBP_RUN_NONE, 0, "no result: out of memory");
}

static void drop(struct glbp_run *run)
{
    glbp_request_cancel(run->under_way);
    run->under_way = NULL;
}

static void expire(struct glbp_run *run)
{
    const char *shortage = glbp_request_shortage(run->under_way);
    drop(run);
    char text[64];
    snprintf(text, sizeof(text), "no response within %u ms", (unsigned)run->config->timeout_ms);
    run->done(run, shortage != NULL ? GLBP_RUN_NONE : GLBP_RUN_BAD, 0,
              shortage != NULL ? shortage : text);
}

const struct glbp_run_kind glbp_run_web = {start, expire, drop};
