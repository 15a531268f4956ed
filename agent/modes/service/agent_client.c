#include "agent/modes/service/agent_client.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/json.h"

#define RETRY_MS   200
#define TIMEOUT_MS 1000

void glbp_agent_client_init(struct glbp_agent_client *client, const char *path)
{
    *client = (struct glbp_agent_client){
        .address.sun_family = AF_UNIX, .events_fd = -1, .requests_fd = -1};
    (void)snprintf(client->address.sun_path, sizeof(client->address.sun_path), "%s", path);
}

void glbp_agent_client_fini(struct glbp_agent_client *client)
{
    if (client->events_fd >= 0)
        close(client->events_fd);
    if (client->requests_fd >= 0)
        close(client->requests_fd);
    client->events_fd = client->requests_fd = -1;
}

bool glbp_agent_client_is_connected(const struct glbp_agent_client *client)
{
    return client->requests_fd >= 0;
}

static void disconnect(struct glbp_agent_client *client, int error, uint64_t now_ms)
{
    glbp_agent_client_fini(client);
    client->error = error;
    client->waiting = false;
    client->deadline_ms = now_ms + RETRY_MS;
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
static size_t read_some(struct glbp_agent_client *client, int fd, char *bytes, size_t size,
                        uint64_t now_ms)
{
    ssize_t len = read(fd, bytes, size);
    if (len == 0 || (len < 0 && errno != EAGAIN))
        disconnect(client, len == 0 ? ECONNRESET : errno, now_ms);
    return len > 0 ? (size_t)len : 0;
}

bool glbp_agent_client_poll(struct glbp_agent_client *client, uint64_t now_ms)
{
    char events[8192];
    if (glbp_agent_client_is_connected(client))
        return read_some(client, client->events_fd, events, sizeof(events), now_ms) > 0;
    if (now_ms < client->deadline_ms)
        return false;
    if (connect_to(&client->address, &client->events_fd) &&
        connect_to(&client->address, &client->requests_fd) &&
        send_line(client->events_fd, "{\"cmd\":\"events\",\"follow\":true,\"last\":0}"))
        return true;
    disconnect(client, errno, now_ms);
    return false;
}

void glbp_agent_client_send(struct glbp_agent_client *client, json_t *request, uint64_t now_ms)
{
    char *text = glbp_json_dump(request);
    client->waiting = true;
    client->len = 0;
    client->deadline_ms = now_ms + TIMEOUT_MS;
    if (text == NULL || !send_line(client->requests_fd, text))
        disconnect(client, errno, now_ms);
    free(text);
    json_decref(request);
}

json_t *glbp_agent_client_receive(struct glbp_agent_client *client, uint64_t now_ms)
{
    if (!client->waiting)
        return NULL;
    if (now_ms >= client->deadline_ms) { /* also if it was this process that stalled */
        disconnect(client, ETIMEDOUT, now_ms);
        return NULL;
    }
    client->len += read_some(client, client->requests_fd, client->response + client->len,
                             sizeof(client->response) - client->len, now_ms);
    if (client->len == 0 || client->response[client->len - 1] != '\n')
        return NULL;
    client->waiting = false;
    json_error_t error;
    json_t *response = glbp_json_load(client->response, client->len, 0, &error);
    if (response == NULL)
        disconnect(client, EBADMSG, now_ms);
    return response;
}

void glbp_agent_client_discard_response(struct glbp_agent_client *client)
{
    while (client->waiting) {
        struct pollfd fd = {.fd = client->requests_fd, .events = POLLIN};
        (void)poll(&fd, 1, TIMEOUT_MS);
        json_decref(glbp_agent_client_receive(client, glbp_clock_mono_ms()));
    }
}
