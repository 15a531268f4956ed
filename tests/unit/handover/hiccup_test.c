/* Random stories of three hosts that share a database. Their default checks are out of step. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/handover/world.h"

#define SEEDS            100
#define HOSTS            3
#define HICCUPS          15
#define TICK_MS          50
#define INTERVAL_MS      1000
#define FAST_INTERVAL_MS 250

static struct host {
    uint64_t fails_until_ms;
    uint64_t check_ms; /* of the next run */
    bool is_changing;  /* one run has contradicted the verdict; `rise` and `fall` are 2 */
    struct glbp_handover handover;
    unsigned failures, reloads;
} hosts[HOSTS];

static struct glbp_gateway gateways[HOSTS];
static enum glbp_grace failure; /* what a failed run shows */
static uint64_t now_ms;
static unsigned seed;

static uint64_t draw_ms(uint64_t min_ms, uint64_t max_ms)
{
    return min_ms + (uint64_t)rand_r(&seed) % (max_ms - min_ms + 1);
}

static void run_check(struct host *host, struct glbp_gateway *gateway)
{
    bool passes = now_ms >= host->fails_until_ms;
    bool contradicts = passes != (gateway->state == GLBP_GATEWAY_ACTIVE);
    if (contradicts && host->is_changing) {
        gateway->state = passes ? GLBP_GATEWAY_ACTIVE : GLBP_GATEWAY_DOWN;
        host->failures += !passes;
    }
    host->is_changing = contradicts && !host->is_changing;
    host->check_ms = now_ms + (host->is_changing ? FAST_INTERVAL_MS : INTERVAL_MS);
}

static void update_agent(struct host *host, const struct glbp_gateway *gateway)
{
    const struct glbp_table table = {.n = HOSTS, .gateways = gateways};
    const struct glbp_report healthy = {.flags = GLBP_FLAG_HEALTHY, .weight = 100};
    const struct glbp_report failed = {.panic_weight = 100};
    const struct glbp_handover_link link = {.presence = GLBP_HANDOVER_CONNECTED};
    const struct glbp_handover_facts facts = {
        .table = &table,
        .node = gateway->node,
        .report = gateway->state == GLBP_GATEWAY_ACTIVE ? &healthy : &failed,
        .checks_grace = failure,
        .link = &link,
        .wait_ms = WAIT_MS,
        .now_ms = now_ms,
        .next_request = now_ms,
    };
    glbp_handover_update(&host->handover, &facts);
    host->reloads += host->handover.request.number == now_ms;
}

static void run_for(uint64_t ms)
{
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += TICK_MS) {
        for (size_t i = 0; i < HOSTS; i++)
            if (now_ms >= hosts[i].check_ms)
                run_check(&hosts[i], &gateways[i]);
        for (size_t i = 0; i < HOSTS; i++)
            update_agent(&hosts[i], &gateways[i]);
    }
}

static void start(int story, enum glbp_grace shown)
{
    seed = (unsigned)story;
    failure = shown;
    now_ms = 1000;
    for (size_t i = 0; i < HOSTS; i++) {
        hosts[i] = (struct host){.check_ms = now_ms + draw_ms(0, INTERVAL_MS)};
        gateways[i] = (struct glbp_gateway){.weight = 100, .state = GLBP_GATEWAY_ACTIVE};
        (void)snprintf(gateways[i].node, sizeof(gateways[i].node), "bff-%zu", i + 1);
    }
    run_for(2000);
}

/* The BFFs fail together, and reconnect up to 3 s apart. */
static void run_hiccups(void)
{
    for (int hiccup = 0; hiccup < HICCUPS; hiccup++) {
        uint64_t ms = draw_ms(1500, 8000);
        for (size_t i = 0; i < HOSTS; i++)
            hosts[i].fails_until_ms = now_ms + ms + draw_ms(0, 3000);
        run_for(ms + draw_ms(4500, 20000));
    }
}

static unsigned all_reloads(void)
{
    return hosts[0].reloads + hosts[1].reloads + hosts[2].reloads;
}

START_TEST(h9_shared_hiccups_reload_nothing_and_a_later_stall_of_one_host_does)
{
    start(_i, GLBP_GRACE_RESPONDING);
    run_hiccups();
    ck_assert_uint_eq(all_reloads(), 0);
    hosts[0].fails_until_ms = UINT64_MAX;
    run_for(INTERVAL_MS + FAST_INTERVAL_MS + WAIT_MS + TICK_MS);
    ck_assert_uint_eq(hosts[0].reloads, 1);
    ck_assert_uint_eq(all_reloads(), 1);
}
END_TEST

/* The control: a crash gets no wait. */
START_TEST(h9_the_same_hiccups_reload_if_the_gateways_crash)
{
    start(_i, GLBP_GRACE_NONE);
    run_hiccups();
    ck_assert_uint_ge(all_reloads(), HICCUPS);
}
END_TEST

/* The check misses some of these failures. The second that it notices moves the pages. */
START_TEST(h9_a_gateway_that_fails_for_1_s_in_every_2_3_s_loses_its_pages)
{
    start(_i, GLBP_GRACE_RESPONDING);
    for (int flap = 0; flap < 30 && hosts[0].failures < 2; flap++) {
        hosts[0].fails_until_ms = now_ms + 1000;
        run_for(2300);
    }
    ck_assert_uint_eq(hosts[0].reloads, 1);
    ck_assert_uint_eq(all_reloads(), 1);
}
END_TEST

TCase *hiccup_tests(void)
{
    TCase *tests = tcase_create("hiccup");
    tcase_add_loop_test(tests, h9_shared_hiccups_reload_nothing_and_a_later_stall_of_one_host_does,
                        1, SEEDS + 1);
    tcase_add_loop_test(tests, h9_the_same_hiccups_reload_if_the_gateways_crash, 1, 11);
    tcase_add_loop_test(tests, h9_a_gateway_that_fails_for_1_s_in_every_2_3_s_loses_its_pages, 1,
                        21);
    return tests;
}
