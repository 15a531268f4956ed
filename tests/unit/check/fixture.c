/* The fixture of the check tests, with a resolver and a stat() that hang on demand. */
#include "tests/unit/check/fixture.h"

#include <curl/curl.h>
#include <dirent.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <resolv.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/check/name_cache.h"
#include "proto/err.h"

struct check_fixture fixture;

/* ---- Replacements for library functions (--wrap) ---- */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t unhung = PTHREAD_COND_INITIALIZER;
static bool is_unhung;
static struct fixture_lookups lookups;
static unsigned stats;
static atomic_bool polls_fail;
static atomic_uint failed_polls;
static _Atomic enum fixture_dns dns;
static char logged[512];
static unsigned logged_n;

int __real_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);
int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret);
void __wrap_glbp_log(int severity, const char *mnemonic, const char *format, ...);
int __real_stat(const char *path, struct stat *st);
int __wrap_stat(const char *path, struct stat *st);
CURLMcode __real_curl_multi_poll(CURLM *multi, struct curl_waitfd *fds, unsigned n, int ms,
                                 int *ret);
CURLMcode __wrap_curl_multi_poll(CURLM *multi, struct curl_waitfd *fds, unsigned n, int ms,
                                 int *ret);
CURLMcode __real_curl_multi_add_handle(CURLM *multi, CURL *easy);
CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *easy);
CURLMcode __real_curl_multi_remove_handle(CURLM *multi, CURL *easy);
CURLMcode __wrap_curl_multi_remove_handle(CURLM *multi, CURL *easy);

static int numeric(const char *text, struct addrinfo **ret)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST};
    return __real_getaddrinfo(text, NULL, &hints, ret);
}

void fixture_set_dns(enum fixture_dns state)
{
    dns = state;
}

/* Takes the place of libc's function, so that no test sends a query. */
int res_nsearch(res_state state, const char *host, int class, int type, unsigned char *response,
                int size)
{
    (void)host, (void)class, (void)type;
    memset(response, 0, (size_t)size);
    state->res_h_errno = dns == FIXTURE_DNS_HIDDEN ? TRY_AGAIN : HOST_NOT_FOUND;
    return -1;
}

static int look_up(const char *host, struct addrinfo **ret)
{
    enum fixture_dns state = dns;
    if (strcmp(host, "own.test") == 0) {
        if (state == FIXTURE_DNS_SLOW)
            uv_sleep(6 * GLBP_LOOKUP_WAIT_MS);
        if (state < FIXTURE_DNS_FAILS)
            return numeric(state == FIXTURE_DNS_MOVED ? "127.0.0.5" : "127.0.0.1", ret);
        if (state != FIXTURE_DNS_HANGS)
            return state == FIXTURE_DNS_FAILS ? EAI_AGAIN : EAI_NONAME;
        host = "hang.test";
    }
    if (strcmp(host, "bff.test") == 0)
        return numeric("127.0.0.1", ret);
    int result;
    if (strcmp(host, "localhost") == 0) { /* only with a libcurl that does not resolve it */
        result = numeric("127.0.0.1", ret);
        return result != 0 ? result : numeric("::1", &(*ret)->ai_next);
    }
    if (strcmp(host, "two.test") == 0) {
        result = numeric("127.0.0.3", ret);
        return result != 0 ? result : numeric("127.0.0.2", &(*ret)->ai_next);
    }
    if (strcmp(host, "hang.test") == 0) {
        pthread_mutex_lock(&mutex);
        while (!is_unhung)
            pthread_cond_wait(&unhung, &mutex);
        pthread_mutex_unlock(&mutex);
        return numeric("127.0.0.1", ret);
    }
    if (strcmp(host, "late.test") == 0) {
        pthread_mutex_lock(&mutex);
        result = is_unhung;
        pthread_mutex_unlock(&mutex);
        return result ? numeric("127.0.0.4", ret) : EAI_AGAIN;
    }
    ck_assert_str_eq(host, "no.test");
    return EAI_NONAME;
}

int __wrap_getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
                       struct addrinfo **ret)
{
    (void)port;
    (void)hints;
    pthread_mutex_lock(&mutex);
    lookups.begun++;
    if (++lookups.running > lookups.running_max)
        lookups.running_max = lookups.running;
    pthread_mutex_unlock(&mutex);
    int result = look_up(host, ret);
    pthread_mutex_lock(&mutex);
    lookups.running--;
    pthread_mutex_unlock(&mutex);
    return result;
}

struct fixture_lookups fixture_lookups(void)
{
    pthread_mutex_lock(&mutex);
    struct fixture_lookups copy = lookups;
    pthread_mutex_unlock(&mutex);
    return copy;
}

void fixture_unhang(void)
{
    pthread_mutex_lock(&mutex);
    is_unhung = true;
    pthread_cond_broadcast(&unhung);
    pthread_mutex_unlock(&mutex);
}

int __wrap_stat(const char *path, struct stat *st)
{
    if (strstr(path, FIXTURE_HANGING_PATH) == NULL)
        return __real_stat(path, st);
    pthread_mutex_lock(&mutex);
    stats++;
    while (!is_unhung)
        pthread_cond_wait(&unhung, &mutex);
    stats--;
    pthread_mutex_unlock(&mutex);
    errno = ENOENT;
    return -1;
}

