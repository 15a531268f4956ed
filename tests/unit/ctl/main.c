/* unit-ctl: glbpctl. --rewrite regenerates the golden files. */
#include <string.h>

#include "tests/support/libcheck/libcheck.h"
#include "tests/unit/ctl/suites.h"

int main(int argc, char **argv)
{
    bool rewrite = argc > 1 && strcmp(argv[1], "--rewrite") == 0;
    Suite *const suites[] = {ctl_suite(rewrite), top_suite(), wait_suite(), ctl_command_suite(),
                             NULL};
    return run_suites(suites);
}
