/* Tests the lookups of checks and peers, DNS outages, and the queue between threads. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/queue.h"
#include "tests/unit/check/fixture.h"

static struct glbp_peer_config peers[4];

static void set_peers(size_t n, const char *const *hosts)
{
    for (size_t i = 0; i < n; i++) {
        peers[i].host = (char *)(uintptr_t)hosts[i];
        peers[i].port = 3222;
    }
    fixture.config.transport.peers = peers;
    fixture.config.transport.peers_n = n;
}

START_TEST(all_addresses_of_name_are_reported)
{
    static const char *const hosts[] = {"two.test", "127.0.0.9", "fe80::1%lo"};
    set_peers(3, hosts);
    fixture_start();
    fixture_until(9000, fixture.resolved == 1);
    ck_assert_str_eq(fixture.resolved_host, "two.test");
    ck_assert_uint_eq(fixture.resolved_n, 2);
    struct glbp_addr want;
    ck_assert(glbp_addr_parse("127.0.0.3", 9, &want));
    ck_assert(glbp_addr_eq(&fixture.resolved_first, &want));
    fixture_run(100);
    ck_assert_uint_eq(fixture_lookups().begun, 1); /* addresses are not looked up */
}
END_TEST

START_TEST(failed_lookup_is_retried_soon)
{
    static const char *const hosts[] = {"late.test"};
    set_peers(1, hosts);
    fixture_start();
    fixture_until(9000, fixture_lookups().begun == 2); /* a second later */
    ck_assert_uint_eq(fixture.resolved, 0);
    ck_assert_uint_eq(fixture_logged_n(), 1); /* logged only once */
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "cannot resolve peer late.test"));
    fixture_unhang();
    fixture_until(4000, fixture.resolved == 1);
    ck_assert_ptr_nonnull(strstr(fixture_logged(), "peer late.test resolves again"));
}
END_TEST

static struct server server;
static char own_url[64];

static void start_own_check(void)
{
    server_open(&server, &fixture.loop);
    server.head = SERVER_OK_HEAD;
    snprintf(own_url, sizeof(own_url), "http://own.test:%u/", server.port);
    fixture_add(0, "health", GLBP_CHECK_HTTP, own_url);
    fixture_start();
}

START_TEST(check_keeps_its_last_good_addresses)
{
    start_own_check();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture_set_dns((enum fixture_dns)_i);
    fixture_until(15000, fixture_check("health")->unresolved);
    ck_assert_uint_eq(fixture_check("health")->changes, 0);

    /* A probe of the same name does not use them, and fails only if the name is gone. */
    fixture_probe("bff-2", own_url, _i == FIXTURE_DNS_DENIES ? 30000 : 400);
    fixture_until(9000, fixture.probes_n == 1);
    ck_assert_int_eq(fixture.probes[0].result,
                     _i == FIXTURE_DNS_DENIES ? GLBP_PROBE_FAILED : GLBP_PROBE_NONE);
    ck_assert_int_eq(fixture.probes[0].fault,
                     _i == FIXTURE_DNS_DENIES ? GLBP_FAULT_NO_SUCH_NAME : GLBP_FAULT_OTHER);

    server.head = SERVER_503;
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    server.head = SERVER_OK_HEAD;
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));

    fixture_set_dns(FIXTURE_DNS_MOVED);
    fixture_unhang();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_str_eq(fixture_check("health")->text, "connection refused");
    ck_assert(!fixture_check("health")->unresolved);
    server_close(&server);
}
END_TEST

START_TEST(slow_name_server_causes_no_warning)
{
    start_own_check();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    fixture_set_dns(FIXTURE_DNS_SLOW);
    unsigned begun = fixture_lookups().begun;
    fixture_until(9000, fixture_lookups().begun > begun);
    for (unsigned i = 0, runs = fixture_runs("health"); i < 8; i++) {
        fixture_until(9000, fixture_runs("health") > runs + i);
        ck_assert(!fixture_check("health")->unresolved);
    }
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UP));
    server_close(&server);
}
END_TEST

START_TEST(name_that_never_resolved_fails_only_if_dns_denies_it)
{
    fixture_set_dns(FIXTURE_DNS_HIDDEN);
    start_own_check();
    fixture_until(9000, fixture_check("health")->inconclusive);
    ck_assert(fixture_has_verdict("health", GLBP_VERDICT_UNKNOWN));
    fixture_set_dns(FIXTURE_DNS_DENIES);
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_DOWN));
    ck_assert_int_eq(fixture_check("health")->fault, GLBP_FAULT_NO_SUCH_NAME);
    server_close(&server);
}
END_TEST

START_TEST(addresses_survive_a_restart)
{
    static const char *const hosts[] = {"own.test"};
    char dir[] = "/tmp/glbp-names-XXXXXX";
    fixture.config.state_dir = mkdtemp(dir);
    char path[64];
    snprintf(path, sizeof(path), "%s/names", dir);
    set_peers(1, hosts);
    start_own_check();
    fixture_until(9000, access(path, R_OK) == 0);
    glbp_checks_stop(fixture.checks);

    FILE *file = fopen(path, "a");
    fputs("\nown.test 127.0.0.9 damaged\nown.test\nown.test 127.0.0.1", file);
    fputs("2", file); /* a line without its end */
    fclose(file);
    memset(fixture.seen, 0, sizeof(fixture.seen));
    fixture.checks_n = fixture.resolved = 0;
    fixture_set_dns((enum fixture_dns)_i);
    fixture_start();
    fixture_until(9000, fixture_has_verdict("health", GLBP_VERDICT_UP));
    ck_assert(fixture_check("health")->unresolved);
    fixture_until(9000, fixture.resolved == (_i == FIXTURE_DNS_DENIES ? 0U : 1U));
    server_close(&server);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(rmdir(dir), 0);
}
END_TEST

