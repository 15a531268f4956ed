/* Exchanges JSON lines with the agent, and sanitizes every string that it receives. */
#include "agent/cli/client.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/base/paths.h"
#include "agent/base/utf8.h"

#define TIMEOUT_S        5
#define RELOAD_TIMEOUT_S 35         /* longer than the agent's own 30 s timeout */
#define LINE_MAX_        (64 << 20) /* a status of 64 groups of 1024 members fits */
#define CHUNK            65536
#define NO_RESPONSE      "the agent has exited or does not respond"

static enum glbp_ctl_exit cannot_connect(const char *path, int error)
{
    if (error == EACCES || error == EPERM) {
        fprintf(stderr, "glbpctl: %s: %s; run glbpctl as root, or as a member of the group glbpd\n",
                path, strerror(error));
        return GLBP_CTL_REFUSED;
    }
    fprintf(stderr,
            "glbpctl: no agent at %s (%s)\n"
            "  start one:          %s\n"
            "  or name its socket: glbpctl -s PATH, or GLBPD_CONTROL=PATH\n",
            path, strerror(error),
            glbp_paths_default()->are_users
                ? "glbpd -c FILE"
                : "systemctl start glbpd, or glbpd -c " GLBP_CONFIG_PATH);
    return GLBP_CTL_NO_AGENT;
}

static enum glbp_ctl_exit report_no_agent(const struct glbp_ctl_client *client, const char *why)
{
    fprintf(stderr, "glbpctl: %s: %s\n", client->path, why);
    return GLBP_CTL_NO_AGENT;
}

