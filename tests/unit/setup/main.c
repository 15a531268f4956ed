/* unit-setup: what reads and judges for glbpd-setup. */
#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/setup/fixture.h"

int main(void)
{
    Suite *const suites[] = {tree_suite(),       pattern_suite(),     listen_suite(),
                             site_suite(),       site_facts_suite(),  agent_suite(),
                             jsonc_edit_suite(), config_edit_suite(), NULL};
    return run_suites(suites);
}
