/* Starts and stops the checks thread, and passes messages between it and the protocol thread. */
#include "agent/check/checks.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/base/queue.h"
#include "agent/check/worker.h"

/* A message from the protocol thread to the checks thread. */
struct order {
    struct glbp_queue_item item;
    enum { ORDER_CONFIG, ORDER_RENEW, ORDER_PROBE, ORDER_LOOK_UP } kind;
    const struct glbp_config *config;
    uint32_t group_id;
    uint32_t timeout_ms;
    struct glbp_probe probe;
};

/* A message from the checks thread to the protocol thread. Unused fields are zero. */
struct news {
    struct glbp_queue_item item;
    enum { NEWS_HEALTH, NEWS_REPORT, NEWS_PROBE, NEWS_NAME } kind;
    uint32_t group_id;
    struct glbp_health health;
    bool urgent;
    struct glbp_check_report report; /* its name and text point into `bytes` */
    enum glbp_probe_result result;
    uint32_t status;
    size_t addrs_n;
    struct glbp_addr *addrs;
    char bytes[]; /* two strings: the node, host or check name, then the text */
};

struct glbp_checks {
    struct glbp_worker worker; /* owned by the checks thread once that runs */
    struct glbp_queue orders;  /* on the worker's loop */
    struct glbp_queue news;    /* on the owner's loop */
    uv_prepare_t pass;         /* on the owner's loop; collects non-urgent updates */
    struct glbp_checks_callbacks callbacks;
    struct glbp_queue_item stop; /* the final command; embedded, so that stopping cannot fail */
    uint64_t look_up_ms;         /* earliest time of the next lookup request */
    uv_thread_t thread;
    bool stopped;
};

/* ---- On the checks thread. ---- */

/*
 * Returns NULL if out of memory, and the update is then lost. Checks and lookups repeat, and the
 * protocol treats a missing probe result as inconclusive.
 */
static struct news *make_news(const char *name, const char *text)
{
    size_t name_size = strlen(name) + 1;
    size_t text_size = strlen(text) + 1;
    struct news *news = calloc(1, sizeof(*news) + name_size + text_size);
    if (news == NULL)
        return NULL;
    memcpy(news->bytes, name, name_size);
    memcpy(news->bytes + name_size, text, text_size);
    return news;
}

/* A non-urgent update waits for the loop's next pass, to avoid a wakeup for every check run. */
static void send_news(struct glbp_checks *checks, struct news *news, bool urgent)
{
    if (urgent)
        glbp_queue_push(&checks->news, &news->item);
    else
        glbp_queue_push_later(&checks->news, &news->item);
}

static void send_health(void *ctx, uint32_t group_id, const struct glbp_health *health, bool urgent)
{
    struct glbp_checks *checks = ctx;
    struct news *news = make_news("", "");
    if (news == NULL)
        return;
    news->kind = NEWS_HEALTH;
    news->group_id = group_id;
    news->health = *health;
    news->urgent = urgent;
    send_news(checks, news, urgent);
}

static void send_report(void *ctx, const struct glbp_check_report *report)
{
    struct glbp_checks *checks = ctx;
    struct news *news = make_news(report->name, report->text);
    if (news == NULL)
        return;
    news->kind = NEWS_REPORT;
    news->report = *report;
    news->report.name = news->bytes;
    news->report.text = news->bytes + strlen(report->name) + 1;
    send_news(checks, news, report->changed);
}

static void send_probe(void *ctx, uint32_t group_id, const char *node,
                       enum glbp_probe_result result, uint32_t status, const char *text)
{
    struct glbp_checks *checks = ctx;
    struct news *news = make_news(node, text);
    if (news == NULL)
        return;
    news->kind = NEWS_PROBE;
    news->group_id = group_id;
    news->result = result;
    news->status = status;
    glbp_queue_push(&checks->news, &news->item);
}

