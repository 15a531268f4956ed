/* The responder's thread: one poll() loop for its UDP socket and TCP connections. */
#include "agent/modes/responder/responder.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"
#include "agent/base/listen.h"
#include "proto/hash.h"

#define CLIENTS_MAX 64
#define CLIENT_MS   2000  /* timeout for the first query */
#define IDLE_MS     10000 /* between the queries of a persistent connection */
#define BURST       64    /* datagrams that are read before connections get their turn */

/* When accept() lacks descriptors or memory, the socket stays readable and the loop would spin. */
#define ACCEPT_PAUSE_MS 100

/* UDP queries per second from one /24 or /56. Further ones get a truncated response. */
#define QUERIES_PER_S_MAX 200
#define NETWORKS          1024

struct client {
    int fd;
    uint64_t active_ms; /* when it connected, or sent its last query */
    bool answered;
    uint8_t *unsent; /* the rest of a response; no query is read until it is sent */
    size_t unsent_len;
    size_t len;
    uint8_t bytes[GLBP_QUERY_MAX];
};

struct glbp_responder {
    const struct glbp_responder_kind *kind;
    struct glbp_snapshot_cell *cell;
    pthread_t thread;
    int end; /* an eventfd that stops the thread */
    int tcp, udp;
    size_t clients_n;
    struct client clients[CLIENTS_MAX]; /* the oldest first */
    uint64_t second;                    /* the second that the counts below belong to */
    uint16_t queries[NETWORKS];
};

static size_t answer(struct glbp_responder *responder, const struct glbp_query *question,
                     uint8_t *ret)
{
    struct glbp_snapshot *snapshot = glbp_snapshot_get(responder->cell);
    size_t len = responder->kind->answer(snapshot, question, ret);
    glbp_snapshot_unref(snapshot);
    return len;
}

/* ---- UDP ---- */

/*
 * Counts a query against its network's limit. Hash collisions are harmless, because a legitimate
 * client retries over TCP.
 */
static bool is_rate_limited(struct glbp_responder *responder, const struct glbp_addr *from)
{
    uint64_t second = glbp_clock_mono_ms() / 1000;
    size_t prefix = glbp_addr_is_v4(from) ? 15 : 7;
    if (second != responder->second)
        memset(responder->queries, 0, sizeof(responder->queries));
    responder->second = second;
    uint64_t hash = glbp_fnv1a(GLBP_FNV1A_INIT, from->ip, prefix);
    uint16_t *queries = &responder->queries[hash % NETWORKS];
    *queries = *queries < UINT16_MAX ? (uint16_t)(*queries + 1) : *queries;
    return *queries > QUERIES_PER_S_MAX;
}

/* True for 169.254.0.0/16, which may exist on several links. */
static bool is_link_local_v4(const void *address)
{
    return memcmp(address, (const uint8_t[]){169, 254}, 2) == 0;
}

/*
 * The route back may use another interface than the query did, so this removes the interface from
 * the packet info. A link-local address keeps it, because it is valid only there. An IPv6 socket
 * gets both kinds of packet info for an IPv4 datagram.
 */
static void release_interface(struct msghdr *message)
{
    for (struct cmsghdr *header = CMSG_FIRSTHDR(message); header != NULL;
         header = CMSG_NXTHDR(message, header)) {
        if (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_PKTINFO) {
            struct in_pktinfo info;
            memcpy(&info, CMSG_DATA(header), sizeof(info));
            if (!is_link_local_v4(&info.ipi_addr))
                info.ipi_ifindex = 0;
            memcpy(CMSG_DATA(header), &info, sizeof(info));
        } else if (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_PKTINFO) {
            struct in6_pktinfo info;
            memcpy(&info, CMSG_DATA(header), sizeof(info));
            if (!IN6_IS_ADDR_LINKLOCAL(&info.ipi6_addr))
                info.ipi6_ifindex = 0;
            memcpy(CMSG_DATA(header), &info, sizeof(info));
        }
    }
}

/* Each response must come from the address that was queried, so it reuses the query's packet info.
 */
