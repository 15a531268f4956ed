/* CPU time of rendering the largest pool, which the protocol thread does for each new table. Exits
 * with 1 if that takes longer than one of its callbacks may. */
#include <stdio.h>
#include <stdlib.h>

#include "agent/base/clock.h"
#include "agent/snapshot/snapshot.h"

#define ROUNDS    50
#define BUDGET_US 10000

[[noreturn]] void glbp_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, what);
    abort();
}

static void fill_gateway(struct glbp_gateway *gateway, uint32_t slot)
{
    *gateway = (struct glbp_gateway){
        .slot = slot,
        .addr = {.ip = {[10] = 0xff, 0xff, 10, 0, (uint8_t)(slot >> 8), (uint8_t)slot},
                 .port = 3222},
        .weight = 100 + slot % 3,
        .latency_us = 1501,
        .agent = GLBP_AGENT_LIVE,
        .state = GLBP_GATEWAY_ACTIVE,
    };
    snprintf(gateway->node, sizeof(gateway->node), "bff-%04u", slot);
    snprintf(gateway->url, sizeof(gateway->url), "https://bff-%04u.example.com", slot);
    snprintf(gateway->agent_url, sizeof(gateway->agent_url),
             "https://bff-%04u.example.com/pool/web", slot);
}

int main(void)
{
    static struct glbp_gateway gateways[GLBP_MEMBERS_MAX];
    for (uint32_t i = 0; i < GLBP_MEMBERS_MAX; i++)
        fill_gateway(&gateways[i], i + 1);
    const struct glbp_table table = {
        .stamp = {.term = 1, .avg = "bff-0001", .version = 1},
        .head = {.group_name = "web", .standby = "bff-0002", .refresh_ms = 5000, .hold_ms = 1000},
        .gateways = gateways,
        .n = GLBP_MEMBERS_MAX,
    };

    /* The best round counts, since a virtual machine's CPU time includes what its host stole. */
    uint64_t least_us = UINT64_MAX;
    for (int i = 0; i < ROUNDS; i++) {
        uint64_t begun_us = glbp_clock_thread_cpu_us();
        struct glbp_pool_doc *doc = glbp_pool_doc_new(&table, 10, "");
        uint64_t spent_us = glbp_clock_thread_cpu_us() - begun_us;
        if (doc == NULL) {
            fprintf(stderr, "bench-pool: out of memory\n");
            return 1;
        }
        glbp_pool_doc_unref(doc);
        least_us = spent_us < least_us ? spent_us : least_us;
    }

    printf("%zu gateways: %.2f ms, of a budget of %d ms\n", table.n, (double)least_us / 1000,
           BUDGET_US / 1000);
    return least_us > BUDGET_US ? 1 : 0;
}
