/* A dump that is piped to a handler ignores RLIMIT_CORE, but not coredump_filter (core(5)). */
#include "agent/base/dumps.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

static bool exclude_memory(void)
{
    int fd = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool written = write(fd, "0", 1) == 1;
    close(fd);
    return written;
}

void glbp_dumps_disable(void)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    /* Only a last resort, because it hides /proc/PID/fd from the tools of the process's user. */
    if (!exclude_memory())
        (void)prctl(PR_SET_DUMPABLE, 0L, 0L, 0L, 0L);
}
