/* Watches a check's CA file, so that libcurl never uses a copy from before its last change. */
#include "agent/check/trust.h"

#include <stddef.h>

#include "agent/base/libcurl.h"

/* A smaller CA file is not cached: it is quickly parsed, and would evict the system's bundle. */
#define CACHED_BYTES_MIN (16 * 1024)

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

struct glbp_trust glbp_trust_choose(struct glbp_ca_watch *watch, const char *ca, uint64_t now_ms)
{
    const struct glbp_trust uncached = {.file = ca};
    const char *file = ca != NULL ? ca : glbp_curl_system_bundle();
    struct stat status;
    if (!glbp_curl_caches_ca() || file == NULL || stat(file, &status) != 0)
        return uncached;
    if (!is_same_file(&status, &watch->seen))
        *watch = (struct glbp_ca_watch){.seen = status, .changed_ms = now_ms};
    if (watch->needs_directory || status.st_size < CACHED_BYTES_MIN)
        return uncached;
    /* Accept only a cached copy that is younger than the file's last change. */
    long unchanged_s = (long)((now_ms - watch->changed_ms) / 1000);
    return (struct glbp_trust){.file = file, .max_age_s = unchanged_s};
}
