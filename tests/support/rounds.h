/* The iteration count of a stress test, which GLBP_ROUNDS=N overrides for longer manual runs. */
#ifndef GLBP_TESTS_ROUNDS_H
#define GLBP_TESTS_ROUNDS_H

#include <stdlib.h>

static inline int rounds(int usual)
{
    const char *text = getenv("GLBP_ROUNDS");
    long wanted = text != NULL ? strtol(text, NULL, 10) : 0;

    return wanted > 0 && wanted <= 1000000000 ? (int)wanted : usual;
}

#endif
