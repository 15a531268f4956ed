/* unit-handover: the rules of agent/modes/handover/rules.md. */
#include "tests/unit/handover/world.h"

int main(void)
{
    Suite *suite = suite_create("handover");
    suite_add_tcase(suite, stage_tests());
    suite_add_tcase(suite, reloader_tests());
    suite_add_tcase(suite, outage_tests());
    suite_add_tcase(suite, hiccup_tests());
    suite_add_tcase(suite, story_tests());
    return run_suites((Suite *[]){suite, NULL});
}
