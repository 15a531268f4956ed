/* TCP and UDP server for DNS and HAProxy agent checks. Each listener has one thread, which reads
 * the current snapshot. */
#ifndef GLBP_RESPONDER_H
#define GLBP_RESPONDER_H

#include "agent/snapshot/snapshot.h"

#define GLBP_QUERY_MAX              600
#define GLBP_RESPONDER_RESPONSE_MAX (2 + 65535) /* the largest DNS message over TCP */

struct glbp_query {
    const uint8_t *bytes;
    size_t len;
    bool udp;
    bool rate_limited; /* UDP only: the source network, which may be spoofed, exceeds its rate */
    uint64_t mono_ms;
};

/* A protocol that a responder can serve. */
struct glbp_responder_kind {
    const char *key; /* the setting's name, for messages */
    bool udp;
    bool persistent; /* a TCP connection stays open for further queries */
    /* Returns the length of the first query in `bytes`, or 0 if it is incomplete. */
    size_t (*measure)(const uint8_t *bytes, size_t len);
    /* Writes the response and returns its length, or 0 to send nothing. */
    size_t (*answer)(const struct glbp_snapshot *snapshot, const struct glbp_query *question,
                     uint8_t ret[GLBP_RESPONDER_RESPONSE_MAX]);
};

extern const struct glbp_responder_kind glbp_haproxy, glbp_dns;

struct glbp_responder;

/*
 * Binds `listen` and starts the thread. `cell` is borrowed until glbp_responder_stop(). Returns 0,
 * or a negative errno with the cause and remedy in `error`.
 */
int glbp_responder_start(const struct glbp_responder_kind *kind, struct glbp_snapshot_cell *cell,
                         const struct glbp_addr *listen, char *error, size_t errcap,
                         struct glbp_responder **ret);

/* NULL is allowed. */
void glbp_responder_stop(struct glbp_responder *responder);

#endif
