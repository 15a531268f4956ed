/*
 * Fuzzes the path from the agent's roster to the nft script, because the privileged forwarder must
 * not trust its agent.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/modes/forward/membership.h"
#include "agent/modes/forward/ruleset.h"
#include "tests/fuzz/fuzz.h"

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static void check_script(const struct glbp_relay *relay)
{
    char *script = glbp_ruleset_script(relay);
    FUZZ_REQUIRE(script != NULL);
    for (const char *at = script; (at = strstr(at, "dup to ")) != NULL;) {
        at += strlen("dup to ");
        if (starts_with(at, "jhash ")) {
            at = strchr(at, '{');
            at += strspn(at, "0123456789abcdef.:, {");
            FUZZ_REQUIRE(starts_with(at, "} device iif drop\n"));
        } else {
            at += strspn(at, "0123456789abcdef.:");
            FUZZ_REQUIRE(starts_with(at, " device iif drop\n") || starts_with(at, " drop\n") ||
                         starts_with(at, " device iif\n") || starts_with(at, " device oif\n"));
        }
    }
    free(script);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct glbp_addresses addresses = {
        .n = 2, .items = {{.ip = {[10] = 0xff, 0xff, 10, 0, 0, 101}}, {.ip = {0xfd, [15] = 1}}}};
    static const struct glbp_ports ports = {1, {443}};
    static const struct glbp_interface link = {.name = "eth0"};
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    struct glbp_roster roster;
    struct glbp_plan plan = {};
    struct glbp_membership membership = {.fresh = false};
    glbp_membership_update(&membership, glbp_roster_decode(json, &roster) ? &roster : NULL);
    glbp_membership_plan(&membership, &addresses, &plan);
    FUZZ_REQUIRE(!glbp_membership_tick(&membership, &plan));
    json_decref(json);
    if (!plan.current)
        return 0;
    FUZZ_REQUIRE(plan.ring.position < plan.ring.size && plan.ring.size <= GLBP_ROSTER_MAX);
    check_script(&(struct glbp_relay){.addresses = &addresses,
                                      .ring = &plan.ring,
                                      .steering = &plan.steering,
                                      .ports = &ports,
                                      .link = &link,
                                      .features = GLBP_RULESET_ALL});
    return 0;
}
