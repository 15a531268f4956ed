/* Checks that tables follow the latencies, but rarely and silently (rule R1). */
#include <inttypes.h>

#include "proto/group/pool.h"
#include "tests/protocol/sim/check.h"

#define LASTING_MS 30000
#define NOISE_US   20000

static bool is_far_above(uint64_t high_us, uint64_t low_us)
{
    return low_us == 0 ? high_us > 0 : high_us >= 2 * low_us && high_us >= low_us + NOISE_US;
}

/* The latency that `node` last reported to `host`. */
static uint32_t reported_us(const struct sim_host *host, const char *node)
{
    struct glbp_member_view view;
    if (sim_check_sees(host, node, &view))
        return view.report.latency_us;
    struct glbp_group_status status;
    sim_host_status(host, &status);
    return status.report.latency_us;
}

static bool reports_a_table(const struct glbp_output *out)
{
    for (size_t i = 0; i < out->events_n; i++)
        if (out->events[i].kind == GLBP_EV_POOL)
            return true;
    return false;
}

void sim_check_latency_version(struct sim_check *check, struct sim_host *avg,
                               const struct glbp_table *table, const struct glbp_output *out)
{
    struct sim_watched *seen = &check->hosts[avg->index];
    uint64_t now_ms = sim_host_now(avg).mono_ms;
    uint64_t content = sim_check_content_but_latencies(table);
    bool is_next =
        table->stamp.term == seen->stamp.term && table->stamp.version == seen->stamp.version + 1;
    bool only_latencies = is_next && content == seen->content;
    if (only_latencies == reports_a_table(out))
        sim_fail(check->world, "R1: %s %s", avg->label,
                 only_latencies ? "reports a table for latencies alone" : "hides a changed table");
    if (only_latencies && now_ms < seen->changed_ms + LASTING_MS)
        sim_fail(check->world, "R1: %s publishes latencies %" PRIu64 " ms after its last change",
                 avg->label, now_ms - seen->changed_ms);

    if (is_next)
        seen->changed_ms = now_ms;
    seen->content = content;
    for (size_t i = 0; i < check->world->hosts_n; i++)
        seen->evidence[i].latency_wrong_ms = 0;
}

static void check_latency_of(struct sim_check *check, const struct sim_host *avg,
                             const struct sim_host *host)
{
    uint64_t *wrong_ms = &check->hosts[avg->index].evidence[host->index].latency_wrong_ms;
    const struct glbp_gateway *gateway = glbp_pool_find(glbp_group_table(avg->group), host->node);
    if (gateway == NULL)
        return;
    uint32_t listed_us = gateway->latency_us;
    uint32_t true_us = reported_us(avg, host->node);
    uint64_t now_ms = sim_host_now(avg).mono_ms;
    if (!is_far_above(listed_us, true_us) && !is_far_above(true_us, listed_us))
        *wrong_ms = 0;
    else if (*wrong_ms == 0)
        *wrong_ms = now_ms;
    else if (now_ms > *wrong_ms + LASTING_MS + avg->config.hold_ms)
        sim_fail(check->world, "R1: %s has listed %s with %u us instead of %u for %" PRIu64 " ms",
                 avg->label, host->label, listed_us, true_us, now_ms - *wrong_ms);
}

void sim_check_latencies(struct sim_check *check)
{
    const struct sim_world *world = check->world;
    for (size_t i = 0; i < world->hosts_n; i++) {
        if (check->hosts[i].state != GLBP_ACTIVE || world->hosts[i].stalled)
            continue;
        for (size_t k = 0; k < world->hosts_n; k++)
            check_latency_of(check, &world->hosts[i], &world->hosts[k]);
    }
}
