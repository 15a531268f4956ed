/* What the libcheck programs share. They also get their glbp_assert_failed() from here. */
#ifndef GLBP_TESTS_LIBCHECK_H
#define GLBP_TESTS_LIBCHECK_H

#include <check.h>

/* False if TEST_ONLY is set, and its text is in neither the test's name nor the path of its file,
 * or if the test is outside the part that TEST_PART names.
 * tcase_add_test() and its variants leave out such a test. */
bool test_is_selected(const TTest *test);

/* Runs the suites up to the first NULL, and returns the program's exit status. */
int run_suites(Suite *const suites[]);

#endif
