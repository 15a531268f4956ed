/* What the agent remembers about each node of a group in order to explain it: outages, weights and
 * probe errors. No protocol decision depends on it. */
#ifndef GLBP_HISTORY_H
#define GLBP_HISTORY_H

#include "agent/check/probe.h"
#include "agent/render/render.h"

struct glbp_agent;
struct glbp_agent_group;

struct glbp_node_history {
    char node[GLBP_NODE_SIZE];
    struct glbp_addr addr; /* of its agent, as last listed */
    uint64_t listed_ms;    /* when a new table last listed it */
    uint64_t gone_wall_ms; /* when its agent was last heard, if lost or shut down; else 0 */
    struct glbp_outages outages;
    bool in_outage;  /* counted, and not in rotation as a healthy gateway since */
    uint32_t weight; /* as last reported; 0: not known yet */
    struct {
        char text[GLBP_PROBE_TEXT_SIZE]; /* the last result */
        bool failed;                     /* without a response, or with a server error */
        bool awaited;                    /* an outage was reported without its cause */
        uint64_t at_ms;
    } probe;
    uint64_t indirect_ms; /* since when it is heard only through peers; 0: it is not */
    uint64_t rival_ms;    /* since when it leads although this node has another leader */
};

/* Zero it before use. Holds twice max_members nodes; the one unlisted for longest makes room. */
struct glbp_history {
    size_t n;
    struct glbp_node_history *nodes; /* sorted by name */
};

void glbp_history_fini(struct glbp_history *history);

/* NULL if the node is unknown. Valid until the group's next step. */
struct glbp_node_history *glbp_history_find(const struct glbp_history *history, const char *node);

/* For struct glbp_group_view. history: a struct glbp_history. */
struct glbp_outages glbp_history_outages(const void *history, const char *node);

/* Records the events of the group's last step, with the details that only the agent knows. */
void glbp_history_step(struct glbp_agent *agent, struct glbp_agent_group *group);

/* Call it before the group gets the result. status: of HTTP, or 0. */
void glbp_history_probe(struct glbp_agent *agent, const struct glbp_agent_group *group,
                        const char *node, uint32_t status, const char *text);

/* Reports gateways that have stopped flapping. Call it periodically. */
void glbp_history_expire(struct glbp_agent *agent);

#endif