static void answer_datagrams(struct glbp_responder *responder)
{
    for (int i = 0; i < BURST; i++) {
        uint8_t bytes[GLBP_QUERY_MAX];
        struct sockaddr_storage from;
        alignas(struct cmsghdr) char packet_info[CMSG_SPACE(sizeof(struct in6_pktinfo)) +
                                                 CMSG_SPACE(sizeof(struct in_pktinfo))];
        struct iovec part = {bytes, sizeof(bytes)};
        struct msghdr message = {.msg_name = &from,
                                 .msg_namelen = sizeof(from),
                                 .msg_iov = &part,
                                 .msg_iovlen = 1,
                                 .msg_control = packet_info,
                                 .msg_controllen = sizeof(packet_info)};

        ssize_t n = recvmsg(responder->udp, &message, 0);
        if (n < 0)
            return;
        struct glbp_addr addr;
        if (!glbp_addr_from_sockaddr((struct sockaddr *)&from, &addr))
            continue;

        struct glbp_query question = {bytes, (size_t)n, true, is_rate_limited(responder, &addr),
                                      glbp_clock_mono_ms()};
        uint8_t answered[GLBP_RESPONDER_RESPONSE_MAX];
        part = (struct iovec){answered, answer(responder, &question, answered)};
        release_interface(&message);
        if (part.iov_len > 0)
            (void)sendmsg(responder->udp, &message, 0);
    }
}

/* ---- TCP ---- */

static void drop(struct glbp_responder *responder, size_t index)
{
    (void)close(responder->clients[index].fd);
    free(responder->clients[index].unsent);
    responder->clients_n--;
    memmove(&responder->clients[index], &responder->clients[index + 1],
            (responder->clients_n - index) * sizeof(responder->clients[0]));
}

static size_t least_recently_active(const struct glbp_responder *responder)
{
    size_t least = 0;
    for (size_t i = 1; i < responder->clients_n; i++)
        if (responder->clients[i].active_ms < responder->clients[least].active_ms)
            least = i;
    return least;
}

/* Returns false if accepting should pause. */
static bool accept_client(struct glbp_responder *responder)
{
    const int on = 1;
    const unsigned unread_ms = IDLE_MS;
    int fd = accept4(responder->tcp, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0)
        return errno == EAGAIN || errno == ECONNABORTED;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    /* Otherwise, the kernel would keep unread responses for minutes after the close. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &unread_ms, sizeof(unread_ms));
    if (responder->clients_n == CLIENTS_MAX)
        drop(responder, least_recently_active(responder));
    responder->clients[responder->clients_n++] =
        (struct client){.fd = fd, .active_ms = glbp_clock_mono_ms()};
    return true;
}

static bool has_timed_out(const struct client *client, uint64_t now_ms)
{
    return now_ms >= client->active_ms + (client->answered ? IDLE_MS : CLIENT_MS);
}

/* Sends `bytes`, which may be client->unsent, and buffers the rest. Returns false on error. */
static bool transmit(struct client *client, const uint8_t *bytes, size_t len)
{
    GLBP_ASSERT(bytes != NULL);
    ssize_t n = send(client->fd, bytes, len, MSG_NOSIGNAL);
    if (n < 0 && errno != EAGAIN && errno != EINTR)
        return false;
    size_t sent = n > 0 ? (size_t)n : 0;
    client->unsent_len = len - sent;
    if (sent == len)
        return true;
    if (client->unsent == NULL)
        client->unsent = malloc(GLBP_RESPONDER_RESPONSE_MAX);
    if (client->unsent == NULL)
        return false;
    memmove(client->unsent, bytes + sent, len - sent);
    return true;
}

/* Returns false on EOF or error. */
static bool receive(struct client *client)
{
    ssize_t n =
        recv(client->fd, client->bytes + client->len, sizeof(client->bytes) - client->len, 0);
    if (n > 0)
        client->len += (size_t)n;
    return n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR));
}

