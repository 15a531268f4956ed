#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/listen.h"
#include "agent/base/log.h"
#include "agent/http/inside.h"

#define NICE              5
#define THREADS_MAX       4
#define ADMIN_CONNECTIONS 256
#define OVERFLOW_MAX      64
#define CONNECTIONS_MIN   4
#define THREAD_FILES      4 /* an epoll, a wake-up, and one accepted on its way to be closed */
#define STOP_MS           1000
#define STOP_STEP_MS      5
#define BODIES_MAX        32 /* 8 MiB at the most */

/* ---- limits ---- */

static unsigned cores(void)
{
    cpu_set_t set;
    if (sched_getaffinity(0, sizeof(set), &set) != 0)
        return 1;
    int n = CPU_COUNT(&set);
    return n > 0 ? (unsigned)n : 1;
}

/* Clients beyond the limit get a 503, as long as there are few of them. */
static unsigned overflow_of(unsigned connections)
{
    unsigned overflow = connections / 8 + 1;
    return overflow < OVERFLOW_MAX ? overflow : OVERFLOW_MAX;
}

/* Descriptors that a server may come to hold. */
static unsigned files_of(const struct glbp_server_options *options)
{
    return options->connections + options->overflow + options->threads * THREAD_FILES + 1;
}

/* Sets the caps of both servers to what the descriptor limit allows. An accept() that fails for
 * want of a descriptor would leave newcomers in the backlog and make libmicrohttpd spin; so it
 * never comes to that. The admin address gets an eighth: it must answer when the public one is
 * full. */
static void fit_descriptors(struct glbp_server_options *public, struct glbp_server_options *admin)
{
    unsigned wanted = files_of(public) + files_of(admin);
    unsigned left = glbp_listen_descriptors(wanted);
    if (left >= wanted)
        return;
    unsigned before = public->connections;
    unsigned fixed = (public->threads + admin->threads) * THREAD_FILES + 2;
    unsigned each = left > fixed ? (left - fixed) / 8 : 0;
    admin->connections = admin->connections < each ? admin->connections : each;
    if (admin->connections < CONNECTIONS_MIN)
        admin->connections = CONNECTIONS_MIN;
    admin->overflow = 1;
    unsigned rest =
        left > fixed + admin->connections + 1 ? left - fixed - admin->connections - 1 : 0;
    public->connections = rest * 8 / 9 > CONNECTIONS_MIN ? rest * 8 / 9 - 1 : CONNECTIONS_MIN;
    public->overflow = overflow_of(public->connections);
    glbp_log(4, "HTTP",
             "too few file descriptors for http.limits.connections %u: %u connections are served, "
             "on the admin address %u; raise the limit (LimitNOFILE, ulimit -n)",
             before, public->connections, admin->connections);
}

/* threads 0: that address is not enabled. */
static void read_options(const struct glbp_config *config, struct glbp_server_options *public,
                         struct glbp_server_options *admin)
{
    unsigned threads = config->http.threads;
    if (threads == 0)
        threads = cores() < THREADS_MAX ? cores() : THREADS_MAX;
    *public = (struct glbp_server_options){
        .listen = config->http.listen.addr,
        .key = "http.listen",
        .tls = config->http.certificate != NULL,
        .threads = threads,
        .connections = config->http.limits.connections,
        .overflow = overflow_of(config->http.limits.connections),
        .header_bytes = config->http.limits.header_bytes,
    };
    *admin = *public;
    admin->listen = config->http.admin_listen.addr;
    admin->key = "http.admin_listen";
    admin->admin = true;
    admin->tls = false;
    admin->threads = 1;
    if (admin->connections > ADMIN_CONNECTIONS)
        admin->connections = ADMIN_CONNECTIONS;
    admin->overflow = overflow_of(admin->connections);
    fit_descriptors(public, admin);
    public->threads = config->http.listen.enabled ? threads : 0;
    admin->threads = config->http.admin_listen.enabled ? 1 : 0;
}

/* ---- start and stop ---- */

struct starter {
    struct glbp_http *http;
    bool again; /* the sweeper runs already */
    int error;
};

/* An address that cannot be used leaves a reason behind, not a dead agent: its gateway would lose
 * its traffic because another process has port 8080. */
static void start_servers(struct glbp_http *http)
{
    for (int i = 0; i < 2; i++) {
        char *why = http->unserved[i];
        if (http->server_options[i].threads > 0 && http->servers[i] == NULL &&
            glbp_server_start(&http->context, &http->server_options[i], why, GLBP_UNSERVED_SIZE,
                              &http->servers[i]) == 0)
            why[0] = '\0';
    }
    const struct glbp_config *config = http->context.cell.current->config;
    const struct glbp_http_listen *const listens[] = {&config->http.haproxy, &config->dns.listen};
    const struct glbp_asks_kind *const kinds[] = {&glbp_haproxy, &glbp_dns};
    for (int i = 0; i < 2; i++) {
        char *why = http->unserved[2 + i];
        if (listens[i]->enabled && http->asks[i] == NULL &&
            glbp_asks_start(kinds[i], &http->context.cell, &listens[i]->addr, why,
                            GLBP_UNSERVED_SIZE, &http->asks[i]) == 0)
            why[0] = '\0';
    }
}

