/* Skipping in libcheck, which has no such status. tests/run counts and lists the printed lines. */
#ifndef GLBP_TESTS_SKIP_H
#define GLBP_TESTS_SKIP_H

#include <check.h>
#include <sched.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/libcheck/libcheck.h"

/* Reports the running test as skipped. The caller then returns from the test. */
static inline void report_skip(const char *reason)
{
    printf("# skipped test: %s: %s\n", tcase_name(), reason);
    fflush(stdout);
}

/* Tries it in a child process: root in a container often lacks the capability. */
static inline bool can_create_namespaces(void)
{
    int status = 1;
    fflush(stdout);
    pid_t child = fork();
    if (child == 0)
        _exit(unshare(CLONE_NEWNS | CLONE_NEWNET) != 0);
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

/* tcase_add_loop_test() for a test whose body or fixture creates a network or mount namespace. */
static inline void add_namespace_loop_test(TCase *tcase, const TTest *test, int from, int to)
{
    if (can_create_namespaces())
        tcase_add_loop_test(tcase, test, from, to);
    else if (test_is_selected(test))
        for (int i = from; i < to; i++)
            printf("# skipped: %s: creating a namespace needs root\n", test->name);
    fflush(stdout);
}

static inline void add_namespace_test(TCase *tcase, const TTest *test)
{
    add_namespace_loop_test(tcase, test, 0, 1);
}

#endif