/* Answers the complete queries in order. Returns whether the connection stays open. */
static bool serve(struct glbp_responder *responder, struct client *client, uint64_t now_ms)
{
    bool open = client->unsent_len > 0 ? transmit(client, client->unsent, client->unsent_len)
                                       : receive(client);
    while (open && client->unsent_len == 0) {
        const struct glbp_query question = {
            .bytes = client->bytes,
            .len = responder->kind->measure(client->bytes, client->len),
            .mono_ms = now_ms};
        if (question.len == 0)
            return client->len < sizeof(client->bytes);
        uint8_t response[GLBP_RESPONDER_RESPONSE_MAX];
        size_t len = answer(responder, &question, response);
        open = len > 0 && transmit(client, response, len) && responder->kind->persistent;
        client->len -= question.len;
        memmove(client->bytes, client->bytes + question.len, client->len);
        client->active_ms = now_ms;
        client->answered = true;
    }
    return open;
}

/* ---- the thread ---- */

static void *run(void *arg)
{
    struct glbp_responder *responder = arg;
    struct pollfd fds[3 + CLIENTS_MAX] = {{.fd = responder->end, .events = POLLIN},
                                          {.fd = responder->tcp, .events = POLLIN},
                                          /* poll() ignores -1. */
                                          {.fd = responder->udp, .events = POLLIN}};

    bool paused = false;
    for (;;) {
        size_t n = responder->clients_n;
        for (size_t i = 0; i < n; i++)
            fds[3 + i] =
                (struct pollfd){.fd = responder->clients[i].fd,
                                .events = responder->clients[i].unsent_len > 0 ? POLLOUT : POLLIN};
        int timeout_ms = n > 0 ? CLIENT_MS / 4 : -1;
        fds[1].fd = paused ? -1 : responder->tcp;
        (void)poll(fds, 3 + n, paused ? ACCEPT_PAUSE_MS : timeout_ms);
        if (fds[0].revents != 0)
            return NULL;

        uint64_t now_ms = glbp_clock_mono_ms();
        for (size_t i = n; i-- > 0;)
            if ((fds[3 + i].revents != 0 && !serve(responder, &responder->clients[i], now_ms)) ||
                has_timed_out(&responder->clients[i], now_ms))
                drop(responder, i);

        paused = fds[1].revents != 0 && !accept_client(responder);
        if (fds[2].revents != 0)
            answer_datagrams(responder);
    }
}

/* ---- start and stop ---- */

static void close_all(struct glbp_responder *responder)
{
    const int fds[] = {responder->end, responder->tcp, responder->udp};
    while (responder->clients_n > 0)
        drop(responder, responder->clients_n - 1);
    for (size_t i = 0; i < countof(fds); i++)
        if (fds[i] >= 0)
            (void)close(fds[i]);
    free(responder);
}

int glbp_responder_start(const struct glbp_responder_kind *kind, struct glbp_snapshot_cell *cell,
                         const struct glbp_addr *listen, char *error, size_t errcap,
                         struct glbp_responder **ret)
{
    const int on = 1;
    struct glbp_addr at = *listen;
    struct glbp_responder *responder = calloc(1, sizeof(*responder));
    (void)snprintf(error, errcap, "%s: out of memory", kind->key);
    if (responder == NULL)
        return -ENOMEM;

    responder->kind = kind;
    responder->cell = cell;
    responder->udp = -1;
    responder->end = eventfd(0, EFD_CLOEXEC);

    responder->tcp = glbp_listen(listen, SOCK_STREAM, kind->key, error, errcap, &at.port);
    if (responder->tcp >= 0 && kind->udp)
        responder->udp = glbp_listen(&at, SOCK_DGRAM, kind->key, error, errcap, &at.port);
    (void)setsockopt(responder->udp, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
    (void)setsockopt(responder->udp, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));

    int result = 0;
    if (responder->tcp < 0)
        result = responder->tcp;
    else if (kind->udp && responder->udp < 0)
        result = responder->udp;
    else if (responder->end < 0 || pthread_create(&responder->thread, NULL, run, responder) != 0)
        result = -ENOMEM;
    if (result != 0) {
        close_all(responder);
        return result;
    }

    *ret = responder;
    return 0;
}

void glbp_responder_stop(struct glbp_responder *responder)
{
    if (responder == NULL)
        return;
    (void)eventfd_write(responder->end, 1);
    (void)pthread_join(responder->thread, NULL);
    close_all(responder);
}
