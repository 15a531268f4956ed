/* The kinds of fault, and a random schedule for them. A fault is injected, lasts for a while, and
 * is reverted; several may overlap. */
#ifndef GLBP_SIM_FAULTS_H
#define GLBP_SIM_FAULTS_H

#include "tests/protocol/sim/check.h"

/* Each row has the constant, the name, and 1 if the fault disturbs datagrams. */
#define SIM_FAULTS(X)                                                                              \
    X(SIM_FAULT_LOSS, "loss", 1)           /* all links lose 5 to 30% */                           \
    X(SIM_FAULT_LINK_LOSS, "link-loss", 1) /* one direction loses up to 60 % */                    \
    X(SIM_FAULT_DELAY, "delay", 1)         /* jitter up to a hello, which reorders */              \
    X(SIM_FAULT_DUP, "dup", 1)             /* packets arrive twice */                              \
    X(SIM_FAULT_FLIP, "flip", 1)           /* bits of packets are flipped */                       \
    X(SIM_FAULT_CLOG, "clog", 1)           /* a link delays its packets, then bursts */            \
    X(SIM_FAULT_ONEWAY, "oneway", 1)       /* one direction cut */                                 \
    X(SIM_FAULT_ONEWAYS, "oneways", 1)     /* a random pattern of directions cut */                \
    X(SIM_FAULT_PARTITION, "partition", 1) /* into 2 to 4 sides */                                 \
    X(SIM_FAULT_ISOLATE, "isolate", 1)     /* one host from all others */                          \
    X(SIM_FAULT_DEAF, "deaf", 1)           /* hears nobody */                                      \
    X(SIM_FAULT_MUTE, "mute", 1)           /* is heard by nobody */                                \
    X(SIM_FAULT_FLAP, "flap", 1)           /* the interface goes down and up */                    \
    X(SIM_FAULT_HTTP, "http", 0)           /* no probe gets through between two hosts */           \
    X(SIM_FAULT_REPLAY, "replay", 0)       /* old packets are replayed (with keys) */              \
    X(SIM_FAULT_CRASH, "crash", 0)         /* kill -9; the state file survives */                  \
    X(SIM_FAULT_CRASH_AVG, "crash-avg", 0) /* crash of the leader */                               \
    X(SIM_FAULT_REBOOT, "reboot", 0)       /* crash; state lost or torn, clock may step */         \
    X(SIM_FAULT_RESTART, "restart", 0)     /* crash with an immediate restart */                   \
    X(SIM_FAULT_BLACKOUT, "blackout", 0)   /* all agents crash, and later restart */               \
    X(SIM_FAULT_SHUTDOWN, "shutdown", 0)   /* SIGTERM, and a later restart */                      \
    X(SIM_FAULT_STALL, "stall", 0)         /* SIGSTOP for 0.5..5 hold */                           \
    X(SIM_FAULT_STALL_AVG, "stall-avg", 0) /* stall of the leader */                               \
    X(SIM_FAULT_STEP, "step", 0)           /* the wall clock steps, 1 s .. 10 years */             \
    X(SIM_FAULT_WEIGHT, "weight", 0)       /* the checks, or a command, change the weight */       \
    X(SIM_FAULT_BFF, "bff", 0)             /* the BFF dies or hangs */                             \
    X(SIM_FAULT_DRAIN, "drain", 0)         /* a manual drain */                                    \
    X(SIM_FAULT_DRAIN_AVG, "drain-avg", 0) /* a manual drain of the leader */                      \
    X(SIM_FAULT_RELOAD, "reload", 0)       /* a setting changes */                                 \
    X(SIM_FAULT_RENUMBER, "renumber", 0)   /* the host's IP address changes */                     \
    X(SIM_FAULT_ROTATE, "rotate", 0)       /* a node takes the next step of a key rotation */      \
    X(SIM_FAULT_GIVE_UP, "give-up", 0)     /* the leader is told to resign */

#define SIM_FAULT_ENUM(name, text, network) name,
enum sim_fault_kind { SIM_FAULTS(SIM_FAULT_ENUM) SIM_FAULT_KINDS };
#undef SIM_FAULT_ENUM

const char *sim_fault_name(enum sim_fault_kind kind);
bool sim_fault_is_network(enum sim_fault_kind kind);

#define SIM_FAULT_BIT(kind) (UINT64_C(1) << (kind))
#define SIM_FAULT_ALL       (SIM_FAULT_BIT(SIM_FAULT_KINDS) - 1)

#define SIM_LASTING 8 /* the most faults in progress at once */

struct sim_fault {
    bool lasts;
    enum sim_fault_kind kind;
    uint32_t variant;
    uint32_t host, other;
    uint8_t *links; /* hosts_n x hosts_n flags: the directions that this fault cut */
};

struct sim_faults {
    struct sim_world *world;
    struct sim_check *check;
    struct sim_rng rng;
    uint64_t kinds;             /* bit set of the enabled kinds */
    uint32_t hello_ms, hold_ms; /* the longest that any host may have */
    uint32_t quiet_jitter_ms;   /* the network's jitter without faults */
    struct sim_fault lasting[SIM_LASTING];
    uint64_t begun; /* counts lasting faults, and so gives each a unique id */
    uint64_t names[SIM_LASTING];
    void (*trace)(void *ctx, const char *line); /* prints a trace line; may be NULL */
    void *ctx;
};

void sim_faults_init(struct sim_faults *faults, struct sim_world *world, struct sim_check *check,
                     uint64_t seed);

/* Injects a random fault of an enabled kind. Returns its duration, after which the caller passes
 * *ret_name to sim_faults_end(), or 0 if there is nothing to revert. */
uint64_t sim_faults_begin(struct sim_faults *faults, uint64_t *ret_name);

/* Reverts the fault with the id `name`, if it is still in progress. */
void sim_faults_end(struct sim_faults *faults, uint64_t name);

/* Reverts all faults, starts stopped agents, and resumes stalled ones. */
void sim_faults_heal(struct sim_faults *faults);

/* Crashes the leader or a random agent, until the next sim_faults_heal(). */
void sim_faults_kill(struct sim_faults *faults);

/* Restarts a random agent at once, with or without its state file. Does nothing if it picks
 * `spared`, which may be NULL. */
void sim_faults_restart(struct sim_faults *faults, const struct sim_host *spared);

/* Cuts that stay until the next heal: a partition, random one-way cuts, or random two-way cuts. */
void sim_faults_partition(struct sim_faults *faults, uint8_t *ret_side_of);
void sim_faults_pattern(struct sim_faults *faults);
void sim_faults_links(struct sim_faults *faults);

#endif
