/*
 * Injects allocation failures into an agent, including Jansson and libcurl. libuv is excluded,
 * because it aborts when it cannot grow its descriptor table.
 *
 * *nomem_left is mapped from the file $NOMEM_FILE (8 bytes, native order), so a test can choose the
 * allocation that fails and watch the countdown.
 */
#include <curl/curl.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/support/nomem/nomem.h"

/* Runs before main(), because libcurl accepts an allocator only at its first initialization. */
__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("NOMEM_FILE");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    void *shared = fd < 0
                       ? MAP_FAILED
                       : mmap(NULL, sizeof(*nomem_left), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (shared == MAP_FAILED)
        return;
    close(fd);
    nomem_left = shared;
    curl_global_init_mem(CURL_GLOBAL_DEFAULT, __wrap_malloc, free, __wrap_realloc, __wrap_strdup,
                         __wrap_calloc);
}
