#include "tests/unit/handover/world.h"

#include <string.h>

struct world world;

void set_state(size_t gateway, enum glbp_gateway_state state)
{
    world.gateways[gateway].state = state;
    if (gateway != 0)
        return;
    world.report.weight = state == GLBP_GATEWAY_DOWN ? 0 : 100;
    world.report.flags = (state == GLBP_GATEWAY_DOWN ? 0 : GLBP_FLAG_HEALTHY) |
                         (state == GLBP_GATEWAY_DRAINING ? GLBP_FLAG_DRAINING : 0);
    world.report.panic_weight = 100 - world.report.weight;
    world.checks_grace = GLBP_GRACE_NONE;
}

void fail_checks(enum glbp_grace grace)
{
    set_state(0, GLBP_GATEWAY_DOWN);
    world.checks_grace = grace;
}

void replace_workers(void)
{
    if (world.keeps_workers)
        world.nginx.old_n += world.nginx.current_n;
    for (size_t i = 0; i < world.nginx.current_n; i++)
        world.nginx.current[i] = ++world.last_pid;
}

void boot(void)
{
    memset(&world, 0, sizeof(world));
    world.now_ms = 1000;
    world.gateways[0] = (struct glbp_gateway){.node = "bff-1", .slot = 1, .weight = 100};
    world.gateways[1] = (struct glbp_gateway){.node = "bff-2", .slot = 2, .weight = 100};
    world.table = (struct glbp_table){.n = 2, .gateways = world.gateways};
    set_state(0, GLBP_GATEWAY_DOWN);
    set_state(1, GLBP_GATEWAY_DOWN);
    world.nginx.current_n = 2;
    replace_workers();
    pass_ms(STEP_MS);
}

void start_healthy(void)
{
    boot();
    set_state(0, GLBP_GATEWAY_ACTIVE);
    set_state(1, GLBP_GATEWAY_ACTIVE);
    pass_ms(STEP_MS);
}

static void update_agent(void)
{
    const struct glbp_handover_facts facts = {.table = world.is_stale ? NULL : &world.table,
                                              .node = "bff-1",
                                              .report = &world.report,
                                              .checks_grace = world.checks_grace,
                                              .holders = &world.holders,
                                              .reports = world.reports,
                                              .cached = world.cached,
                                              .link = &world.link,
                                              .wait_ms = WAIT_MS,
                                              .now_ms = world.now_ms,
                                              .next_request = world.now_ms};
    glbp_handover_link_watch(&world.link, world.service != SERVICE_DEAD, world.now_ms);
    glbp_handover_update(&world.handover, &facts);
}

/* Both messages go through their JSON. */
static void send_report(void)
{
    struct glbp_handover_report report;
    json_t *json = glbp_handover_report_encode(&world.reloader.report);
    ck_assert(glbp_handover_report_decode(json, &report));
    json_decref(json);
    glbp_handover_link_take(&world.link, &report, world.now_ms);
    update_agent();
}

static void run_service(void)
{
    struct glbp_handover_request request = {.number = 0};
    (void)glbp_reloader_step(&world.reloader, &world.nginx, &request, world.now_ms);
    send_report();
    if (world.handover.stage != GLBP_STAGE_DUE)
        return;
    json_t *json = glbp_handover_request_encode(&world.handover.request);
    ck_assert(glbp_handover_request_decode(json, &request));
    json_decref(json);
    if (!glbp_reloader_step(&world.reloader, &world.nginx, &request, world.now_ms))
        return;
    world.signals++;
    if (!world.ignores_reloads)
        replace_workers();
}

void pass_ms(uint64_t ms)
{
    for (uint64_t end_ms = world.now_ms + ms; world.now_ms < end_ms;) {
        world.now_ms += STEP_MS;
        world.reports += world.forwarder_lags ? 0 : 2;
        update_agent();
        if (world.service == SERVICE_RUNS)
            run_service();
    }
}

enum glbp_grace asked_grace(void)
{
    return glbp_handover_grace(&world.handover, &world.link);
}

bool is_pending(void)
{
    return glbp_handover_is_pending(&world.handover, &world.link);
}
