/* Reports a violated invariant or failed assertion, and aborts. */
#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/err.h"

[[noreturn]] void fuzz_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: does not hold: %s\n", file, line, what);
    abort();
}

[[noreturn]] void glbp_assert_failed(const char *what, const char *file, int line)
{
    fuzz_failed(what, file, line);
}
