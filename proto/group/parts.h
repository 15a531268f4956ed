/* What one group remembers, in parts. Each part is written by one file, named beside it; the others
 * read it. */
#ifndef GLBP_PARTS_H
#define GLBP_PARTS_H

#include "proto/core.h"
#include "proto/wire/replay.h"

/* ---- one member ---- */

/* What the url of a gateway says; probe.c. */
struct glbp_probing {
    bool wanted;          /* a question is due as soon as the output has room */
    bool doubted;         /* the agent does not speak for its gateway: what follows counts */
    bool dead;            /* it refused, or failed twice in a row, and did not answer since */
    bool failed;          /* it was, since its agent had a verdict last */
    bool told;            /* a warning said that it does not answer */
    bool closed;          /* the last probe found nothing there that could take requests */
    bool outlived;        /* it responded after its agent fell silent */
    uint32_t failed_row;  /* failed in a row */
    uint32_t status;      /* of its last answer while its agent spoke for it; 0 none */
    uint64_t answered_ms; /* … when that was */
    uint64_t asked_ms;    /* 0 never */
};

/* A node's latest word on whether it leads; claim.c. */
struct glbp_claim {
    uint64_t incarnation, seq; /* of its hello that said so */
    uint64_t since;            /* the term with which it began to lead; 0: it does not */
    uint32_t followers;
    bool is_signed;   /* the node that passed it on signs */
    uint64_t via;     /* the id of that node: the way back to this AVG */
    uint64_t news_ms; /* when it said so, as far as this node knows */
};

/* Slow start of a gateway; ramp.c. */
struct glbp_ramp {
    uint8_t step;      /* 1..GLBP_RAMP_STEPS - 1; 0: not in slow start */
    uint64_t since_ms; /* when this step began; 0: it has not */
};

/* One node of the group, this one included (`self`). */
struct glbp_member {
    char node[GLBP_NODE_SIZE];
    bool self;
    bool heard_hello; /* a hello of it was applied in this life: else the table told of it */
    bool settled;     /* more than one of this incarnation was: it may enter the table (rule G1) */
    bool alive;       /* rule L4; always true for self */
    bool resigned;
    bool leaves;   /* … and its gateway ended with it */
    bool believed; /* it proved to be no recording since it was last lost (rule T3) */
    bool is_signed;
    uint64_t incarnation;
    uint64_t id;                         /* glbp_node_id() */
    struct glbp_report said;             /* its latest word */
    bool url_allowed, agent_url_allowed; /* by url_allow */
    bool follows_us;                     /* the last AVG that it named is this node */
    uint64_t counts_ms;                  /* … but counts as a follower from then on */
    uint64_t met_ms;                     /* since when it is heard without a gap of a hold */
    uint64_t hears_ms;                   /* it heard this node last, as its hellos say; 0 never */
    struct glbp_claim claim;             /* by itself or through others */
    uint64_t alive_ms;                   /* the last proof of life dates from here; 0 never */
    uint64_t direct_ms;                  /* last fresh datagram from itself; 0 never */
    uint64_t said_ms;    /* its latest word was heard, from itself or through others */
    uint64_t said_seq;   /* … with this seq */
    uint64_t direct_seq; /* highest seq heard from itself */
    uint64_t known_seq;  /* highest seq known, directly or by report */
    uint64_t lost_ms;    /* when it was lost; 0 alive */
    bool spared;         /* … but its gateway is among the last that serve (rule G7) */
    uint64_t max_gap_ms;
    uint32_t asks; /* since it was last heard directly */
    uint64_t next_ask_ms;
    struct glbp_probing probing;
    struct glbp_ramp ramp;
    bool expired;     /* silent for timeout_ms; seek.c */
    bool oneway_told; /* warnings that stand */
    bool differs_told;
    bool twin_told;
    uint32_t slot; /* in the table held; 0: it is not there */
};

