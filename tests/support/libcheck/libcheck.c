/* Selects and runs libcheck's tests. */
#include "tests/support/libcheck/libcheck.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/err.h"

[[noreturn]] void glbp_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, what);
    abort();
}

/* The compiler's path may begin with the directory of the checkout, which must not match. */
static const char *path_in_repository(const char *file)
{
    const char *path = file;
    for (const char *next = file; (next = strstr(next, "/tests/")) != NULL; next++)
        path = next + 1;
    return path;
}

/* With TEST_PART=2of3, a program runs about a third of its tests, chosen by their names. */
static bool is_in_part(const TTest *test)
{
    const char *text = getenv("TEST_PART");
    if (text == NULL)
        return true;
    char *end;
    unsigned long part = strtoul(text, &end, 10);
    unsigned long parts = strncmp(end, "of", 2) == 0 ? strtoul(end + 2, &end, 10) : 0;
    if (part < 1 || part > parts || *end != '\0') {
        fprintf(stderr, "TEST_PART is \"%s\": write a part and their number, such as 2of3\n", text);
        exit(EXIT_FAILURE);
    }
    unsigned long sum = 0;
    for (const char *letter = test->name; *letter != '\0'; letter++)
        sum += (unsigned char)*letter;
    return sum % parts == part - 1;
}

bool test_is_selected(const TTest *test)
{
    if (!is_in_part(test))
        return false;
    const char *pattern = getenv("TEST_ONLY");
    return pattern == NULL || strstr(test->name, pattern) != NULL ||
           strstr(path_in_repository(test->file), pattern) != NULL;
}

/* Every variant of tcase_add_test() calls this function of check.h (--wrap). */
void __real__tcase_add_test(TCase *tcase, const TTest *test, int signal, int status, int from,
                            int to);
void __wrap__tcase_add_test(TCase *tcase, const TTest *test, int signal, int status, int from,
                            int to);

void __wrap__tcase_add_test(TCase *tcase, const TTest *test, int signal, int status, int from,
                            int to)
{
    if (test_is_selected(test))
        __real__tcase_add_test(tcase, test, signal, status, from, to);
}

int run_suites(Suite *const suites[])
{
    SRunner *runner = srunner_create(suites[0]);
    for (size_t i = 1; suites[i] != NULL; i++)
        srunner_add_suite(runner, suites[i]);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