/* Runs in a thread that ends at once: what is started here inherits its nice and its signal mask,
 * and neither could be set for libmicrohttpd's threads from outside. */
static void *start_threads(void *arg)
{
    struct starter *starter = arg;
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, NULL);
    (void)setpriority(PRIO_PROCESS, (id_t)syscall(SYS_gettid), NICE);
    starter->error = starter->again ? 0 : glbp_conns_start(&starter->http->context.conns);
    if (starter->error == 0)
        start_servers(starter->http);
    return NULL;
}

/* Returns 0 or an errno. */
static int start_all(struct glbp_http *http, bool again)
{
    struct starter starter = {.http = http, .again = again};
    pthread_t thread;
    int error = pthread_create(&thread, NULL, start_threads, &starter);
    if (error != 0)
        return error;
    pthread_join(thread, NULL);
    return starter.error;
}

static void free_http(struct glbp_http *http)
{
    glbp_conns_fini(&http->context.conns);
    glbp_clients_fini(&http->context.clients);
    glbp_feed_fini(&http->context.feed);
    glbp_snapshot_cell_fini(&http->context.cell);
    glbp_fresh_fini(&http->context.fresh);
    free(http->context.turns);
    free(http);
}

static void set_limits(struct glbp_http *http, const struct glbp_config *config)
{
    glbp_conns_limits(&http->context.conns, config->http.limits.header_ms,
                      config->http.limits.send_ms, config->http.limits.idle_ms);
}

static struct glbp_http *new_http(const struct glbp_config *config, uint64_t started_ms)
{
    struct glbp_http *http = calloc(1, sizeof(*http));
    struct glbp_snapshot *first = glbp_snapshot_new(config);
    atomic_uint_fast64_t *turns = calloc(config->groups_n + 1, sizeof(*turns));
    if (http == NULL || first == NULL || turns == NULL ||
        glbp_clients_init(&http->context.clients, config->http.limits.per_address) != 0 ||
        glbp_feed_init(&http->context.feed, config->groups_n) != 0) {
        glbp_snapshot_unref(first);
        if (http != NULL)
            glbp_clients_fini(&http->context.clients);
        free(turns);
        free(http);
        return NULL;
    }
    http->context.started_ms = started_ms;
    http->context.turns = turns;
    glbp_snapshot_cell_init(&http->context.cell, first);
    glbp_fresh_init(&http->context.fresh);
    glbp_conns_init(&http->context.conns, &http->context.feed);
    http->context.conns.places[GLBP_PLACE_POLL] = config->http.limits.polls;
    http->context.conns.places[GLBP_PLACE_STREAM] = config->http.limits.streams;
    http->context.conns.places[GLBP_PLACE_BODY] = BODIES_MAX;
    set_limits(http, config);
    return http;
}

/* Written to by a client that is gone, a socket would end the agent by SIGPIPE. */
int glbp_http_start(const struct glbp_config *config, const struct glbp_view *first,
                    uint64_t started_ms, char *error, size_t errcap, struct glbp_http **ret)
{
    struct glbp_http *http = new_http(config, started_ms);
    signal(SIGPIPE, SIG_IGN);
    snprintf(error, errcap, "out of memory: the HTTP server cannot start");
    if (http == NULL)
        return -1;
    if (first != NULL)
        glbp_http_publish(http, first);
    read_options(config, &http->server_options[0], &http->server_options[1]);
    int result = start_all(http, false);
    if (result != 0) {
        snprintf(error, errcap, "no thread of the HTTP server can start: %s", strerror(result));
        free_http(http);
        return -1;
    }
    *ret = http;
    return 0;
}

void glbp_http_stop(struct glbp_http *http)
{
    if (http == NULL)
        return;
    struct glbp_server_context *context = &http->context;
    const struct timespec step = {.tv_nsec = STOP_STEP_MS * 1000000L};
    atomic_store(&context->stopping, true);
    glbp_conns_end_and_wait(&context->conns);
    /* Answers under way end; idle connections are not waited for. */
    for (int ms = 0; ms < STOP_MS && atomic_load(&context->conns.answering) > 0; ms += STOP_STEP_MS)
        nanosleep(&step, NULL);
    glbp_asks_stop(http->asks[0]);
    glbp_asks_stop(http->asks[1]);
    glbp_server_stop(http->servers[0]);
    glbp_server_stop(http->servers[1]);
    glbp_conns_stop(&context->conns);
    free_http(http);
}

void glbp_http_end_streams(struct glbp_http *http)
{
    glbp_conns_end(&http->context.conns);
}

/* ---- what is served ---- */

