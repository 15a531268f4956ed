/* unit-http: the HTTP server. --rewrite regenerates the golden pools. */
#include <string.h>

#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/http/rig.h"

int main(int argc, char **argv)
{
    bool rewrite = argc > 1 && strcmp(argv[1], "--rewrite") == 0;
    Suite *const suites[] = {pool_suite(rewrite),
                             negotiate_suite(),
                             route_suite(),
                             next_suite(),
                             consul_suite(),
                             cors_suite(),
                             validate_suite(),
                             https_suite(),
                             limit_suite(),
                             crowd_suite(),
                             life_suite(),
                             load_suite(),
                             wait_suite(),
                             events_suite(),
                             stream_suite(),
                             gateway_port_suite(),
                             NULL};
    return run_suites(suites);
}
