/* TCP and UDP server for DNS and HAProxy agent checks. Each listener has one thread, which reads
 * the current snapshot. */
#ifndef GLBP_RESPONDER_H
#define GLBP_RESPONDER_H

#include "agent/snapshot/snapshot.h"

#define GLBP_QUESTION_MAX 600
#define GLBP_ANSWER_MAX   (2 + 65535) /* the largest DNS message over TCP */

struct glbp_question {
    const uint8_t *bytes;
    size_t len;
    bool udp;
    bool hurried; /* UDP: many came from this network just now, perhaps in somebody's name */
    uint64_t mono_ms;
};

/* What differs between kinds of questions. */
struct glbp_responder_kind {
    const char *key; /* of the config, for messages */
    bool udp;
    bool persistent; /* a TCP connection stays open for further queries */
    /* The length of the question at the beginning of these bytes; 0: it is not whole yet. */
    size_t (*measure)(const uint8_t *bytes, size_t len);
    /* Returns the length of the answer, 0: none. */
    size_t (*answer)(const struct glbp_snapshot *snapshot, const struct glbp_question *question,
                     uint8_t ret[GLBP_ANSWER_MAX]);
};

extern const struct glbp_responder_kind glbp_haproxy, glbp_dns;

struct glbp_responder;

/* Listens and answers. cell: borrowed until glbp_responder_stop(). error: why it failed and what to
 * do. Returns 0 or -1. */
int glbp_responder_start(const struct glbp_responder_kind *kind, struct glbp_snapshot_cell *cell,
                         const struct glbp_addr *listen, char *error, size_t errcap,
                         struct glbp_responder **ret);

/* NULL is allowed. */
void glbp_responder_stop(struct glbp_responder *asks);

#endif