unsigned fixture_hanging_stats(void)
{
    pthread_mutex_lock(&mutex);
    unsigned n = stats;
    pthread_mutex_unlock(&mutex);
    return n;
}

CURLMcode __wrap_curl_multi_poll(CURLM *multi, struct curl_waitfd *fds, unsigned n, int ms,
                                 int *ret)
{
    if (!polls_fail)
        return __real_curl_multi_poll(multi, fds, n, ms, ret);
    failed_polls++;
    return CURLM_OUT_OF_MEMORY;
}

unsigned fixture_failed_polls(void)
{
    return failed_polls;
}

void fixture_fail_polls(bool shortage)
{
    polls_fail = shortage;
}

static atomic_uint request_cost_ms, requests, requests_max;

CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *easy)
{
    if (request_cost_ms != 0)
        uv_sleep(request_cost_ms);
    CURLMcode code = __real_curl_multi_add_handle(multi, easy);
    if (code == CURLM_OK && ++requests > requests_max)
        requests_max = requests;
    return code;
}

CURLMcode __wrap_curl_multi_remove_handle(CURLM *multi, CURL *easy)
{
    requests--;
    return __real_curl_multi_remove_handle(multi, easy);
}

void fixture_slow_requests(unsigned ms)
{
    request_cost_ms = ms;
}

unsigned fixture_requests_max(void)
{
    return requests_max;
}

void __wrap_glbp_log(int severity, const char *mnemonic, const char *format, ...)
{
    pthread_mutex_lock(&mutex);
    int n = snprintf(logged, sizeof(logged), "%d %s ", severity, mnemonic);
    va_list args;
    va_start(args, format);
    vsnprintf(logged + n, sizeof(logged) - (size_t)n, format, args);
    va_end(args);
    logged_n++;
    pthread_mutex_unlock(&mutex);
}

const char *fixture_logged(void)
{
    static char copy[sizeof(logged)];
    pthread_mutex_lock(&mutex);
    memcpy(copy, logged, sizeof(copy));
    pthread_mutex_unlock(&mutex);
    return copy;
}

unsigned fixture_logged_n(void)
{
    pthread_mutex_lock(&mutex);
    unsigned n = logged_n;
    pthread_mutex_unlock(&mutex);
    return n;
}

/* ---- Callbacks of the checks thread ---- */

static size_t index_of(uint32_t group_id)
{
    ck_assert(group_id == 10 || group_id == 11);
    return group_id - 10;
}

static void on_health(void *ctx, uint32_t group_id, const struct glbp_health *health, bool urgent)
{
    (void)urgent;
    ck_assert_ptr_eq(ctx, &fixture);
    fixture.health[index_of(group_id)] = *health;
    fixture.health_reports[index_of(group_id)]++;
}

static struct fixture_check *find(const char *name)
{
    for (size_t i = 0; i < fixture.checks_n; i++) {
        if (strcmp(fixture.seen[i].name, name) == 0)
            return &fixture.seen[i];
    }
    return NULL;
}

static void on_check(void *ctx, const struct glbp_check_report *report)
{
    const char *name = report->section->checks[report->index].name;
    struct fixture_check *check = find(name);
    ck_assert_ptr_eq(ctx, &fixture);
    if (check == NULL) {
        check = &fixture.seen[fixture.checks_n++];
        snprintf(check->name, sizeof(check->name), "%s", name);
    }
    check->runs++;
    check->changes_reported += report->changed;
    check->changes = report->changes;
    check->verdict = report->verdict;
    check->unresolved = report->unresolved;
    check->inconclusive = report->inconclusive;
    check->html_document = report->html_document;
    check->fault = report->fault;
    check->silent_ms = report->silent_ms;
    check->certificate = report->certificate;
    check->handshake = report->handshake;
    check->at_ms = fixture_now_ms();
    snprintf(check->text, sizeof(check->text), "%s", report->text);
}

static void on_probe(void *ctx, uint32_t group_id, const char *node, enum glbp_probe_result result,
                     uint32_t status, enum glbp_check_fault fault, const char *text)
{
    struct fixture_probe *probe = &fixture.probes[fixture.probes_n++];
    ck_assert_ptr_eq(ctx, &fixture);
    ck_assert(group_id == 10 || group_id == fixture.second_group_id);
    snprintf(probe->node, sizeof(probe->node), "%s", node);
    probe->result = result;
    probe->status = status;
    probe->fault = fault;
    snprintf(probe->text, sizeof(probe->text), "%s", text);
    probe->at_ms = fixture_now_ms();
}

static void on_resolved(void *ctx, const char *host, const struct glbp_addr *addrs, size_t n)
{
    ck_assert_ptr_eq(ctx, &fixture);
    ck_assert_uint_ge(n, 1);
    snprintf(fixture.resolved_host, sizeof(fixture.resolved_host), "%s", host);
    fixture.resolved_n = n;
    fixture.resolved_first = addrs[0];
    fixture.resolved++;
}