START_TEST(hanging_lookup_does_not_block_others)
{
    static const char *const hosts[] = {"hang.test", "bff.test"};
    set_peers(2, hosts);
    fixture_start();
    fixture_until(9000, fixture.resolved == 1);
    ck_assert_str_eq(fixture.resolved_host, "bff.test");
    fixture_unhang();
    fixture_until(9000, fixture.resolved == 2);
    ck_assert_str_eq(fixture.resolved_host, "hang.test");
}
END_TEST

START_TEST(lookups_for_unknown_senders_are_rate_limited)
{
    static const char *const hosts[] = {"two.test"};
    set_peers(1, hosts);
    fixture_start();
    fixture_until(9000, fixture.resolved == 1);
    uint64_t begun_ms = fixture_now_ms();
    while (fixture_now_ms() < begun_ms + 500) {
        glbp_checks_look_up(fixture.checks);
        fixture_run(10);
    }
    fixture_until(9000, fixture.resolved == 2); /* after 2 s instead of 30 */
    ck_assert_uint_eq(fixture_lookups().begun, 2);
}
END_TEST

START_TEST(reload_resolves_only_new_names)
{
    static const char *const before[] = {"bff.test"};
    static const char *const after[] = {"bff.test", "two.test", "two.test"};
    set_peers(1, before);
    fixture_start();
    fixture_until(9000, fixture.resolved == 1);
    set_peers(3, after);
    fixture_reload();
    fixture_until(9000, fixture.resolved == 2);
    ck_assert_str_eq(fixture.resolved_host, "two.test");
    fixture_run(100);
    ck_assert_uint_eq(fixture_lookups().begun, 2);
}
END_TEST

/* ---- The queue. ---- */

#define ITEMS 20000

struct number {
    struct glbp_queue_item item;
    unsigned thread, n;
};

static struct glbp_queue queue;
static unsigned next_of[2];
static unsigned taken;

static void on_item(void *ctx, struct glbp_queue_item *item)
{
    struct number *number = (struct number *)item;
    ck_assert_ptr_eq(ctx, &taken);
    ck_assert_uint_eq(number->n, next_of[number->thread]++); /* in order, none lost */
    taken++;
    free(number);
}

static void push_many(void *arg)
{
    unsigned thread = *(unsigned *)arg;
    for (unsigned n = 0; n < ITEMS; n++) {
        struct number *number = malloc(sizeof(*number));
        number->thread = thread;
        number->n = n;
        glbp_queue_push(&queue, &number->item);
    }
}

START_TEST(two_threads_push_and_nothing_is_lost)
{
    static unsigned numbers[2] = {0, 1};
    ck_assert_int_eq(glbp_queue_init(&queue, &fixture.loop, on_item, &taken), 0);
    uv_thread_t threads[2];
    for (int i = 0; i < 2; i++)
        ck_assert_int_eq(uv_thread_create(&threads[i], push_many, &numbers[i]), 0);
    fixture_until(20000, taken >= ITEMS);
    for (int i = 0; i < 2; i++)
        uv_thread_join(&threads[i]);
    glbp_queue_close(&queue, NULL); /* delivers the remaining items */
    ck_assert_uint_eq(taken, 2 * ITEMS);
}
END_TEST

START_TEST(non_urgent_items_do_not_wake_loop)
{
    uv_timer_stop(&fixture.beat);
    ck_assert_int_eq(glbp_queue_init(&queue, &fixture.loop, on_item, &taken), 0);
    for (unsigned i = 0; i < 64; i++) {
        struct number *number = calloc(1, sizeof(*number));
        uv_run(&fixture.loop, UV_RUN_NOWAIT);
        ck_assert_uint_eq(taken, 0);
        number->n = i;
        glbp_queue_push_later(&queue, &number->item); /* the 64th wakes the loop */
    }
    uv_run(&fixture.loop, UV_RUN_ONCE);
    ck_assert_uint_eq(taken, 64);
    glbp_queue_close(&queue, NULL);
}
END_TEST

Suite *check_names_suite(void)
{
    Suite *suite = suite_create("check names");
    TCase *tcase = tcase_create("names");
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_set_timeout(tcase, 30);
    tcase_add_test(tcase, all_addresses_of_name_are_reported);
    tcase_add_test(tcase, failed_lookup_is_retried_soon);
    tcase_add_loop_test(tcase, check_keeps_its_last_good_addresses, FIXTURE_DNS_FAILS,
                        FIXTURE_DNS_DENIES + 1);
    tcase_add_test(tcase, slow_name_server_causes_no_warning);
    tcase_add_test(tcase, name_that_never_resolved_fails_only_if_dns_denies_it);
    tcase_add_loop_test(tcase, addresses_survive_a_restart, FIXTURE_DNS_FAILS,
                        FIXTURE_DNS_DENIES + 1);
    tcase_add_test(tcase, hanging_lookup_does_not_block_others);
    tcase_add_test(tcase, lookups_for_unknown_senders_are_rate_limited);
    tcase_add_test(tcase, reload_resolves_only_new_names);
    tcase_add_test(tcase, two_threads_push_and_nothing_is_lost);
    tcase_add_test(tcase, non_urgent_items_do_not_wake_loop);
    suite_add_tcase(suite, tcase);
    return suite;
}
