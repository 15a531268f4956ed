/* unit-net: UDP on loopback and, as root, in private network namespaces. */
#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/net/fixture.h"

int main(void)
{
    Suite *const suites[] = {net_suite(),      net_unicast_suite(), net_ration_suite(),
                             net_link_suite(), net_address_suite(), NULL};
    return run_suites(suites);
}