/* ---- Setup and accessors ---- */

static void on_beat(uv_timer_t *timer)
{
    (void)timer; /* only wakes fixture_until() to test its condition */
}

void fixture_open(void)
{
    memset(&fixture, 0, sizeof(fixture));
    ck_assert_int_eq(uv_loop_init(&fixture.loop), 0);
    uv_timer_init(&fixture.loop, &fixture.beat);
    uv_timer_start(&fixture.beat, on_beat, 1, 1);
    uv_unref((uv_handle_t *)&fixture.beat);
    fixture.expect_200 = 200;
    fixture.config.groups = fixture.groups;
    fixture.config.groups_n = 1;
    for (size_t i = 0; i < 2; i++) {
        fixture.groups[i].core.id = 10 + (uint32_t)i;
        fixture.groups[i].core.hello_ms = 100;
        fixture.groups[i].checks = fixture.check_configs[i];
    }
}

void fixture_start(void)
{
    const struct glbp_checks_callbacks callbacks = {&fixture, on_health, on_check, on_probe,
                                                    on_resolved};

    const struct glbp_config *config = fixture_config();
    ck_assert_int_eq(glbp_checks_start(&fixture.loop, config, &callbacks, &fixture.checks), 0);
    glbp_config_unref(config);
}

const struct glbp_config *fixture_config(void)
{
    const struct glbp_config *config = glbp_config_copy(&fixture.config);
    ck_assert_ptr_nonnull(config);
    return config;
}

void fixture_reload(void)
{
    const struct glbp_config *config = fixture_config();
    ck_assert_int_eq(glbp_checks_reload(fixture.checks, config), 0);
    glbp_config_unref(config);
}

void fixture_close(void)
{
    uint64_t begun_ms = fixture_now_ms();
    glbp_checks_stop(fixture.checks);
    ck_assert_uint_lt(fixture_now_ms() - begun_ms, 10000); /* lookups and probes take longer */
    uv_close((uv_handle_t *)&fixture.beat, NULL);
    uv_run(&fixture.loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&fixture.loop), 0);
    fixture_unhang(); /* lets abandoned threads exit and free their memory */
    while (fixture_lookups().running + fixture_hanging_stats() > 0)
        uv_sleep(1);
}

struct glbp_check_config *fixture_add(size_t group, const char *name, enum glbp_check_kind kind,
                                      const char *target)
{
    struct glbp_group_section *section = &fixture.groups[group];
    struct glbp_check_config *check = &section->checks[section->checks_n++];
    memset(check, 0, sizeof(*check));
    check->name = (char *)(uintptr_t)name;
    check->kind = kind;
    check->target = (char *)(uintptr_t)target;
    check->interval_ms = 200;
    check->fast_interval_ms = 50;
    check->timeout_ms = 1000;
    check->rise = 2;
    check->fall = 2;
    check->decrement = 10;
    check->expect_n = 1;
    check->expect = &fixture.expect_200;
    check->verify = true;
    return check;
}

const char *fixture_url(uint16_t port, const char *path)
{
    static char urls[4][128];
    static unsigned next;
    char *url = urls[next++ % 4];
    snprintf(url, sizeof(urls[0]), "http://127.0.0.1:%u%s", port, path);
    return url;
}

struct glbp_check_config *fixture_add_http(size_t group, const char *name, uint16_t port)
{
    return fixture_add(group, name, GLBP_CHECK_HTTP, fixture_url(port, "/health"));
}

uint64_t fixture_now_ms(void)
{
    return glbp_clock_mono_ms();
}

void fixture_run(unsigned ms)
{
    uint64_t end_ms = fixture_now_ms() + ms;
    while (fixture_now_ms() < end_ms)
        uv_run(&fixture.loop, UV_RUN_ONCE);
}

const struct fixture_check *fixture_check(const char *name)
{
    static const struct fixture_check none;
    const struct fixture_check *check = find(name);
    return check == NULL ? &none : check;
}

bool fixture_has_verdict(const char *name, enum glbp_verdict verdict)
{
    return fixture_check(name)->runs > 0 && fixture_check(name)->verdict == verdict;
}

unsigned fixture_runs(const char *name)
{
    return fixture_check(name)->runs;
}

void fixture_probe(const char *node, const char *url, uint32_t timeout_ms)
{
    struct glbp_probe probe = fixture.next_probe;
    snprintf(probe.node, sizeof(probe.node), "%s", node);
    snprintf(probe.url, sizeof(probe.url), "%s", url);
    ck_assert_int_eq(glbp_checks_probe(fixture.checks, 10, &probe, timeout_ms), 0);
}

void fixture_probe_many(const char *prefix, unsigned n, const char *url, uint32_t timeout_ms)
{
    for (unsigned i = 0; i < n; i++) {
        char node[GLBP_NODE_SIZE];
        snprintf(node, sizeof(node), "%s%u", prefix, i);
        fixture_probe(node, url, timeout_ms);
    }
}

unsigned fixture_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");
    unsigned n = 0;
    while (readdir(dir) != NULL)
        n++;
    closedir(dir);
    return n;
}
