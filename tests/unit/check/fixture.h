/*
 * Test fixture: runs the checks thread with a config built in code, and records its callbacks. The
 * fixture is global, because libcheck runs each test in its own process.
 */
#ifndef GLBP_CHECK_FIXTURE_H
#define GLBP_CHECK_FIXTURE_H

#include <check.h>

#include "agent/check/checks.h"
#include "tests/unit/check/server.h"

#define FIXTURE_CHECKS_MAX  8
#define FIXTURE_RECORDS_MAX 4096

struct fixture_check { /* the last reported state of a check */
    char name[64];
    unsigned runs, changes_reported;
    uint64_t changes;
    enum glbp_verdict verdict;
    char text[200];
    bool unresolved, inconclusive, html_document;
    enum glbp_check_fault fault;
    struct glbp_validity certificate;
    enum glbp_handshake handshake;
    uint64_t silent_ms;
    uint64_t at_ms; /* of the last run */
};

struct fixture_probe {
    char node[GLBP_NODE_SIZE];
    enum glbp_probe_result result;
    char text[160];
    uint32_t status;
    enum glbp_check_fault fault;
    uint64_t at_ms;
};

struct check_fixture {
    uv_loop_t loop;
    uv_timer_t beat;
    struct glbp_checks *checks;

    struct glbp_config config;
    struct glbp_group_section groups[2]; /* IDs 10 and 11; config.groups_n is 1 by default */
    struct glbp_check_config check_configs[2][FIXTURE_CHECKS_MAX];
    uint32_t expect_200;

    struct glbp_health health[2];
    unsigned health_reports[2]; /* calls of on_health */
    size_t checks_n;
    struct fixture_check seen[2 * FIXTURE_CHECKS_MAX];
    struct glbp_probe next_probe; /* method and timeouts for fixture_probe() */
    uint32_t second_group_id;     /* a group besides 10 whose probes the test expects */
    size_t probes_n;
    struct fixture_probe probes[FIXTURE_RECORDS_MAX];
    unsigned resolved;
    char resolved_host[64];
    size_t resolved_n;
    struct glbp_addr resolved_first;
};

extern struct check_fixture fixture;

void fixture_open(void);  /* creates the loop and an empty config */
void fixture_start(void); /* starts the checks thread */
void fixture_close(void); /* stops it, and asserts that no handle stays open */

/* Copies the fixture's config, so that a test can change the original while the thread runs. */
const struct glbp_config *fixture_config(void); /* release with glbp_config_unref() */
void fixture_reload(void);

/* Adds a check to group 0 or 1: interval 200, fast 50, timeout 1000, rise 2, fall 2, decrement 10,
 * HEAD, 200, verify. */
struct glbp_check_config *fixture_add(size_t group, const char *name, enum glbp_check_kind kind,
                                      const char *target);
struct glbp_check_config *fixture_add_http(size_t group, const char *name, uint16_t port);

/* Runs the loop until the condition holds; fails after `ms`. */
#define fixture_until(ms, condition)                                                               \
    do {                                                                                           \
        uint64_t fixture_end_ms = fixture_now_ms() + (ms);                                         \
        while (!(condition)) {                                                                     \
            if (fixture_now_ms() > fixture_end_ms)                                                 \
                ck_abort_msg("not within %d ms: %s", (int)(ms), #condition);                       \
            uv_run(&fixture.loop, UV_RUN_ONCE);                                                    \
        }                                                                                          \
    } while (0)
void fixture_run(unsigned ms);
uint64_t fixture_now_ms(void);

const struct fixture_check *fixture_check(const char *name); /* all zero before its first report */
bool fixture_has_verdict(const char *name,
                         enum glbp_verdict verdict); /* the group's health is reported later */
unsigned fixture_runs(const char *name);

/* On 127.0.0.1; uses four static buffers in turn. */
const char *fixture_url(uint16_t port, const char *path);
void fixture_probe(const char *node, const char *url, uint32_t timeout_ms);
/* Probes `url` once for each of `n` nodes, whose names are `prefix` and a number from 0 up. */
void fixture_probe_many(const char *prefix, unsigned n, const char *url, uint32_t timeout_ms);

/* The last log line (or ""), and the number of lines. */
const char *fixture_logged(void);
unsigned fixture_logged_n(void);

/*
 * Counters of the fixture's resolver, which fails the test for any name but these:
 *   bff.test   127.0.0.1
 *   two.test   127.0.0.3 and 127.0.0.2
 *   no.test    does not exist
 *   hang.test  hangs until fixture_unhang()
 *   late.test  fails with EAI_AGAIN until fixture_unhang()
 *   own.test   behaves as fixture_set_dns() says
 */
struct fixture_lookups {
    unsigned begun, running, running_max;
};
struct fixture_lookups fixture_lookups(void);
void fixture_unhang(void);

enum fixture_dns {
    FIXTURE_DNS_WORKS,  /* 127.0.0.1 */
    FIXTURE_DNS_MOVED,  /* 127.0.0.5 */
    FIXTURE_DNS_SLOW,   /* 127.0.0.1, after several runs have stopped waiting */
    FIXTURE_DNS_FAILS,  /* EAI_AGAIN */
    FIXTURE_DNS_HIDDEN, /* DNS is down, but a later source in nsswitch.conf reports EAI_NONAME */
    FIXTURE_DNS_HANGS,
    FIXTURE_DNS_DENIES, /* the name does not exist */
};
void fixture_set_dns(enum fixture_dns state);

/* stat() of a path that contains this hangs until fixture_unhang(), then fails with ENOENT. */
#define FIXTURE_HANGING_PATH "/hanging"
unsigned fixture_hanging_stats(void); /* calls that are hanging now */

/* While enabled, curl_multi_poll() fails for lack of memory. */
void fixture_fail_polls(bool shortage);
unsigned fixture_failed_polls(void);

/* Stands for a slow host: from now on, beginning a request occupies the checks thread for `ms`. */
void fixture_slow_requests(unsigned ms);
unsigned fixture_requests_max(void); /* the most requests that were in progress at once */

unsigned fixture_descriptors(void); /* counts this process's open descriptors */

Suite *check_http_suite(void);
Suite *check_default_method_suite(void);
Suite *check_advertise_suite(void);
Suite *check_addresses_suite(void);
Suite *check_blind_suite(void);
Suite *check_kinds_suite(void);
Suite *check_exec_suite(void);
Suite *check_load_suite(void);
Suite *check_reload_suite(void);
Suite *check_edits_suite(void);
Suite *check_settings_suite(void);
Suite *check_probe_suite(void);
Suite *check_probe_queue_suite(void);
Suite *check_names_suite(void);
Suite *check_timeouts_suite(void);
Suite *check_tls_suite(void);
Suite *check_worker_suite(void);

#endif
