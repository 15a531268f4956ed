/* The server under load: snapshot swaps, reloads and connection resets. */
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "tests/unit/http/rig.h"

static struct http_rig rig;

static void setup(void)
{
    rig_init(&rig);
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(0));
}

static void teardown(void)
{
    rig_stop(&rig);
}

/* ---- churn ---- */

#define READERS  4
#define CHURN_MS 2000
#define SWAP_MS  5 /* between snapshots */

struct load_reader {
    pthread_t thread;
    _Atomic uint64_t responses;
    _Atomic uint64_t versions; /* distinct pool versions seen */
    char wrong[1024];          /* the first inconsistency; "" if none */
};

static uint64_t hash(const char *bytes, size_t len)
{
    uint64_t value = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < len; i++)
        value = (value ^ (unsigned char)bytes[i]) * UINT64_C(0x100000001b3);
    return value;
}

/* Checks that ETag, GLBP-Stamp and the body belong to one pool. Returns its version, or 0 with the
 * mismatch in `wrong`. */
static uint64_t check(const struct reply *reply, char *wrong, size_t cap)
{
    const char *stamp = rig_field(reply, "GLBP-Stamp");
    if (reply->status != 200 || stamp == NULL || strstr(reply->body, "\"slot\":3") == NULL) {
        snprintf(wrong, cap, "status %d, %zu bytes", reply->status, reply->body_len);
        return 0;
    }
    char want[256];
    snprintf(want, sizeof(want), "\"%s-%016" PRIx64 "\"", stamp,
             hash(reply->body, reply->body_len));
    uint64_t version = strtoull(strrchr(want, '.') + 1, NULL, 10);
    char tag[256];
    snprintf(tag, sizeof(tag), "%s", rig_field(reply, "ETag"));
    char field[64];
    snprintf(field, sizeof(field), "\"version\":%" PRIu64 ",", version);
    if (strcmp(tag, want) != 0 || strstr(reply->body, field) == NULL) {
        snprintf(wrong, cap, "ETag %s, want %s, %s", tag, want, field);
        return 0;
    }
    return version;
}

static atomic_bool churning;

/* rig_field() returns a static buffer, so only one thread may check at a time. */
static pthread_mutex_t checking = PTHREAD_MUTEX_INITIALIZER;

static void *request_in_a_loop(void *arg)
{
    static const char text[] = "GET /pool/web HTTP/1.1\r\nHost: h\r\n\r\n";
    struct load_reader *reader = arg;
    struct reply *reply = malloc(sizeof(*reply));
    uint64_t last = 0;
    int fd = rig_connect(rig.port);
    while (atomic_load(&churning) && reader->wrong[0] == '\0') {
        rig_send(fd, text, sizeof(text) - 1);
        pthread_mutex_lock(&checking);
        rig_read(fd, false, reply);
        uint64_t version = check(reply, reader->wrong, sizeof(reader->wrong));
        pthread_mutex_unlock(&checking);
        if (version < last)
            snprintf(reader->wrong, sizeof(reader->wrong), "version went back");
        reader->versions += version != last;
        last = version;
        reader->responses++;
    }
    close(fd);
    free(reply);
    return NULL;
}

static bool all_have_read(const struct load_reader *readers, uint64_t responses, uint64_t versions)
{
    for (int i = 0; i < READERS; i++) {
        if (readers[i].responses <= responses || readers[i].versions <= versions)
            return false;
    }
    return true;
}

START_TEST(responses_are_consistent_while_snapshots_change)
{
    static struct load_reader readers[READERS];
    uint64_t begun_ms = rig_now_ms();
    uint64_t version = 1;
    rig_put(&rig, 0, rig_table(version));
    atomic_store(&churning, true);
    for (int i = 0; i < READERS; i++)
        pthread_create(&readers[i].thread, NULL, request_in_a_loop, &readers[i]);
    /* On a busy machine, a reader may need longer to get its turns. */
    while (rig_now_ms() - begun_ms < (all_have_read(readers, 50, 10) ? CHURN_MS : 30000)) {
        rig_put(&rig, 0, rig_table(++version));
        glbp_store_confirm(rig.store, 0, glbp_clock_mono_ms(), version % 2 == 0);
        rig_sleep_ms(SWAP_MS);
    }
    atomic_store(&churning, false);
    for (int i = 0; i < READERS; i++) {
        pthread_join(readers[i].thread, NULL);
        ck_assert_msg(readers[i].wrong[0] == '\0', "%s", readers[i].wrong);
        ck_assert_uint_gt(readers[i].responses, 50);
        ck_assert_uint_gt(readers[i].versions, 10);
    }
}
END_TEST

