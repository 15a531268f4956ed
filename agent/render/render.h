/* What the agent shows, and its words in JSON and Prometheus text (docs/http.md).
 *
 * Pure functions of what they are given: no clock, no socket. `glbpctl status --json` and
 * `GET /status` share them. Integers only, so that no locale matters. */
#ifndef GLBP_RENDER_H
#define GLBP_RENDER_H

#include <jansson.h>

#include "agent/base/holders.h"
#include "agent/config/config.h"
#include "agent/render/http_counters.h"

/* One check of the local BFF as it stands. Strings are borrowed. */
struct glbp_check_view {
    const char *name;
    bool known; /* it gave a verdict: `rise` or `fall` results in a row */
    bool up;
    const char *last; /* the last result: "200 in 1.8 ms", "connection refused"; "" none yet */
    uint64_t last_ms; /* monotonic, of the last result; 0 none yet */
    uint64_t changes; /* of the verdict */
    uint32_t recent_outages;  /* changes from passing to failing, each within 5 min of the next */
    const char *last_failure; /* the result that began the last one; NULL none */
    bool has_load;            /* the gateway reports its load: … */
    uint32_t load;            /* … in percent */
};

/* How often a gateway went down without a drain, as this agent saw it. */
struct glbp_outages {
    uint64_t total;
    uint32_t recent;  /* in the last series of outages */
    uint64_t last_ms; /* monotonic */
    bool flapping;
};

/* An address of transport.peers that is silent and belongs to no listed member. */
struct glbp_missing_peer {
    char node[GLBP_NODE_SIZE]; /* "" if unknown */
    struct glbp_addr addr;
    uint64_t heard_ms; /* monotonic; 0 never */
};

struct glbp_group_view {
    const struct glbp_group *group;
    const struct glbp_group_section *section;
    size_t checks_n;
    const struct glbp_check_view *checks;
    uint64_t url_mismatches;            /* deprecated */
    const struct glbp_holders *holders; /* NULL: no forwarder is running */
    struct glbp_outages (*outages_of)(const void *history, const char *node); /* may be NULL */
    const void *history;
};

/* What is counted before a datagram reaches a group, and by the loop; since start. */
struct glbp_agent_counters {
    uint64_t sent;     /* datagrams, all groups */
    uint64_t received; /* datagrams, refused ones included */
    uint64_t send_errors;
    uint64_t rejected[GLBP_REJECT_COUNT_]; /* by the agent: length … bad_mac, group, source */
    uint64_t reloads, reload_errors;       /* applied; refused */
    uint64_t log_dropped;                  /* lines */
    uint64_t state_writes, state_failures; /* of the state file */
    uint64_t loop_late_ms_max;             /* longest delay of a timer */
    uint64_t callback_us_max;              /* deprecated: longest tick or publish */
};

/* The process, as the kernel sees it. */
struct glbp_process_view {
    uint64_t cpu_ms;
    uint64_t resident_bytes;
    uint64_t started_ms; /* wall clock */
};

/* Everything that `show glbp` shows. All pointers are borrowed for the call. */
struct glbp_view {
    struct glbp_now now;
    const char *node;
    const char *version;
    uint64_t incarnation;
    uint64_t started_ms; /* monotonic */
    const char *cluster;
    const char *auth; /* "enforce", "permissive", "off" */
    size_t warnings_n;
    const char *const *warnings;   /* what is wrong for longer than a moment: "no keys: …" */
    bool reload_refused;           /* the last one was */
    uint32_t key_id;               /* it signs what this node sends; 0: none does */
    uint64_t key_until_ms;         /* wall clock; then it signs no more */
    uint64_t certificate_until_ms; /* of http.listen, wall clock; 0: it has none */
    struct glbp_addr listen, admin_listen; /* as bound; port 0: not listening */
    const char *host;                      /* the first of http.hosts; NULL: any is accepted */
    struct glbp_process_view process;
    size_t missing_n;
    const struct glbp_missing_peer *missing;
    size_t groups_n;
    const struct glbp_group_view *groups;
    struct glbp_agent_counters counters;
    struct glbp_http_counters http;
};

/* "TERM.AVG.VERSION" with its NUL: two numbers below 2^64 and a node name. */
#define GLBP_STAMP_TEXT_SIZE (20 + 1 + GLBP_NODE_MAX + 1 + 20 + 1)

/* Writes "TERM.AVG.VERSION". ret: GLBP_STAMP_TEXT_SIZE bytes. */
void glbp_stamp_text(const struct glbp_stamp *stamp, char *ret);

/* The pool of a table (`GET /pool`); stamp.term is above 0. A new reference, or NULL (no
 * memory). Equal tables give equal objects on every node. */
json_t *glbp_render_pool(const struct glbp_table *table, uint32_t group_id);

/* Entry `index` of its `gateways`, as /next serves it. */
json_t *glbp_render_pool_entry(const struct glbp_table *table, size_t index);

/* `/status`. A new reference, or NULL (out of memory). */
json_t *glbp_render_status(const struct glbp_view *view);

/* What `/ready` says on the admin address while all groups are. Likewise. */
json_t *glbp_render_ready(const struct glbp_view *view);

/* The member at *index, or the first behind it that is alive or has a gateway in the pool. The
 * others are gone for good: a group still greets them, but nobody misses them. */
bool glbp_render_next_member(const struct glbp_group *group, struct glbp_now now, size_t *index,
                             struct glbp_member_view *ret);

/* Why the group is Disabled or Initial, "" in every other state. ret: GLBP_EVENT_TEXT_SIZE bytes.
 */
void glbp_view_reason(const struct glbp_group_status *status, char *ret);

/* Datagrams refused for that reason, by the agent and by all of its groups. */
uint64_t glbp_view_rejected(const struct glbp_view *view, enum glbp_reject reason);

struct glbp_outages glbp_view_outages(const struct glbp_group_view *view, const char *node);

/* `/metrics`: NUL-terminated heap text, or NULL (out of memory). ret_len: its length. */
char *glbp_render_metrics(const struct glbp_view *view, size_t *ret_len);

/* A JSON text as HTTP serves it: compact, keys in the order made, a newline at its end. Heap, or
 * NULL (out of memory). */
char *glbp_render_dump(const json_t *json, size_t *ret_len);

#endif
