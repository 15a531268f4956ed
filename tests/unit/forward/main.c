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

json_t *roster_json(void)
{
    json_t *host =
        json_pack("{ss, ss, si, ss, si, si, sb, si, sb, si, sb, sb, sb, si}", "node", "bff-2",
                  "label", "fwd=1", "slot", 2, "address", "10.0.0.2", "state", GLBP_GATEWAY_ACTIVE,
                  "weight", 100, "closing", 0, "failure", 0, "hung", 0, "entry_flags", 0,
                  "agent_live", 1, "agent_left", 0, "direct", 1, "age_ms", 0);
    return json_pack("{ss, sb, sb, s[o], si, si, si, si}", "node", "bff-1", "current", 1, "quorate",
                     1, "hosts", host, "hold_ms", 1000, "load_balancing", GLBP_LB_WEIGHTED,
                     "recovery_ms", 1250, "hang_grace_ms", 75000);
}

bool decode_roster_with(const char *key, json_t *value, struct glbp_roster *ret)
{
    json_t *json = roster_json();
    json_t *host = json_array_get(json_object_get(json, "hosts"), 0);
    json_t *object = json_object_get(host, key) != NULL ? host : json;
    ck_assert_int_eq(json_object_del(object, key), 0);
    if (value != NULL)
        json_object_set_new(object, key, value);
    bool ok = glbp_roster_decode(json, ret);
    json_decref(json);
    return ok;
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
