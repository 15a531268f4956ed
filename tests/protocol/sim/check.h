/* The simulator's invariants. A violation ends the run through sim_fail(). Safety is checked after
 * every step, and convergence at fixed points of each recovery phase. */
#ifndef GLBP_SIM_CHECK_H
#define GLBP_SIM_CHECK_H

#include "tests/protocol/sim/world.h"

/* What one host could know about another's gateway, from its own probes and its tables. */
struct sim_evidence {
    uint32_t unconnected; /* consecutive probes that found no host */
    bool host_gone;       /* two of them did at some time */
    uint32_t failures;
    bool refused;
    bool answered;           /* some probe got a response */
    uint64_t listed_down_ms; /* until when its table listed the gateway as down */
    bool failed;             /* probes have failed since another leader last listed it as up */
    uint64_t at_ms;          /* time of the last probe; 0 none */
    /* The member whose probe failed last, and its consecutive failures. A renamed agent is two
     * members for a while, and a probe of one does not count for the other. */
    char failing_node[GLBP_NODE_SIZE];
    uint32_t node_failures;
    /* Since when its own table has had a latency far from the reported one; 0 if it has not. */
    uint64_t latency_wrong_ms;
};

/* The last announcement of one leader that a host repeated in its hellos. */
struct sim_repeated {
    uint64_t incarnation, seq;
    uint64_t announced_ms; /* by the host's monotonic clock */
    bool expired;          /* the host has been without a leader since, or has led */
};

/* A group's visible state is compared as one hash for each of these parts. */
enum { SIM_SHOWN_TABLE, SIM_SHOWN_STATUS, SIM_SHOWN_MEMBERS, SIM_SHOWN_DUPLICATE, SIM_SHOWN };

struct sim_watched {
    enum glbp_state state;
    uint64_t active_since_ms; /* while Active */
    struct glbp_stamp stamp;
    bool had_pool;
    uint64_t *resigned;            /* per host: the incarnation whose goodbye this host received */
    uint32_t *slots;               /* per host: its slot in this host's previous table; 0 none */
    struct sim_evidence *evidence; /* per host */
    struct sim_repeated *repeated; /* per host */
    bool up;
    uint64_t ended_ms;      /* when its last process exited, if that ran for 2 hellos */
    bool served;            /* it was in rotation at the last poll */
    int was;                /* at the last poll: 1 should get traffic, -1 should not, 0 unknown */
    uint64_t wrong_ms;      /* since when the pool contradicts that; 0 if it does not */
    uint64_t state_changes; /* across restarts */
    uint64_t tables;        /* published by this host, across restarts */
    uint64_t published_ms;  /* when it last published one */
    uint64_t content;       /* the hash of that table without its latencies */
    uint64_t changed_ms;    /* when it last published within a term, by its monotonic clock */
    uint64_t drained_ms;    /* when its current drain was commanded; 0 none */
    bool drain_unheard;     /* another agent was not running then */
    bool drain_unlisted;    /* it had no leader then, or a table has lacked it since */
    bool sampled;           /* `shown` was taken just before the current datagram */
    uint64_t shown[SIM_SHOWN];
    uint32_t datagrams;
};

/* A hash map with 64-bit keys and values. */
struct sim_map {
    uint64_t *keys, *values;
    size_t n, cap;
};

/* Inserts the pair if `name` is new. Returns false if `name` already has a different value. */
bool sim_map_agrees(struct sim_map *map, uint64_t name, uint64_t value);

#define SIM_FRONTENDS 4

struct sim_frontend {
    uint8_t *reaches;           /* per host: whether this client can poll its agent */
    struct glbp_stamp greatest; /* the newest stamp that it remembers */
    uint64_t greatest_ms;
    uint32_t polls_without;
    struct glbp_stamp served; /* the table that it uses now */
};

struct sim_check {
    struct sim_world *world;
    struct sim_watched *hosts;
    struct sim_map tables; /* stamp -> hash of the table's content */
    struct sim_map claims; /* node and term -> the process that claimed it */
    struct sim_frontend frontends[SIM_FRONTENDS];

    bool preempts;     /* some node preempts, so the leader may change without a fault */
    bool mixed;        /* timers may differ, so indirect proof may be too late for some nodes */
    bool steady_links; /* this run has no network faults, so stricter invariants apply */
    bool reloads;      /* configurations may be reloaded */
    bool replays;      /* datagrams may be replayed */
    bool settled;      /* the time to converge is over: no state may change */
    bool patterned;    /* the time to converge is over, but random links stay cut */
    uint64_t handover_by_ms; /* deadline of the handover in progress; 0 none */
    uint32_t successor;      /* the standby that must take over */
    uint32_t old_leader;     /* the old leader, which must live long enough to announce it */
    bool old_leader_exits;   /* the old leader is shutting down, so it may exit */
};