/* Kept ascending by name; member.c. */
struct glbp_members {
    size_t n;                /* self included */
    struct glbp_member *all; /* max_members */
    uint64_t *ids;           /* of each, for a fast search */
    size_t self_at;          /* index of this node's own record */
    size_t found_at;         /* … and of the one found last */
};

/* When the members are looked at next; liveness.c. */
struct glbp_liveness {
    uint64_t due_ms;
    uint64_t looked_ms; /* when that was found */
};

/* When their urls are asked next; probe.c. */
struct glbp_probes {
    uint64_t due_ms;
    bool wanted; /* some question waits for room in the output */
};

/* ---- this node ---- */

#define GLBP_SEQ_MARKS 24

/* Its name in datagrams; self.c. */
struct glbp_self {
    char node[GLBP_NODE_SIZE];
    uint64_t incarnation;
    uint64_t id;  /* glbp_node_id() */
    uint64_t seq; /* of the next datagram */
    struct {
        uint64_t mono_ms, seq;
    } marks[GLBP_SEQ_MARKS]; /* ring: which seq was sent when */
    size_t mark;
    uint64_t sent;
    uint32_t newest_key; /* rule T10 */
    uint64_t keyed_ms;   /* since when all nodes have a key; 0: one has none */
};

/* Its gateway; weight.c. */
struct glbp_weighting {
    bool due; /* health, commands or config are news */
    struct glbp_health health;
    bool health_known; /* a GLBP_IN_HEALTH came */
    bool below;        /* fell below `lower` and is not yet at `upper` again */
    struct glbp_commands commands;
};

/* What hellos said last; hello.c. */
struct glbp_hello {
    uint64_t term;                    /* of the table held then: its slices may go out */
    size_t heard_from, unproven_from; /* where the lists of the next hello begin */
};

/* An operator's request to remove a gateway; evict.c. */
struct glbp_eviction {
    char node[GLBP_NODE_SIZE]; /* "" none */
    uint64_t until_ms;
};

/* The search for long-lost members; seek.c. */
struct glbp_seek {
    size_t next; /* index of the member to try first */
    uint64_t due_ms;
};

/* When the process stood still; stall.c. */
struct glbp_stall {
    uint64_t step_ms;  /* the last step; 0 none yet */
    uint64_t begun_ms; /* the stall whose backlog is being drained; 0 none */
    uint64_t n, ms_max;
};

/* What is due when; due.c. */
struct glbp_due {
    bool members;       /* what the world is shown of them changed */
    bool table, probes; /* … and so may what depends on them */
    uint64_t hello_ms;  /* the regular hello */
    uint64_t soon_ms;   /* an early one; GLBP_NEVER_MS none */
    uint64_t said_ms;   /* the last one was sent; 0 never */
    uint32_t solicits;  /* hellos that ask everybody for one, still to come */
    uint32_t repeats;   /* of a goodbye or of an empty `follows`, still to come */
    uint64_t repeat_ms;
    uint64_t want_id; /* the node asked for its table in the next hello; 0 none */
};

/* After a command to end; core.c. */
struct glbp_ending {
    bool on;
    bool waits;     /* it led, and somebody could take over … */
    bool succeeded; /* … and did */
    uint64_t since_ms;
};

/* ---- who leads ---- */

/* The state of this node; election.c. */
struct glbp_role {
    enum glbp_state state;
    uint64_t since_ms;
    uint64_t changes;
    struct glbp_event reason; /* the last GLBP_EV_STATE */
    uint64_t listen_ms;       /* entered Listen */
    uint64_t preempt_ms;      /* it does not ask for the AVG role before (rule C8) */
    bool tick_wanted;         /* a row would fire that fires on a tick only */
};