/* ---- resets ---- */

/* Sanitizers delay the reuse of freed memory. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define GROWTH_KB 524288
#else
#define GROWTH_KB 16384
#endif

static uint64_t rss_kb(void)
{
    char text[128] = "";
    FILE *file = fopen("/proc/self/statm", "r");
    ck_assert_ptr_nonnull(file);
    ck_assert_ptr_nonnull(fgets(text, sizeof(text), file));
    fclose(file);
    return strtoull(strchr(text, ' '), NULL, 10) * 4; /* the second field, in pages */
}

/* Resets a connection at a point that depends on `i`: before the first byte, within a header, or
 * with responses outstanding. */
static void reset_one(int i)
{
    static const char text[] = "GET /pool HTTP/1.1\r\nHost: h\r\n\r\n"
                               "GET /next/web HTTP/1.1\r\nHost: h\r\n\r\n"
                               "GET /pool HTTP/1.1\r\nHost: h\r\n\r\n";
    struct linger drop = {.l_onoff = 1, .l_linger = 0};
    int fd = rig_connect(rig.port);
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &drop, sizeof(drop));
    rig_send(fd, text, (size_t)i % sizeof(text));
    if (i % 64 == 0)
        rig_sleep_ms(1);
    close(fd);
}

static void wait_until_none_is_open(void)
{
    struct glbp_http_counters counters;
    uint64_t begun_ms = rig_now_ms();
    do {
        rig_sleep_ms(20);
        glbp_http_counters(rig.http, &counters);
    } while (counters.values[GLBP_HTTP_CONNECTIONS] > 0 && rig_now_ms() - begun_ms < 10000);
    ck_assert_uint_eq(counters.values[GLBP_HTTP_CONNECTIONS], 0);
}

START_TEST(connection_resets_leak_nothing)
{
    unsigned files = rig_files();
    for (int i = 0; i < 2000; i++)
        reset_one(i);
    wait_until_none_is_open();
    uint64_t before_kb = rss_kb();
    for (int i = 0; i < 10000; i++)
        reset_one(i);
    wait_until_none_is_open();
    /* The server may still be accepting and closing connections from its backlog. */
    unsigned open_files = rig_files();
    for (uint64_t end_ms = rig_now_ms() + 10000; open_files != files && rig_now_ms() < end_ms;) {
        usleep(1000);
        open_files = rig_files();
    }
    ck_assert_uint_eq(open_files, files);
    ck_assert_uint_lt(rss_kb(), before_kb + GROWTH_KB);
    struct reply reply;
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
}
END_TEST

/* Both configs accept the requests, so a failure means that one saw a mixture. */
START_TEST(reloads_fail_no_request)
{
    static struct load_reader readers[READERS];
    static char name[] = "h";
    char *hosts[] = {name};
    atomic_store(&churning, true);
    rig_put(&rig, 0, rig_table(1));
    for (int i = 0; i < READERS; i++)
        pthread_create(&readers[i].thread, NULL, request_in_a_loop, &readers[i]);
    for (int i = 0; i < 200; i++) {
        rig.config.http.hosts = i % 2 == 0 ? hosts : NULL;
        rig.config.http.hosts_n = i % 2 == 0;
        rig_reconfigure(&rig);
        rig_sleep_ms(2);
    }
    atomic_store(&churning, false);
    for (int i = 0; i < READERS; i++) {
        pthread_join(readers[i].thread, NULL);
        ck_assert_msg(readers[i].wrong[0] == '\0', "%s", readers[i].wrong);
    }
}
END_TEST

Suite *load_suite(void)
{
    Suite *suite = suite_create("load");
    TCase *tcase = tcase_create("load");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, responses_are_consistent_while_snapshots_change);
    tcase_add_test(tcase, connection_resets_leak_nothing);
    tcase_add_test(tcase, reloads_fail_no_request);
    suite_add_tcase(suite, tcase);
    return suite;
}