static void send_name(void *ctx, const char *host, const struct glbp_addr *addrs, size_t n)
{
    struct glbp_checks *checks = ctx;
    struct news *news = make_news(host, "");
    if (news == NULL)
        return;
    news->addrs = malloc(n * sizeof(*addrs));
    if (news->addrs == NULL) {
        free(news);
        return;
    }
    memcpy(news->addrs, addrs, n * sizeof(*addrs));
    news->addrs_n = n;
    news->kind = NEWS_NAME;
    glbp_queue_push(&checks->news, &news->item);
}

static void order_free(struct order *order)
{
    glbp_config_unref(order->config);
    free(order);
}

static void on_order(void *ctx, struct glbp_queue_item *item)
{
    struct glbp_checks *checks = ctx;
    struct order *order = (struct order *)item;
    if (item == &checks->stop) {
        glbp_worker_close(&checks->worker);
        glbp_queue_close(&checks->orders, NULL);
        return;
    }
    switch (order->kind) {
    case ORDER_CONFIG:
        if (glbp_worker_apply(&checks->worker, order->config) != 0)
            glbp_log(3, "MEMORY", "out of memory: keeping the previous checks");
        break;
    case ORDER_RENEW:
        glbp_health_monitor_renew(&checks->worker.board, order->group_id);
        break;
    case ORDER_PROBE:
        glbp_prober_start(&checks->worker.prober, order->group_id, &order->probe,
                          order->timeout_ms);
        break;
    case ORDER_LOOK_UP:
        glbp_peers_look_again(&checks->worker.peers);
        break;
    }
    order_free(order);
}

static void run(void *arg)
{
    struct glbp_checks *checks = arg;
    /* uv_run() returns once the stop command has closed all handles. */
    pthread_setname_np(pthread_self(), "glbp-checks");
    uv_run(&checks->worker.loop, UV_RUN_DEFAULT);
    glbp_worker_fini(&checks->worker);
}

/* ---- On the owner's thread. ---- */

static void tell(const struct glbp_checks_callbacks *callbacks, const struct news *news)
{
    switch (news->kind) {
    case NEWS_HEALTH:
        if (callbacks->on_health != NULL)
            callbacks->on_health(callbacks->ctx, news->group_id, &news->health, news->urgent);
        break;
    case NEWS_REPORT:
        if (callbacks->on_check != NULL)
            callbacks->on_check(callbacks->ctx, &news->report);
        break;
    case NEWS_PROBE:
        if (callbacks->on_probe != NULL)
            callbacks->on_probe(callbacks->ctx, news->group_id, news->bytes, news->result,
                                news->status, news->bytes + strlen(news->bytes) + 1);
        break;
    case NEWS_NAME:
        if (callbacks->on_resolved != NULL)
            callbacks->on_resolved(callbacks->ctx, news->bytes, news->addrs, news->addrs_n);
        break;
    }
}

static void on_news(void *ctx, struct glbp_queue_item *item)
{
    struct glbp_checks *checks = ctx;
    struct news *news = (struct news *)item;
    if (!checks->stopped)
        tell(&checks->callbacks, news);
    free(news->addrs);
    free(news);
}

static void on_pass(uv_prepare_t *pass)
{
    struct glbp_checks *checks = pass->data;
    glbp_queue_take(&checks->news);
}

/*
 * Starts the thread with all signals blocked; its job threads inherit that. The main loop handles
 * signals. This also blocks SIGPIPE, which libcurl can cause because it writes TLS without
 * MSG_NOSIGNAL.
 */
static int start_thread(struct glbp_checks *checks)
{
    sigset_t all;
    sigfillset(&all);
    sigset_t before;
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int result = uv_thread_create(&checks->thread, run, checks);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return result;
}

static void on_news_closed(uv_handle_t *handle)
{
    struct glbp_queue *news = handle->data;
    curl_global_cleanup();
    free(news->ctx);
}

