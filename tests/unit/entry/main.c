/* unit-entry: the rules of agent/modes/entry/rules.md. */
#include "tests/unit/entry/entry_test.h"

int main(void)
{
    Suite *suite = suite_create("entry");
    TCase *cases[] = {entry_agent_tests(), entry_runner_tests(), entry_flapping_tests(),
                      entry_cluster_tests()};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        tcase_set_timeout(cases[i], 600);
        suite_add_tcase(suite, cases[i]);
    }
    return run_suites((Suite *[]){suite, NULL});
}
