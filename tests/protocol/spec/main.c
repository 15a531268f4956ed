/* spec-protocol: runs the tests of the rules in docs/internals/protocol.md. */
#include <stdlib.h>

#include "fixture.h"

int main(void)
{
    Suite *suite = suite_create("spec");
    suite_add_tcase(suite, claims_case());
    suite_add_tcase(suite, roles_case());
    suite_add_tcase(suite, pool_case());
    suite_add_tcase(suite, gateways_case());
    suite_add_tcase(suite, liveness_case());
    suite_add_tcase(suite, authentication_case());
    suite_add_tcase(suite, keys_case());
    suite_add_tcase(suite, tables_case());
    suite_add_tcase(suite, latencies_case());
    suite_add_tcase(suite, states_case());
    suite_add_tcase(suite, agentless_case());
    suite_add_tcase(suite, weights_case());
    suite_add_tcase(suite, deploys_case());
    suite_add_tcase(suite, certificates_case());
    suite_add_tcase(suite, clusters_case());
    suite_add_tcase(suite, reloads_case());
    suite_add_tcase(suite, events_case());
    suite_add_tcase(suite, interface_case());
    suite_add_tcase(suite, many_hosts_case());
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
