/* Simulates probes of the gateways' URLs (rule G5). */
#include <string.h>

#include "tests/protocol/sim/mem.h"
#include "tests/protocol/sim/world.h"

#define NOWHERE UINT32_MAX

static uint32_t target_of(const struct sim_world *world, const char *url)
{
    for (uint32_t i = 0; i < world->hosts_n; i++) {
        const struct glbp_group_config *config = &world->hosts[i].config;
        size_t len = strlen(config->url);
        if (strncmp(config->url, url, len) == 0 &&
            (url[len] == '\0' || strcmp(config->check.path, url + len) == 0))
            return i;
    }
    return NOWHERE;
}

static bool gets_through(const struct sim_host *from, const struct sim_host *to)
{
    struct sim_world *world = from->world;
    return !world->probes_blocked && !to->http_closed &&
           sim_net_link(world, from->index, to->index)->http_cuts == 0 &&
           sim_net_link(world, to->index, from->index)->http_cuts == 0;
}

/* The result is decided when the probe starts. Random packet loss does not affect probes. */
void sim_probe_begin(struct sim_host *host, const struct glbp_probe *asked)
{
    struct sim_world *world = host->world;
    struct sim_probe *probe = sim_alloc(sizeof(*probe));
    struct sim_event event = {.kind = SIM_PROBED, .host = host->index, .life = host->life};
    uint64_t takes_ms = SIM_WITNESS_MS;
    probe->asked = *asked;
    probe->target = target_of(world, asked->url);
    probe->result = GLBP_PROBE_FAILED;
    if (probe->target != NOWHERE && gets_through(host, &world->hosts[probe->target])) {
        const struct sim_host *target = &world->hosts[probe->target];
        probe->connected = true;
        if (target->bff != SIM_BFF_HUNG)
            takes_ms = 2 * world->net.delay_ms + 1 + sim_rng_below(&world->rng, 4);
        if (target->bff == SIM_BFF_DOWN)
            probe->result = GLBP_PROBE_REFUSED;
        else if (target->bff != SIM_BFF_HUNG)
            probe->result = GLBP_PROBE_ANSWERED;
        if (probe->result == GLBP_PROBE_ANSWERED)
            probe->status = target->bff == SIM_BFF_503 ? 503 : 200;
    }
    event.at_ms = world->now_ms + takes_ms;
    event.as.probe = probe;
    sim_heap_push(&world->heap, event);
}