static void on_pass_closed(uv_handle_t *handle)
{
    struct glbp_checks *checks = handle->data;
    glbp_queue_close(&checks->news, on_news_closed);
}

int glbp_checks_start(uv_loop_t *loop, const struct glbp_config *config,
                      const struct glbp_checks_callbacks *callbacks, struct glbp_checks **ret)
{
    struct glbp_checks *checks = calloc(1, sizeof(*checks));
    const struct glbp_checks_callbacks senders = {
        .ctx = checks,
        .on_health = send_health,
        .on_check = send_report,
        .on_probe = send_probe,
        .on_resolved = send_name,
    };
    if (checks == NULL)
        return UV_ENOMEM;
    checks->callbacks = *callbacks;
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(checks);
        return UV_ENOMEM;
    }
    int result = glbp_queue_init(&checks->news, loop, on_news, checks);
    if (result != 0)
        goto err;
    (void)uv_prepare_init(loop, &checks->pass);
    checks->pass.data = checks;
    (void)uv_prepare_start(&checks->pass, on_pass);
    result = glbp_worker_init(&checks->worker, &senders);
    if (result != 0)
        goto err_news;
    result = glbp_queue_init(&checks->orders, &checks->worker.loop, on_order, checks);
    if (result != 0)
        goto err_worker;
    result = glbp_checks_reload(checks, config);
    if (result == 0)
        result = start_thread(checks);
    if (result != 0)
        goto err_orders;
    *ret = checks;
    return 0;

err_orders:
    glbp_queue_close(&checks->orders, NULL);
err_worker:
    glbp_worker_close(&checks->worker);
    uv_run(&checks->worker.loop, UV_RUN_DEFAULT);
    glbp_worker_fini(&checks->worker);
err_news:
    checks->stopped = true;
    uv_close((uv_handle_t *)&checks->pass, on_pass_closed);
    return result;
err:
    curl_global_cleanup();
    free(checks);
    return result;
}

int glbp_checks_reload(struct glbp_checks *checks, const struct glbp_config *config)
{
    struct order *order = calloc(1, sizeof(*order));
    if (order == NULL)
        return UV_ENOMEM;
    order->config = glbp_config_ref(config);
    order->kind = ORDER_CONFIG;
    glbp_queue_push(&checks->orders, &order->item);
    return 0;
}

int glbp_checks_renew(struct glbp_checks *checks, uint32_t group_id)
{
    struct order *order = calloc(1, sizeof(*order));
    if (order == NULL)
        return UV_ENOMEM;
    order->kind = ORDER_RENEW;
    order->group_id = group_id;
    glbp_queue_push(&checks->orders, &order->item);
    return 0;
}

int glbp_checks_probe(struct glbp_checks *checks, uint32_t group_id, const struct glbp_probe *probe,
                      uint32_t timeout_ms)
{
    struct order *order = calloc(1, sizeof(*order));
    if (order == NULL)
        return UV_ENOMEM;
    order->kind = ORDER_PROBE;
    order->group_id = group_id;
    order->timeout_ms = timeout_ms;
    order->probe = *probe;
    glbp_queue_push(&checks->orders, &order->item);
    return 0;
}

void glbp_checks_look_up(struct glbp_checks *checks)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    if (now_ms < checks->look_up_ms)
        return;
    struct order *order = calloc(1, sizeof(*order));
    if (order == NULL)
        return; /* the next datagram from an unknown host retries */
    checks->look_up_ms = now_ms + GLBP_RESOLVE_AGAIN_MS / 2;
    order->kind = ORDER_LOOK_UP;
    glbp_queue_push(&checks->orders, &order->item);
}

void glbp_checks_stop(struct glbp_checks *checks)
{
    if (checks == NULL)
        return;
    glbp_queue_push(&checks->orders, &checks->stop);
    uv_thread_join(&checks->thread);
    checks->stopped = true; /* updates that are still queued are discarded */
    uv_close((uv_handle_t *)&checks->pass, on_pass_closed);
}
