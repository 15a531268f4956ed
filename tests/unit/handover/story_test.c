/* Random faults and restarts, with a model of where the pages are. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/handover/world.h"

#define SEEDS 200
#define STEPS 2000

static bool is_in_rotation(size_t gateway)
{
    return world.gateways[gateway].state == GLBP_GATEWAY_ACTIVE;
}

static void change_something(unsigned *seed)
{
    int choice = rand_r(seed) % 100;
    if (choice < 8) {
        size_t gateway = (size_t)choice % 2;
        set_state(gateway, is_in_rotation(gateway) ? GLBP_GATEWAY_DOWN : GLBP_GATEWAY_ACTIVE);
    } else if (choice == 8) {
        world.ignores_reloads = !world.ignores_reloads;
    } else if (choice == 9) {
        world.service = world.service == SERVICE_RUNS ? SERVICE_DEAD : SERVICE_RUNS;
        memset(&world.reloader, 0, sizeof(world.reloader));
    } else if (choice == 10) { /* the agent restarts */
        memset(&world.handover, 0, sizeof(world.handover));
        memset(&world.link, 0, sizeof(world.link));
    } else if (choice == 11) {
        replace_workers();
    } else if (choice == 12) {
        fail_checks(GLBP_GRACE_RESPONDING);
    }
}

START_TEST(no_story_reloads_a_healthy_host_or_strands_a_page)
{
    unsigned seed = (unsigned)_i, handovers = 0;
    pid_t worker_with_pages = 0;
    for (int step = 0; step < STEPS; step++) {
        change_something(&seed);
        bool may_leave = !is_in_rotation(0) && is_in_rotation(1);
        if (!may_leave)
            worker_with_pages = world.nginx.current[0];
        unsigned signals = world.signals;
        pass_ms(STEP_MS);
        ck_assert_msg(may_leave || world.signals == signals, "a needless reload at step %d", step);
        if (asked_grace() != GLBP_GRACE_LONG)
            continue;
        handovers++;
        ck_assert_msg(world.nginx.current[0] != worker_with_pages, "pages stay at step %d", step);
    }
    ck_assert_uint_gt(handovers, 0);
}
END_TEST

TCase *story_tests(void)
{
    TCase *tests = tcase_create("story");
    tcase_add_checked_fixture(tests, start_healthy, NULL);
    tcase_add_loop_test(tests, no_story_reloads_a_healthy_host_or_strands_a_page, 1, SEEDS + 1);
    return tests;
}
