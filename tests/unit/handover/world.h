/* The agent and the service of bff-1, which has one peer, and the workers of its nginx. */
#ifndef GLBP_TEST_HANDOVER_WORLD_H
#define GLBP_TEST_HANDOVER_WORLD_H

#include <check.h>

#include "agent/modes/handover/reloader.h"
#include "agent/modes/handover/stage.h"
#include "tests/support/libcheck/libcheck.h"

#define STEP_MS 100
#define WAIT_MS 1500 /* of rule H9, with the default check */

extern struct world {
    uint64_t now_ms;
    struct glbp_gateway gateways[2];
    struct glbp_table table;
    bool is_stale, cached;
    struct glbp_report report;
    enum glbp_grace checks_grace;
    struct glbp_holders holders;
    uint64_t reports;
    bool forwarder_lags; /* otherwise it fetches the table and reports on it in every step */
    struct glbp_handover handover;
    struct glbp_handover_link link;

    enum { SERVICE_RUNS, SERVICE_HANGS, SERVICE_DEAD } service;
    struct glbp_reloader reloader;

    struct glbp_nginx_census nginx;
    pid_t last_pid;
    bool ignores_reloads; /* its configuration is invalid */
    bool keeps_workers;   /* streams keep the old ones alive */
    unsigned signals;
} world;

/* Both gateways are down, as at boot, and nginx runs with two workers. */
void boot(void);
/* The same, and then both gateways become healthy. */
void start_healthy(void);

/* Changes the table, and for gateway 0 also the hello. It goes down by a crash. */
void set_state(size_t gateway, enum glbp_gateway_state state);

/* Gateway 0 goes down, and its checks ask for this. */
void fail_checks(enum glbp_grace grace);

/* What a reload by anyone does. */
void replace_workers(void);

/* In each step, the service reports and acts on the response, and the agent follows the pool. */
void pass_ms(uint64_t ms);

enum glbp_grace asked_grace(void);
bool is_pending(void);

TCase *stage_tests(void);
TCase *reloader_tests(void);
TCase *outage_tests(void);
TCase *hiccup_tests(void);
TCase *story_tests(void);

#endif
