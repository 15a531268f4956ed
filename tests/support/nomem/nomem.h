/*
 * Injects allocation failures. The linker's --wrap redirects the program's allocations to nomem.c,
 * but not those of shared libraries.
 */
#ifndef TESTS_NOMEM_NOMEM_H
#define TESTS_NOMEM_NOMEM_H

#include <stdatomic.h>
#include <stddef.h>

/*
 * A countdown: set it to n to fail the n-th allocation from now, once. 0, the initial value,
 * disables it. The pointer may be redirected before a second thread starts.
 */
extern atomic_long *nomem_left;

/* For libraries that take their allocators from the program. */
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_realloc(void *old, size_t size);
char *__wrap_strdup(const char *text);

#endif
