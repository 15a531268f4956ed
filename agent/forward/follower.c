#include "agent/forward/follower.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/json.h"

#define RETRY_MS   200
#define TIMEOUT_MS 1000

void glbp_follower_init(struct glbp_follower *follower, const char *path)
{
    *follower =
        (struct glbp_follower){.address.sun_family = AF_UNIX, .events_fd = -1, .requests_fd = -1};
    (void)snprintf(follower->address.sun_path, sizeof(follower->address.sun_path), "%s", path);
}

void glbp_follower_fini(struct glbp_follower *follower)
{
    if (follower->events_fd >= 0)
        close(follower->events_fd);
    if (follower->requests_fd >= 0)
        close(follower->requests_fd);
    follower->events_fd = follower->requests_fd = -1;
}

bool glbp_follower_is_connected(const struct glbp_follower *follower)
{
    return follower->requests_fd >= 0;
}

static void disconnect(struct glbp_follower *follower, int error, uint64_t now_ms)
{
    glbp_follower_fini(follower);
    follower->error = error;
    follower->waiting = false;
    follower->deadline_ms = now_ms + RETRY_MS;
}

static bool connect_to(const struct sockaddr_un *address, int *fd)
{
    *fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return *fd >= 0 && connect(*fd, (const struct sockaddr *)address, sizeof(*address)) == 0;
}

/* A request is far smaller than the socket's buffer, which is empty. */
static bool send_line(int fd, char *text)
{
    struct iovec parts[] = {{text, strlen(text)}, {"\n", 1}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
    return sendmsg(fd, &message, MSG_NOSIGNAL) > (ssize_t)parts[0].iov_len;
}

/* Returns the number of bytes read. Disconnects at the end of the stream, or if `size` is 0. */
static size_t read_some(struct glbp_follower *follower, int fd, char *bytes, size_t size,
                        uint64_t now_ms)
{
    ssize_t len = read(fd, bytes, size);
    if (len == 0 || (len < 0 && errno != EAGAIN))
        disconnect(follower, len == 0 ? ECONNRESET : errno, now_ms);
    return len > 0 ? (size_t)len : 0;
}

bool glbp_follower_poll(struct glbp_follower *follower, uint64_t now_ms)
{
    char events[8192];
    if (glbp_follower_is_connected(follower))
        return read_some(follower, follower->events_fd, events, sizeof(events), now_ms) > 0;
    if (now_ms < follower->deadline_ms)
        return false;
    if (connect_to(&follower->address, &follower->events_fd) &&
        connect_to(&follower->address, &follower->requests_fd) &&
        send_line(follower->events_fd, "{\"cmd\":\"events\",\"follow\":true,\"last\":0}"))
        return true;
    disconnect(follower, errno, now_ms);
    return false;
}

void glbp_follower_send(struct glbp_follower *follower, json_t *request, uint64_t now_ms)
{
    char *text = glbp_json_dump(request);
    follower->waiting = true;
    follower->len = 0;
    follower->deadline_ms = now_ms + TIMEOUT_MS;
    if (text == NULL || !send_line(follower->requests_fd, text))
        disconnect(follower, errno, now_ms);
    free(text);
    json_decref(request);
}

json_t *glbp_follower_receive(struct glbp_follower *follower, uint64_t now_ms)
{
    if (!follower->waiting)
        return NULL;
    if (now_ms >= follower->deadline_ms) { /* also if it was this process that stalled */
        disconnect(follower, ETIMEDOUT, now_ms);
        return NULL;
    }
    follower->len += read_some(follower, follower->requests_fd, follower->response + follower->len,
                               sizeof(follower->response) - follower->len, now_ms);
    if (follower->len == 0 || follower->response[follower->len - 1] != '\n')
        return NULL;
    follower->waiting = false;
    json_error_t error;
    json_t *response = glbp_json_load(follower->response, follower->len, 0, &error);
    if (response == NULL)
        disconnect(follower, EBADMSG, now_ms);
    return response;
}
