#include "agent/modes/forward/connect.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"

#define TIMEOUT_MS 3500 /* Linux has sent at least three SYNs by then */

/* Returns the socket while the result is still open, and otherwise -1. */
static int begin(struct glbp_connect_attempt *attempt)
{
    struct sockaddr_storage address;
    socklen_t len = glbp_addr_to_sockaddr(&attempt->to, &address);
    int fd = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    attempt->error = fd >= 0 && connect(fd, (struct sockaddr *)&address, len) == 0 ? 0 : errno;
    if (attempt->error == EINPROGRESS)
        return fd;
    if (fd >= 0)
        close(fd);
    return -1;
}

static void end(struct glbp_connect_attempt *attempt, struct pollfd *pending)
{
    socklen_t len = sizeof(attempt->error);
    if (pending->revents == 0)
        attempt->error = ETIMEDOUT;
    else if (getsockopt(pending->fd, SOL_SOCKET, SO_ERROR, &attempt->error, &len) != 0)
        attempt->error = errno;
    close(pending->fd);
}

void glbp_connect_try_all(struct glbp_connect_attempt *attempts, size_t n)
{
    struct pollfd *pending = calloc(n + 1, sizeof(*pending));
    if (pending == NULL)
        abort();
    for (size_t i = 0; i < n; i++)
        pending[i] = (struct pollfd){.fd = begin(&attempts[i]), .events = POLLOUT};
    /* The handshakes proceed together, so waiting for each in turn takes no longer. */
    uint64_t deadline_ms = glbp_clock_mono_ms() + TIMEOUT_MS;
    for (size_t i = 0; i < n; i++) {
        if (pending[i].fd < 0)
            continue;
        uint64_t now_ms = glbp_clock_mono_ms();
        (void)poll(&pending[i], 1, now_ms < deadline_ms ? (int)(deadline_ms - now_ms) : 0);
        end(&attempts[i], &pending[i]);
    }
    free(pending);
}
