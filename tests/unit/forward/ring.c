#include "tests/unit/forward/ring.h"

#include <string.h>

struct glbp_addresses addresses;
struct glbp_roster roster;
struct glbp_membership membership;
struct glbp_plan plan;
bool forwarders_run;

void publish(const struct glbp_roster *table)
{
    glbp_membership_update(&membership, table);
    glbp_membership_plan(&membership, &addresses, &plan);
}

unsigned run_ticks(unsigned ticks, unsigned answering)
{
    unsigned rounds = 0;
    while (ticks-- > 0) {
        for (size_t i = 0; i < roster.n; i++) {
            if ((answering & 1U << i) == 0)
                continue;
            glbp_membership_hear(&membership, &roster.hosts[i].addr, true);
            if (forwarders_run)
                glbp_membership_hear(&membership, &roster.hosts[i].addr, false);
        }
        rounds += glbp_membership_tick(&membership, &plan);
        glbp_membership_plan(&membership, &addresses, &plan);
    }
    return rounds;
}

void lose(size_t index)
{
    set_state(&roster.hosts[index], GLBP_GATEWAY_DOWN);
    roster.hosts[index].agent_live = false;
    publish(&roster);
}

void set_up(void)
{
    addresses = virtual_addresses(1, 0);
    roster = healthy_roster(3);
    memcpy(roster.node, "bff-2", sizeof("bff-2"));
    roster.hold_ms = 1000;
    roster.hang_grace_ms = HANG_GRACE_MS;
    memset(&membership, 0, sizeof(membership));
    memset(&plan, 0, sizeof(plan));
    forwarders_run = true;
    publish(&roster);
    run_ticks(GLBP_STABLE_TICKS, BOTH);
}

void fail_checks(size_t index, enum glbp_grace grace)
{
    set_state(&roster.hosts[index], GLBP_GATEWAY_DOWN);
    roster.hosts[index].direct = true;
    roster.hosts[index].grace = grace;
    publish(&roster);
}

void recover(size_t index)
{
    set_state(&roster.hosts[index], GLBP_GATEWAY_ACTIVE);
    roster.hosts[index].grace = GLBP_GRACE_NONE;
    publish(&roster);
}

void expect_grace_left(unsigned ticks)
{
    ck_assert_uint_eq(run_ticks(ticks - 1, BOTH), 0);
    ck_assert_uint_eq(plan.ring.size, 3);
    ck_assert_uint_eq(run_ticks(1, BOTH), 0);
    ck_assert_uint_eq(plan.ring.size, 2);
    ck_assert_uint_eq(run_ticks(1000, BOTH), 3);
}
