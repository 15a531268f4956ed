/*
 * Fuzzes the path from the agent's roster to the nft script, because the privileged forwarder must
 * not trust its agent.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/forward/ruleset.h"
#include "tests/fuzz/fuzz.h"

static void check_script(const struct glbp_relay *relay)
{
    char *script = glbp_ruleset_script(relay);
    FUZZ_REQUIRE(script != NULL);
    for (const char *at = script; (at = strstr(at, "dup to ")) != NULL;) {
        at += strlen("dup to ");
        at += strspn(at, "0123456789abcdef.:");
        FUZZ_REQUIRE(strncmp(at, " device 2 drop\n", strlen(" device 2 drop\n")) == 0);
    }
    free(script);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct glbp_addresses addresses = {
        .n = 2, .items = {{.ip = {[10] = 0xff, 0xff, 10, 0, 0, 101}}, {.ip = {0xfd, [15] = 1}}}};
    json_t *json = json_loadb((const char *)data, size, 0, NULL);
    struct glbp_roster roster;
    struct glbp_plan plan = {0};
    glbp_plan_update(&plan, &addresses, glbp_roster_decode(json, &roster) ? &roster : NULL);
    json_decref(json);
    if (!plan.current)
        return 0;
    FUZZ_REQUIRE(plan.ring.position < plan.ring.size && plan.ring.size <= GLBP_ROSTER_MAX);
    check_script(&(struct glbp_relay){.addresses = &addresses, .ring = &plan.ring, .interface = 2});
    return 0;
}
