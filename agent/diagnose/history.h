/* What the agent remembers about a group in order to explain it: each node's outages, weights and
 * probe errors, and the group's open problems. No protocol decision depends on it. */
#ifndef GLBP_DIAGNOSE_HISTORY_H
#define GLBP_DIAGNOSE_HISTORY_H

#include "agent/base/log_line.h"
#include "agent/diagnose/problems.h"

/* Something flaps after this many outages in a series. A quiet period ends the series. */
#define GLBP_FLAPPING_OUTAGES 3
#define GLBP_STABLE_MINUTES   15
#define GLBP_STABLE_MS        (GLBP_STABLE_MINUTES * UINT64_C(60000))

#define GLBP_PROBE_RESULT_SIZE 160

/* How often a gateway went down without a drain, as this agent saw it. */
struct glbp_outages {
    uint64_t total;
    uint32_t recent;  /* in the last series of outages */
    uint64_t last_ms; /* monotonic */
    bool flapping;
};

/* Two hosts that send hellos under one node name. */
struct glbp_name_conflict {
    struct glbp_addr addrs[2];
    uint64_t first_ms, last_ms; /* when a hello of one of them was rejected */
    bool confirmed;             /* both kept running, so the name is not just moving */
};

struct glbp_node_history {
    char node[GLBP_NODE_SIZE];
    struct glbp_addr addr; /* of its agent, as last listed */
    uint64_t listed_ms;    /* when a new table last listed it */
    uint64_t gone_wall_ms; /* when its agent was last heard, if lost or shut down; else 0 */
    struct glbp_outages outages;
    bool in_outage;         /* not in rotation as a healthy gateway since it last went down */
    uint32_t weight;        /* as last reported; 0: not known yet */
    uint64_t idle_since_ms; /* since when the pool gives its gateway no weight; 0: it has weight */
    struct {
        char text[GLBP_PROBE_RESULT_SIZE]; /* the last result */
        bool responded;                    /* with any HTTP status */
        bool failed;                       /* without a response, or with a server error */
        bool awaited;                      /* an outage was reported without its cause */
        enum glbp_check_fault fault;
        uint64_t at_ms;
    } probe;
    struct {
        bool blames_link; /* this host's link is the suspected cause */
        bool probed;      /* a probe of its gateway has finished during the silence */
        bool uncounted;   /* its gateway went down, and that was put down to this host's link */
    } silence;            /* of its agent, since it was lost */
    uint64_t indirect_ms; /* since when it is heard only through peers; 0: it is not */
    uint64_t rival_ms;    /* since when it leads although this node has another leader */
    struct glbp_name_conflict conflict;
    struct {
        uint32_t lowest_us;      /* the lowest latency that it has reported; 0: none yet */
        uint64_t classified;     /* outages.total as of the last diagnosis */
        bool in_slow_outage;     /* its latency had risen before its current outage */
        uint64_t slow_outage_ms; /* when it was last in such an outage */
    } queue;
};

/* Holds twice max_members nodes; the one unlisted for longest makes room. */
struct glbp_history {
    size_t n, capacity;
    struct glbp_node_history *nodes; /* sorted by name */
    struct {
        struct glbp_outages outages; /* in which this host, not its peers, lost contact */
        bool up;                     /* it has had contact since the last one */
        bool suspected; /* it lost most agents, and their return will show whose fault that was */
    } link;
    struct {
        uint64_t timeout_ms; /* when a check of this host was last seen to time out */
        uint64_t seen_ms;    /* when all signs of an overload were last present */
    } overload;
    struct glbp_problems problems;
};

/* Receives what is to be logged and published. A note replaces earlier ones of the same aspect and
 * node. */
struct glbp_history_sink {
    void *ctx;
    void (*event)(void *ctx, const struct glbp_event *event);
    void (*note)(void *ctx, const char *aspect, const struct glbp_note *note);
};

/* Returns false if out of memory. The cleanup is needed in either case. */
bool glbp_history_init(struct glbp_history *history, uint32_t max_members);
void glbp_history_fini(struct glbp_history *history);

/* NULL if the node is unknown. Valid until the group's next step. */
struct glbp_node_history *glbp_history_find(const struct glbp_history *history, const char *node);

/* All zero for an unknown node, or if `history` is NULL. */
struct glbp_outages glbp_history_outages(const struct glbp_history *history, const char *node);

/* For how long the pool has given the node's gateway no weight. 0 if it has weight, for an unknown
 * node, or if `history` is NULL. */
uint64_t glbp_history_idle_ms(const struct glbp_history *history, const char *node,
                              uint64_t now_ms);

/* Takes the output of a step, and passes its events on with the details that only the agent knows.
 * group: the facts after the step. */
void glbp_history_step(const struct glbp_group_facts *group, const struct glbp_output *out,
                       uint64_t now_ms, const struct glbp_history_sink *sink);

/* Stores the result of a probe of the node's gateway. Call it before the group gets the result, so
 * that the resulting events can quote it. `status` is the HTTP status, or 0. */
void glbp_history_probe(struct glbp_history *history, const char *node, uint32_t status,
                        enum glbp_check_fault fault, const char *text, uint64_t now_ms,
                        const struct glbp_history_sink *sink);

/* Reports gateways that have stopped flapping. Call it periodically. */
void glbp_history_expire(struct glbp_history *history, uint64_t now_ms,
                         const struct glbp_history_sink *sink);

#endif