static void set_timeout(struct glbp_ctl_client *client, int seconds)
{
    struct timeval limit = {.tv_sec = seconds};
    client->timeout_s = seconds;
    setsockopt(client->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
}

enum glbp_ctl_exit glbp_ctl_client_open(struct glbp_ctl_client *client, const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = strlen(path);
    *client = (struct glbp_ctl_client){.path = path, .fd = -1};
    if (len == 0 || len >= sizeof(address.sun_path)) {
        fprintf(stderr, "glbpctl: the path of a socket has 1 to %zu bytes, not %zu\n",
                sizeof(address.sun_path) - 1, len);
        return GLBP_CTL_USAGE;
    }
    memcpy(address.sun_path, path, len);
    client->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (client->fd >= 0)
        set_timeout(client, TIMEOUT_S);
    if (client->fd < 0 ||
        connect(client->fd, (const struct sockaddr *)&address, sizeof(address)) != 0) {
        enum glbp_ctl_exit result =
            errno == EAGAIN ? report_no_agent(client, NO_RESPONSE) : cannot_connect(path, errno);
        glbp_ctl_client_close(client);
        return result;
    }
    return GLBP_CTL_DONE;
}

void glbp_ctl_client_close(struct glbp_ctl_client *client)
{
    if (client->fd >= 0)
        close(client->fd);
    free(client->buf);
    client->fd = -1;
    client->buf = NULL;
}

static bool send_line(struct glbp_ctl_client *client, const char *text)
{
    size_t len = strlen(text);
    while (len > 0) {
        ssize_t n = send(client->fd, text, len, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return false;
        text += n;
        len -= (size_t)n;
    }
    return true;
}

static bool receive(struct glbp_ctl_client *client)
{
    if (client->cap - client->len < CHUNK) {
        char *buf = client->len > LINE_MAX_ ? NULL : realloc(client->buf, client->cap + CHUNK);
        if (buf == NULL)
            return false;
        client->buf = buf;
        client->cap += CHUNK;
    }
    /* A socket's own timeout would start again each time that a stopped process continues. */
    struct pollfd input = {.fd = client->fd, .events = POLLIN};
    int timeout_ms = client->timeout_s > 0 ? client->timeout_s * 1000 : -1;
    if (TEMP_FAILURE_RETRY(poll(&input, 1, timeout_ms)) <= 0)
        return false;
    ssize_t n = recv(client->fd, client->buf + client->len, CHUNK, 0);
    if (n <= 0)
        return false;
    client->len += (size_t)n;
    return true;
}

void glbp_ctl_make_printable(char *text)
{
    while (*text != '\0') {
        size_t len = *text == '\n' ? 1 : glbp_utf8_printable_length(text);
        if (len == 0)
            *text++ = '?';
        text += len;
    }
}

static void make_printable(json_t *value)
{
    const char *key, *text = json_string_value(value);
    if (text != NULL) {
        char *clean = strdup(text);
        if (clean != NULL) {
            glbp_ctl_make_printable(clean);
            json_string_set(value, clean);
        }
        free(clean);
    }
    json_t *child;
    json_object_foreach(value, key, child)
    {
        make_printable(child);
    }
    size_t i;
    json_array_foreach(value, i, child)
    {
        make_printable(child);
    }
}

enum glbp_ctl_exit glbp_ctl_client_next(struct glbp_ctl_client *client, json_t **ret)
{
    size_t scanned = 0;
    char *end;
    for (;;) {
        end = client->len > scanned ? memchr(client->buf + scanned, '\n', client->len - scanned)
                                    : NULL;
        if (end != NULL)
            break;
        scanned = client->len;
        if (!receive(client))
            return report_no_agent(client, NO_RESPONSE);
    }
    json_t *line = json_loadb(client->buf, (size_t)(end - client->buf), 0, NULL);
    client->len -= (size_t)(end + 1 - client->buf);
    memmove(client->buf, end + 1, client->len);
    if (line == NULL)
        return report_no_agent(client, "invalid response: is this an agent of the same version?");
    make_printable(line);
    *ret = line;
    return GLBP_CTL_DONE;
}

enum glbp_ctl_exit glbp_ctl_client_request(struct glbp_ctl_client *client, json_t *request,
                                           json_t **ret_result)
{
    char *text = request == NULL ? NULL : json_dumps(request, JSON_COMPACT);
    const char *command = json_string_value(json_object_get(request, "cmd"));
    bool reloads = command != NULL && strcmp(command, "reload") == 0;
    json_t *response = NULL;
    enum glbp_ctl_exit result = GLBP_CTL_REFUSED;

    json_decref(request);
    if (text == NULL) {
        fprintf(stderr, "glbpctl: an argument is not UTF-8\n");
        return GLBP_CTL_USAGE;
    }

    set_timeout(client, reloads ? RELOAD_TIMEOUT_S : TIMEOUT_S);
    /*
     * Ignore send errors: at its connection limit, the agent sends an error and closes without
     * reading the request.
     */
    send_line(client, text);
    send_line(client, "\n");
    free(text);

    result = glbp_ctl_client_next(client, &response);
    if (result != GLBP_CTL_DONE)
        return result;
    set_timeout(client, 0);

    if (json_is_true(json_object_get(response, "ok"))) {
        *ret_result = json_incref(json_object_get(response, "result"));
    } else {
        const char *why = json_string_value(json_object_get(response, "error"));
        why = why == NULL ? "(no reason given)" : why;
        size_t len = strlen(why);
        fprintf(stderr, "glbpctl: refused: %s%s", why, len > 0 && why[len - 1] == '\n' ? "" : "\n");
        result = GLBP_CTL_REFUSED;
    }

    json_decref(response);
    return result;
}

enum glbp_ctl_exit glbp_ctl_request(const char *path, json_t *request, json_t **ret_result)
{
    struct glbp_ctl_client client;
    enum glbp_ctl_exit result = glbp_ctl_client_open(&client, path);
    if (result != GLBP_CTL_DONE) {
        json_decref(request);
        return result;
    }
    result = glbp_ctl_client_request(&client, request, ret_result);
    glbp_ctl_client_close(&client);
    return result;
}