/* A reader that the feed wakes must find the snapshot in place. */
void glbp_http_put(struct glbp_http *http, struct glbp_snapshot *snapshot)
{
    struct glbp_server_context *context = &http->context;
    const struct glbp_snapshot *before = context->cell.current;
    const struct glbp_pool_doc *fresh[GLBP_GROUPS_MAX] = {NULL};
    bool news = false;
    for (size_t i = 0; i < snapshot->groups_n; i++)
        if (snapshot->groups[i].pool != before->groups[i].pool)
            fresh[i] = snapshot->groups[i].pool;
    glbp_snapshot_put(&context->cell, snapshot);
    for (size_t i = 0; i < snapshot->groups_n; i++) {
        if (fresh[i] == NULL)
            continue;
        glbp_feed_pool(&context->feed, i, fresh[i]->json.bytes, fresh[i]->json.len);
        news = true;
    }
    if (news)
        glbp_conns_wake(&context->conns);
}

int glbp_http_reconfigure(struct glbp_http *http, const struct glbp_config *config)
{
    struct glbp_snapshot *snapshot = glbp_snapshot_copy(http->context.cell.current, config);
    if (snapshot == NULL)
        return -1;
    glbp_http_put(http, snapshot);
    set_limits(http, config);
    return 0;
}

void glbp_http_publish(struct glbp_http *http, const struct glbp_view *view)
{
    bool whole = glbp_fresh_is_due(&http->context.fresh);
    struct glbp_snapshot *snapshot = glbp_snapshot_of(view, whole, http->context.cell.current);
    glbp_feed_begin(&http->context.feed, view->incarnation);
    /* Without memory the one before stays. */
    if (snapshot != NULL)
        glbp_http_put(http, snapshot);
    if (whole)
        glbp_fresh_published(&http->context.fresh, view->now.mono_ms);
}

void glbp_http_event(struct glbp_http *http, size_t index, enum glbp_event_kind kind,
                     const char *line)
{
    enum glbp_topic topic = glbp_feed_topic(kind);
    if (topic == GLBP_TOPIC_NONE)
        return;
    glbp_feed_text(&http->context.feed, index, topic, line);
    glbp_conns_wake(&http->context.conns);
}

void glbp_http_check(struct glbp_http *http, size_t index, const char *line)
{
    glbp_feed_text(&http->context.feed, index, GLBP_TOPIC_CHECK, line);
    glbp_conns_wake(&http->context.conns);
}

void glbp_http_confirm(struct glbp_http *http, size_t index, uint64_t confirmed_ms, bool active)
{
    /* Only this thread swaps: what it reads here stays in place. */
    struct glbp_snapshot *snapshot = http->context.cell.current;
    GLBP_ASSERT(index < snapshot->groups_n);
    if (snapshot->groups[index].pool != NULL)
        glbp_pool_doc_confirm(snapshot->groups[index].pool, confirmed_ms, active);
}

void glbp_http_on_wanted(struct glbp_http *http, void (*wake)(void *ctx), void *ctx)
{
    struct glbp_fresh *fresh = &http->context.fresh;
    pthread_mutex_lock(&fresh->mutex);
    fresh->wake = wake;
    fresh->ctx = ctx;
    pthread_mutex_unlock(&fresh->mutex);
}

static uint64_t load(const atomic_uint_fast64_t *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

void glbp_http_counters(const struct glbp_http *http, struct glbp_http_counters *ret)
{
    const struct glbp_server_context *context = &http->context;
    ret->requests = load(&context->requests);
    for (size_t i = 0; i < sizeof(ret->responses) / sizeof(ret->responses[0]); i++)
        ret->responses[i] = load(&context->responses[i]);
    ret->connections = load(&context->conns.open);
    ret->streams = load(&context->conns.taken[GLBP_PLACE_STREAM]);
    ret->polls = load(&context->conns.taken[GLBP_PLACE_POLL]);
    ret->accepted = load(&context->accepted);
    ret->refused_full = load(&context->refused_full);
    ret->refused_request = load(&context->refused_request);
    ret->refused_address = load(&context->refused_address);
    ret->refused_place = load(&context->refused_place);
    ret->expired = load(&context->conns.expired);
    ret->evicted = load(&context->conns.evicted);
}

uint16_t glbp_http_port(const struct glbp_http *http, bool admin)
{
    const struct glbp_server *server = http->servers[admin];
    return server != NULL ? glbp_server_port(server) : 0;
}

void glbp_http_try_again(struct glbp_http *http)
{
    static const char *const keys[] = {"http.listen", "http.admin_listen", "http.haproxy_agent",
                                       "dns.listen"};
    for (int i = 0; i < GLBP_HTTP_SERVERS; i++) {
        if (http->unserved[i][0] == '\0')
            continue;
        (void)start_all(http, true);
        if (http->unserved[i][0] == '\0')
            glbp_log(5, "HTTP", "%s: the address is free now, and served", keys[i]);
    }
}

const char *glbp_http_unserved(const struct glbp_http *http, int which)
{
    return http->unserved[which][0] != '\0' ? http->unserved[which] : NULL;
}
