/* unit-doctor: glbpctl doctor. */
#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/doctor/suites.h"

int main(void)
{
    Suite *const suites[] = {conditions_suite(), cookies_suite(), csp_suite(), NULL};
    return run_suites(suites);
}
