/* Runners in simulated time, against a simulated provider and simulated agents. */
#ifndef GLBP_TESTS_ENTRY_TEST_H
#define GLBP_TESTS_ENTRY_TEST_H

#include "agent/modes/entry/decide.h"
#include "proto/core.h"
#include "tests/support/libcheck/libcheck.h"

#define HOSTS   5
#define STEP_MS 100
#define TURN_MS 10000
#define QUEUE   256

struct host {
    bool powered, healthy, reserve, unlabelled, has_runner, reaches_api;
    bool responds;                       /* while it is not healthy, as with a 503 */
    bool unchecked;                      /* its agent has restarted, and has no check results yet */
    bool gone[HOSTS];                    /* as its agent has heard */
    unsigned side;                       /* of a partition */
    struct glbp_gateway gateways[HOSTS]; /* its agent's table, which follows the truth late */
    uint64_t learns_ms, call_ends_ms;
    bool call_works;
    struct glbp_entry entry;
    struct glbp_values read;
};

struct world {
    size_t n;
    enum glbp_entry_mode mode;
    uint64_t now_ms, random;
    struct host hosts[HOSTS];
    bool lone;
    unsigned misread; /* what `get` always prints, or 0 */
    unsigned entry;   /* a bit per host */
    unsigned moves;   /* writes that changed the entry */
    unsigned writes, applied, api_delay_ms, failure_percent;
    struct {
        unsigned entry;
        uint64_t at_ms;
    } queue[QUEUE]; /* accepted writes, which take effect in order */
};

extern struct world world;

/* A healthy cluster, whose entry names host 0 or all hosts. */
void start(size_t n, enum glbp_entry_mode mode, uint64_t seed);

void run_ms(uint64_t ms);

/* Ends all faults. */
void heal(void);

/* Starts a host's runner again, without its memory. */
void start_runner(struct host *host);

/* A random number below `bound`. */
unsigned draw(size_t bound);

TCase *entry_cluster_tests(void);
TCase *entry_flapping_tests(void);
TCase *entry_runner_tests(void);
TCase *entry_agent_tests(void);

#endif
