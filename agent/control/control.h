/*
 * The control socket (docs/http.md#control-socket): JSON lines over a Unix stream socket.
 *
 *   -> {"cmd": "weight", "group": "web", "weight": 50}
 *   <- {"ok": true, "result": {…}}      or      {"ok": false, "error": "why"}
 *
 * File permissions control access: the socket is created with mode 0660, and a missing directory
 * with 0750. This module handles framing, limits and the event history; the caller's callback
 * executes the commands. Everything runs on the protocol thread without blocking it. The process
 * must ignore SIGPIPE.
 */
#ifndef GLBP_CONTROL_H
#define GLBP_CONTROL_H

#include <jansson.h>
#include <sys/types.h>
#include <uv.h>

#include "agent/modes/entry/report.h"
#include "agent/modes/forward/holders.h"
#include "agent/modes/handover/messages.h"
#include "proto/event.h"

#define GLBP_CONTROL_CONNECTIONS 32        /* further connections get an error */
#define GLBP_CONTROL_SUBSCRIBERS 24        /* event subscribers; leaves room for commands */
#define GLBP_CONTROL_LINE_MAX    65536     /* bytes per request */
#define GLBP_CONTROL_QUEUE_MAX   (1 << 21) /* unsent bytes before a subscriber is dropped */
#define GLBP_CONTROL_EVENTS      1000      /* length of the event history */
#define GLBP_CONTROL_INCIDENTS   500       /* older incidents that are kept beyond it */
#define GLBP_CONTROL_IDLE_MS     30000     /* timeout for each request and response */
#define GLBP_CONTROL_ERROR_SIZE  512       /* bytes of an error message, with its NUL */

/*
 * Columns: the constant; the value of "cmd"; whether the command changes state, and is therefore
 * logged with the peer's uid and pid; and "group": 0 not allowed, 1 optional, 2 required.
 */
#define GLBP_CONTROL_COMMANDS(X)                                                                   \
    X(GLBP_CONTROL_STATUS, "status", false, 0)                                                     \
    X(GLBP_CONTROL_POOL, "pool", false, 1)                                                         \
    X(GLBP_CONTROL_MEMBERS, "members", false, 0)                                                   \
    X(GLBP_CONTROL_FOLLOW, "events", false, 0) /* handled here, not by the callback */             \
    X(GLBP_CONTROL_DRAIN, "drain", true, 2)                                                        \
    X(GLBP_CONTROL_UNDRAIN, "undrain", true, 2)                                                    \
    X(GLBP_CONTROL_WEIGHT, "weight", true, 2)                                                      \
    X(GLBP_CONTROL_RESIGN, "resign", true, 2)                                                      \
    X(GLBP_CONTROL_FORGET, "forget", true, 0)                                                      \
    X(GLBP_CONTROL_FORWARD, "forward", false, 2)                                                   \
    X(GLBP_CONTROL_APPLY, "apply", false, 2)                                                       \
    X(GLBP_CONTROL_HANDOVER, "handover", false, 0)                                                 \
    X(GLBP_CONTROL_EVICT, "evict", true, 0)                                                        \
    X(GLBP_CONTROL_PROBE, "probe", false, 0)                                                       \
    X(GLBP_CONTROL_RELOAD, "reload", true, 0)                                                      \
    X(GLBP_CONTROL_VERSION, "version", false, 0)

#define GLBP_CONTROL_ENUM(name, word, changes, group) name,
enum glbp_control_command { GLBP_CONTROL_COMMANDS(GLBP_CONTROL_ENUM) };
#undef GLBP_CONTROL_ENUM

/* A well-formed request. The callback must still check that the group exists. */
struct glbp_control_request {
    enum glbp_control_command command;
    char group[GLBP_GROUP_NAME_SIZE];     /* name, ID or ""; drain and undrain also take "all" */
    char node[GLBP_NODE_SIZE];            /* for forget and evict */
    bool weight_auto;                     /* for weight: the value was "auto" */
    uint32_t weight;                      /* for weight: 0..GLBP_WEIGHT_MAX */
    struct glbp_holders report;           /* for forward */
    struct glbp_entry_report entry;       /* for apply */
    struct glbp_handover_report handover; /* for handover */
    uint64_t token;                       /* identifies the request to glbp_control_respond() */
    uid_t uid;                            /* uid, gid and pid are the peer's (SO_PEERCRED) */
    gid_t gid;
    pid_t pid;
};

#define GLBP_CONTROL_LATER 1 /* the callback will respond with glbp_control_respond() */

/*
 * Executes a command. `req` is borrowed for the call. Returns 0, GLBP_CONTROL_LATER, or a negative
 * error with the reason in `err`: one line of UTF-8 without a full stop.
 *
 * On success the callback may store a new reference in *ret_result, which this module then owns.
 * Leaving it NULL means {}. The results are:
 *   status, members  the object of `/status`
 *   pool             the object of `/pool`
 *   version          an object with "version" and "node"
 *   drain, undrain   like the others, with "unchanged" if every group already had that state
 *   others           an optional object, whose "text" glbpctl prints
 */
typedef int glbp_control_fn(void *ctx, const struct glbp_control_request *req, json_t **ret_result,
                            char *err, size_t errcap);

struct glbp_control_options {
    const char *path;         /* socket path; copied */
    glbp_control_fn *command; /* not NULL */
    void *ctx;
    uint64_t idle_ms; /* 0: GLBP_CONTROL_IDLE_MS */
    /* Optional. Receives the log text of each command that changes state. */
    void (*on_logged)(void *ctx, const struct glbp_control_request *req, const char *text);
};

struct glbp_control;

/*
 * Opens the socket and serves it on `loop`. A stale socket file (one with no listener) is replaced.
 *
 * Returns 0, or a negative UV_E* with a message for the operator in `err`. It fails if a running
 * agent, a symbolic link or another file is at the path, if the path exceeds 107 bytes, or if the
 * parent of its directory is missing.
 */
int glbp_control_new(uv_loop_t *loop, const struct glbp_control_options *options, char *err,
                     size_t errcap, struct glbp_control **ret);

/*
 * Completes a request for which the callback returned GLBP_CONTROL_LATER. If `error` is NULL the
 * request succeeds with `result` (NULL means {}); otherwise it fails with that message, which may
 * have several lines. Takes the reference to `result`. Ignores the token of a closed connection or
 * a completed request. Must not be called from the callback.
 */
void glbp_control_respond(struct glbp_control *control, uint64_t token, json_t *result,
                          const char *error);

/* Whether the connection of that request is still open, and has sent no other since. */
bool glbp_control_is_open(const struct glbp_control *control, uint64_t token);

/*
 * Adds an event to the history for `glbpctl events` and sends it to subscribers. `line` is a JSON
 * log line (agent/base/log_line.h), and is copied.
 */
void glbp_control_event(struct glbp_control *control, const char *line);

/* Keeps the newest event as an incident, so that routine events cannot displace it. */
void glbp_control_keep(struct glbp_control *control);

/*
 * Closes all connections, dropping pending responses, and removes the socket file unless it has
 * been replaced. The loop calls `closed` (may be NULL) once `control` is freed. The caller must not
 * use `control` again.
 */
void glbp_control_close(struct glbp_control *control, void (*closed)(void *ctx), void *ctx);

#endif
