/* Skipping in libcheck, which has no such status. tests/run counts and lists the printed line. */
#ifndef GLBP_TESTS_SKIP_H
#define GLBP_TESTS_SKIP_H

#include <check.h>
#include <stdio.h>

/* Reports the running test as skipped. The caller then returns from the test. */
static inline void report_skip(const char *reason)
{
    printf("# skipped test: %s: %s\n", tcase_name(), reason);
    fflush(stdout);
}

#endif