/* The AVG followed, this node included; claim.c. */
struct glbp_claims {
    uint64_t term;            /* highest seen */
    bool present;             /* there is a live claim: */
    char avg[GLBP_NODE_SIZE]; /* the greatest one's; the last one's while there is none */
    struct glbp_claim greatest;
    uint64_t ended_ms;    /* when the last claim did */
    bool met;             /* a hello was believed since the start */
    uint64_t answered_ms; /* another AVG was answered last */
};

/* A greater table is asked for before the claim; fetch.c. */
struct glbp_fetch {
    bool on;
    uint64_t until_ms, next_ms;
    uint64_t id; /* of the node asked */
};

/* ---- who is believed; sender.c ---- */

/* Replay state of one sender name. Outlives the member (rule T5). */
struct glbp_sender {
    char node[GLBP_NODE_SIZE];
    uint64_t incarnation;
    struct glbp_window window;
    uint64_t hello_seq; /* of the last hello applied */
    bool any_hello;
    bool resigned;
    bool is_signed;
    uint64_t used_ms; /* last accepted datagram, for forgetting the oldest */
};

/* A signed sender that is heard but not yet believed. */
struct glbp_unproven {
    char node[GLBP_NODE_SIZE]; /* "" free */
    uint64_t incarnation;
    uint64_t id;
    uint64_t seq;
    uint64_t heard_ms;
    uint64_t vouched_seq;      /* a believed member lists it in `heard` at this seq … */
    uint64_t vouched_until_ms; /* … which counts until then */
};
#define GLBP_UNPROVEN_MAX 64

/* Another node that uses our name (rule T7). */
struct glbp_namesake {
    bool present; /* this node gives way to it */
    uint64_t incarnation;
    uint64_t seq;
    uint64_t heard_ms;
    uint64_t hold_ms;
    uint32_t advances;
    bool proven;
    struct glbp_addr addr;
};

struct glbp_senders {
    size_t n;
    struct glbp_sender *all; /* 4 x max_members, ascending by name */
    size_t found_at;         /* index of the one found last */
    uint64_t forgotten;      /* greatest incarnation forgotten */
    struct glbp_unproven unproven[GLBP_UNPROVEN_MAX];
    size_t unproven_n;
    struct glbp_echo echo; /* of the next hello */
    uint64_t echo_ms;      /* when the last one was made */
    struct glbp_namesake namesake;
};

/* ---- tables ---- */

/* What the AVG decides; table.c, as the table held itself. */
struct glbp_decision {
    struct glbp_table draft; /* what would be published now */
    uint64_t due_ms;         /* the earliest time at which it changes by itself */
    uint64_t weight_ms[2];   /* when the last two versions for weight alone were made */
};

/* Slices on their way out: to all, or to one node that asked. */
struct glbp_slice_job {
    bool busy;
    struct glbp_addr to;
    struct glbp_stamp stamp; /* of the table being sent; a new table restarts the job to all */
    size_t next;             /* entry */
};
#define GLBP_SLICE_JOBS 9 /* [0] is to all */

/* Tables on their way out; spread.c. */
struct glbp_spread {
    struct glbp_slice_job jobs[GLBP_SLICE_JOBS];
    uint32_t repeats; /* of the slices to all: 0..4 done */
    uint64_t next_ms; /* GLBP_NEVER_MS none */
};

/* Tables on their way in; gather.c. */
struct glbp_gather {
    struct glbp_table table; /* the slices of one stamp */
    bool followed;           /* of the AVG followed, or asked for before a claim */
    uint64_t begun_ms;
    size_t total, have;
    uint8_t *got;             /* one byte a gateway: seen */
    uint64_t too_large;       /* of the claim whose table was told not to fit here; 0 none */
    bool kept;                /* the table held is from the state file; nobody alive holds it */
    struct glbp_stamp newest; /* a table of the AVG followed that was not held yet: … */
    uint64_t newest_ms;       /* … when this node learned of it, */
    uint64_t holder;          /* … the id of a member that holds it, 0 none known, */
    uint64_t ask_ms;          /* … and when that one is asked */
};

#endif