void sim_check_init(struct sim_check *check, struct sim_world *world);

/* The host with this node name, or NULL. */
struct sim_host *sim_check_host_named(const struct sim_check *check, const char *node);

/* Gets the host's view of a member. Returns false if it does not know the node. */
bool sim_check_sees(const struct sim_host *host, const char *node, struct glbp_member_view *ret);

/* Handlers for struct sim_hooks. */
void sim_check_before(struct sim_check *check, struct sim_host *host, const struct glbp_input *in);
void sim_check_after(struct sim_check *check, struct sim_host *host, const struct glbp_input *in,
                     int result, const struct glbp_output *out);
void sim_check_probed(struct sim_check *check, struct sim_host *host,
                      const struct sim_probe *probe);
/* Called when a process starts or exits. */
void sim_check_life(struct sim_check *check, struct sim_host *host);
/* Called when a host gets another node name, which makes it a new member for the others. */
void sim_check_renamed(struct sim_check *check, const struct sim_host *host);

/* ---- check_claim.c: the claims in the hellos that `host` is about to send ---- */
void sim_check_claims(const struct sim_check *check, const struct sim_host *host,
                      const struct glbp_output *out);

/* ---- check_table.c: the contents of tables ---- */

/* Checks a table that `host` has just published. `out` is the output of that step. */
void sim_check_table(struct sim_check *check, struct sim_host *host, const struct glbp_table *table,
                     const struct glbp_output *out);
/* Records the slots and states in the host's table, for comparison with its next one. */
void sim_check_slots(struct sim_check *check, struct sim_host *host,
                     const struct glbp_table *table);
/* Checks that healthy gateways get traffic and others do not, whatever happens to their agents. */
void sim_check_traffic(struct sim_check *check);
uint64_t sim_check_content(const struct glbp_table *table);
uint64_t sim_check_content_but_latencies(const struct glbp_table *table);

/* ---- check_latency.c: the latencies in tables ---- */

/* A table that `avg` has just published for latencies alone is silent, and 30 s after the last. */
void sim_check_latency_version(struct sim_check *check, struct sim_host *avg,
                               const struct glbp_table *table, const struct glbp_output *out);
/* No leader lists a latency far from the reported one for much longer than 30 s. */
void sim_check_latencies(struct sim_check *check);

/* ---- check_steady.c: runs without network faults (check->steady_links) ---- */
void sim_check_steady_state(struct sim_check *check, struct sim_host *host,
                            const struct glbp_event *event);
void sim_check_steady_loss(struct sim_check *check, struct sim_host *host,
                           const struct glbp_event *event);
void sim_check_steady_owners(struct sim_check *check, struct sim_host *host,
                             const struct glbp_table *table);
void sim_check_steady_time(struct sim_check *check);

/* ---- check_liveness.c: convergence ---- */

/* `in` selects one side of a partition, with a flag per host. */

/* The side `in` has exactly one leader, which all its hosts follow. Due after hold + 2 hellos. */
void sim_check_one_avg(struct sim_check *check, const uint8_t *in);

/* All hosts of the side have the same table, which lists them all and names a standby. Due after
 * hold + 3 hellos. */
void sim_check_equal_tables(struct sim_check *check, const uint8_t *in);

/* The table of the side's leader has the true state and weight of each host on that side. */
void sim_check_truth(struct sim_check *check, const uint8_t *in);

/* No member with `preempt` still follows a leader of lower priority. */
void sim_check_preempted(struct sim_check *check, const uint8_t *in);

/* If A hears B and B hears C, then A considers C alive (rule L2). */
void sim_check_indirect(struct sim_check *check);

/* No table lists an unreachable gateway whose agent exited before since_ms. The caller ensures that
 * timeout_ms has passed since then. */
void sim_check_removed(struct sim_check *check, uint64_t since_ms);

/* True if the host's agent is running, has a usable socket, and is not shutting down. */
bool sim_check_counts(const struct sim_check *check, size_t index);

/* ---- check_frontend.c: which pool a client would use ---- */

/* Randomly chooses which agents each client can poll. The first client reaches all of them. */
void sim_check_frontends_shuffle(struct sim_check *check, struct sim_rng *rng);
void sim_check_poll(struct sim_check *check);
/* Once all agents serve the same table, each client that reaches one of them uses it. */
void sim_check_frontends(struct sim_check *check);

/* ---- check_policy.c: panic mode and slow start in a table that `avg` has just published ---- */
void sim_check_policies(struct sim_check *check, struct sim_host *avg,
                        const struct glbp_table *table);

/* ---- check_drain.c: the order of drains ---- */
/* Called before the host takes a command. */
void sim_check_drain_command(struct sim_check *check, struct sim_host *host,
                             const struct glbp_input *in);
void sim_check_drains(struct sim_check *check, struct sim_host *avg,
                      const struct glbp_table *table);

#endif
