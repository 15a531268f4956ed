/* The forwarder's client for the agent's control socket. It never blocks, so a stalled agent cannot
 * delay ARP. One connection follows the events; the other carries one request at a time. */
#ifndef GLBP_FORWARD_FOLLOWER_H
#define GLBP_FORWARD_FOLLOWER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/un.h>

struct glbp_follower {
    struct sockaddr_un address;
    int events_fd, requests_fd; /* -1 while disconnected */
    int error;                  /* errno of the last disconnection */
    bool waiting;               /* for a response */
    uint64_t deadline_ms;       /* of that response, or of the next attempt to connect */
    size_t len;
    char response[32768]; /* a full roster takes half of it */
};

void glbp_follower_init(struct glbp_follower *follower, const char *path);
void glbp_follower_fini(struct glbp_follower *follower);

bool glbp_follower_is_connected(const struct glbp_follower *follower);

/* Reconnects if that is due, and consumes events. Returns true if a table may have changed. */
bool glbp_follower_poll(struct glbp_follower *follower, uint64_t now_ms);

/* Only while connected and not waiting. Takes over the reference. */
void glbp_follower_send(struct glbp_follower *follower, json_t *request, uint64_t now_ms);

/* The response as a new reference, or NULL if there is none yet. Disconnects if it is late. */
json_t *glbp_follower_receive(struct glbp_follower *follower, uint64_t now_ms);

#endif
