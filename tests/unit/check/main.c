/* unit-check: health checks and probes, against real servers on loopback. */
#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/check/fixture.h"

int main(void)
{
    Suite *const suites[] = {
        check_http_suite(),   check_default_method_suite(), check_advertise_suite(),
        check_kinds_suite(),  check_exec_suite(),           check_load_suite(),
        check_reload_suite(), check_edits_suite(),          check_settings_suite(),
        check_probe_suite(),  check_probe_queue_suite(),    check_names_suite(),
        check_tls_suite(),    check_worker_suite(),         check_timeouts_suite(),
        check_blind_suite(),  check_addresses_suite(),      NULL};
    return run_suites(suites);
}
