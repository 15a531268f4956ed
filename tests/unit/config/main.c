/* main() of unit-config. --rewrite regenerates the golden files. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/err.h"
#include "tests/unit/config/config_test.h"

int main(int argc, char **argv)
{
    Suite *suite = suite_create("config");
    SRunner *runner = srunner_create(suite);
    suite_add_tcase(suite, config_golden(argc > 1 && strcmp(argv[1], "--rewrite") == 0));
    suite_add_tcase(suite, config_clash());
    suite_add_tcase(suite, config_forms());
    suite_add_tcase(suite, config_helpers());
    suite_add_tcase(suite, config_hints());
    suite_add_tcase(suite, config_keys());
    suite_add_tcase(suite, config_load());
    suite_add_tcase(suite, config_reload());
    suite_add_tcase(suite, config_memory());
    suite_add_tcase(suite, config_notices());
    suite_add_tcase(suite, config_secrets());
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
