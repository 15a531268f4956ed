/* unit-forward: the decisions, packets and rules of agent/modes/forward. */
#include <stdlib.h>

#include "proto/err.h"
#include "tests/unit/forward/forward_test.h"

struct glbp_addr parse_address(const char *text)
{
    struct glbp_addr addr;
    ck_assert(glbp_addr_parse(text, strlen(text), &addr));
    return addr;
}

struct glbp_roster healthy_roster(size_t n)
{
    struct glbp_roster roster = {.current = true, .quorate = true, .n = n};
    for (size_t i = 0; i < n; i++) {
        struct glbp_roster_host *host = &roster.hosts[i];
        snprintf(host->node, sizeof(host->node), "bff-%zu", i + 1);
        host->slot = (uint32_t)i + 1;
        host->addr = parse_address("10.0.0.0");
        host->addr.ip[15] = (uint8_t)host->slot;
        set_state(host, GLBP_GATEWAY_ACTIVE);
    }
    return roster;
}

struct glbp_addresses virtual_addresses(size_t v4_n, size_t v6_n)
{
    struct glbp_addresses addresses = {.n = v4_n + v6_n};
    for (size_t i = 0; i < addresses.n; i++) {
        addresses.items[i] = parse_address(i < v4_n ? "10.0.0.101" : "fd00::101");
        addresses.items[i].ip[15] =
            (uint8_t)(addresses.items[i].ip[15] + (i < v4_n ? i : i - v4_n));
    }
    return addresses;
}

void plan_for(struct glbp_plan *plan, const struct glbp_addresses *addresses,
              struct glbp_roster *roster, size_t self)
{
    memcpy(roster->node, roster->hosts[self].node, sizeof(roster->node));
    glbp_plan_update(plan, addresses, roster);
}

void set_state(struct glbp_roster_host *host, enum glbp_gateway_state state)
{
    host->state = state;
    host->weight = state == GLBP_GATEWAY_ACTIVE || state == GLBP_GATEWAY_SUSPECT ? 100 : 0;
    host->agent_live = state != GLBP_GATEWAY_SUSPECT;
    host->closing = state == GLBP_GATEWAY_DRAINING;
}

int main(void)
{
    Suite *suite = suite_create("forward");
    TCase *cases[] = {forward_plan_tests(),       forward_hold_tests(),
                      forward_format_tests(),     forward_steering_tests(),
                      forward_membership_tests(), forward_conflict_tests(),
                      forward_path_tests(),       forward_arp_tests(),
                      forward_grace_tests(),      forward_pause_tests()};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        tcase_set_timeout(cases[i], 600);
        suite_add_tcase(suite, cases[i]);
    }
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    bool passed = srunner_ntests_failed(runner) == 0;
    srunner_free(runner);
    return passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
