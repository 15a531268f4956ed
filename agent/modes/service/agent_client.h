/* The client of the control socket for the services of glbpctl. It never blocks, so a stalled
 * agent cannot delay ARP. One connection follows the events; the other carries one request at a
 * time. */
#ifndef GLBP_SERVICE_AGENT_CLIENT_H
#define GLBP_SERVICE_AGENT_CLIENT_H

#include <jansson.h>
#include <stdint.h>
#include <sys/un.h>

struct glbp_agent_client {
    struct sockaddr_un address;
    int events_fd, requests_fd; /* -1 while disconnected */
    int error;                  /* errno of the last disconnection */
    bool waiting;               /* for a response */
    uint64_t deadline_ms;       /* of that response, or of the next attempt to connect */
    size_t len;
    char response[73728]; /* fits the values of a full pool, for glbpctl apply */
};

void glbp_agent_client_init(struct glbp_agent_client *client, const char *path);
void glbp_agent_client_fini(struct glbp_agent_client *client);

bool glbp_agent_client_is_connected(const struct glbp_agent_client *client);

/* Reconnects if that is due, and consumes events. Returns true if a table may have changed. */
bool glbp_agent_client_poll(struct glbp_agent_client *client, uint64_t now_ms);

/* Only while connected and not waiting. Takes over the reference. */
void glbp_agent_client_send(struct glbp_agent_client *client, json_t *request, uint64_t now_ms);

/* The response as a new reference, or NULL if there is none yet. Disconnects if it is late. */
json_t *glbp_agent_client_receive(struct glbp_agent_client *client, uint64_t now_ms);

/* For a service that exits: blocks until any response has come or is late, and drops it. */
void glbp_agent_client_discard_response(struct glbp_agent_client *client);

#endif
