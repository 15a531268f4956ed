/* The simulated world around the real protocol library: hosts with clocks, disks and gateways
 * (BFFs), an agent on each that behaves like glbpd, and the network between them. The simulator and
 * the scenario runner both use it.
 *
 * Time is virtual, and `now_ms` counts from the start of the world. Each host's monotonic clock is
 * offset by `boot_ms`, and its wall clock by `wall_offset_ms`. */
#ifndef GLBP_SIM_WORLD_H
#define GLBP_SIM_WORLD_H

#include <setjmp.h>

#include "proto/core.h"
#include "proto/wire/envelope.h"
#include "proto/wire/message.h"
#include "tests/protocol/sim/heap.h"
#include "tests/protocol/sim/net.h"
#include "tests/protocol/sim/rng.h"

#define SIM_WALL_EPOCH_MS UINT64_C(1796000000000) /* the wall clock at now_ms 0 */
#define SIM_WITNESS_MS    500                     /* witness_timeout_ms */
#define SIM_SHUTDOWN_MS   1000                    /* the longest that a shutdown may take */
#define SIM_KEY_STEPS     16  /* two per key: add it, then remove its predecessor */
#define SIM_INBOX_MAX     256 /* datagrams that a socket buffer holds for a stalled process */
#define SIM_NEWCOMERS     8   /* untrusted senders that get hellos at one time */

enum sim_bff {
    SIM_BFF_UP,   /* responds to every request */
    SIM_BFF_DOWN, /* connections are refused */
    SIM_BFF_HUNG, /* accepts connections, but never responds */
    SIM_BFF_503,  /* down, behind a proxy that responds with 503 */
};

/* The state file, which survives a crash. */
struct sim_disk {
    bool present;
    uint64_t incarnation;
    uint64_t term;
    struct glbp_commands commands;
    uint8_t *table; /* packed by glbp_table_pack(); NULL none */
    size_t table_len;
    size_t table_cap;
    struct glbp_stamp stamp; /* of that table */
};

/* With unicast: a signed but untrusted sender, which gets hellos so that it can prove itself. */
struct sim_newcomer {
    uint32_t from;
    uint64_t until_ms;
};

struct sim_host {
    struct sim_world *world;
    uint32_t index;
    char label[GLBP_NODE_SIZE]; /* unique; the node name unless two hosts share one */
    char node[GLBP_NODE_SIZE];
    struct glbp_addr addr;
    struct glbp_group_config config;

    /* clocks */
    uint64_t boot_ms;       /* monotonic = now_ms + boot_ms */
    int64_t wall_offset_ms; /* wall = SIM_WALL_EPOCH_MS + now_ms + wall_offset_ms */

    /* the agent process */
    struct glbp_group *group; /* NULL: not running */
    uint32_t life;            /* number of processes started so far */
    uint64_t started_ms;
    enum glbp_link link;
    bool leaving; /* shutting down */
    uint64_t leave_by_ms;
    uint64_t wake_ms; /* when this host's next timer event (SIM_WAKE) is due, or GLBP_NEVER_MS */
    uint64_t busy_ms; /* the millisecond that busy_steps counts */
    uint32_t busy_steps;
    bool stalled;
    uint64_t stalled_ms, resumed_ms;
    uint64_t stalls;         /* stall count; only the latest stall's SIM_RESUME applies */
    struct sim_event *inbox; /* events queued while the process is stalled */
    size_t inbox_n, inbox_cap, inbox_datagrams;
    uint8_t *reaches; /* unicast, per host: whether it is a known destination */
    struct sim_newcomer newcomers[SIM_NEWCOMERS]; /* unicast: temporary destinations */

    /* state that survives the process */
    uint8_t *peers; /* unicast, per host: whether it is a configured peer */
    struct sim_disk disk;
    bool disk_due;

    /* the gateway and its health checks */
    enum sim_bff bff;
    bool http_closed; /* powered off or firewalled, so probes time out */
    bool has_checks;
    bool newer;                  /* adds an unknown key to its payloads, like a later version */
    uint32_t key_step;           /* progress of key rotation: an index into world->keychains */
    struct glbp_health health;   /* the next check result */
    struct glbp_health reported; /* the last one */

    /* datagrams sent by the current process */
    uint64_t sent;
};

struct sim_probe {
    struct glbp_probe asked;
    uint32_t target; /* index of a host; UINT32_MAX if none has the URL */
    enum glbp_probe_result result;
    uint32_t status; /* HTTP status; 0 without a response */
    bool connected;
};

/* Callbacks for observing the world. Unused ones may be NULL. */
struct sim_hooks {
    void *ctx;
    void (*before)(void *ctx, struct sim_host *host, const struct glbp_input *in);
    /* Called after a step, before its datagrams are sent. */
    void (*after)(void *ctx, struct sim_host *host, const struct glbp_input *in, int result,
                  const struct glbp_output *out);
    void (*call)(void *ctx, uint64_t value);
    void (*life)(void *ctx, struct sim_host *host); /* a process starts or exits */
    void (*probed)(void *ctx, struct sim_host *host, const struct sim_probe *probe);
    /* Edits a hello just before it arrives at `to`. Works only without envelopes. */
    void (*rewrite)(void *ctx, const struct sim_host *to, struct glbp_message *msg);
};

struct sim_world {
    uint64_t now_ms;
    struct sim_rng rng; /* for network and processes; the fault schedule has its own */
    struct sim_heap heap;
    size_t hosts_n;
    struct sim_host *hosts;
    struct sim_net net;
    struct sim_hooks hooks;
    struct glbp_output out;

    /* settings of all agents */
    bool is_signed;       /* datagrams count as signed, so rule T3 applies */
    bool with_envelope;   /* datagrams are really signed and verified by proto/wire */
    bool unicast;         /* to `peers` and learned members, instead of multicast */
    uint32_t disk_lag_ms; /* delay from a change until the state file has it */
    uint32_t check_ms;    /* delay from a gateway's change until its checks report it */
    bool probes_blocked;  /* no probe gets through */
    /* The key chain at each step of rotation: {1}, {1, 2}, {2}, {2, 3} and so on. */
    struct glbp_keychain *keychains[SIM_KEY_STEPS];

    bool suspicious; /* the current datagram is corrupted or replayed */
    uint64_t steps;
    uint64_t hash; /* of every step so far, to compare runs */

    /* Where sim_fail() jumps to, and its message. Call setjmp() before running anything. */
    jmp_buf on_fail;
    char failure[1024];
};

/* Creates hosts_n stopped hosts, named from n1 and addressed from 10.0.0.1, with perfect links.
 * From now on, a failed GLBP_ASSERT calls sim_fail() on this world. Free it with sim_world_fini()
 * and sim_free_all(). */
struct sim_world *sim_world_new(size_t hosts_n, uint64_t seed);

/* Creates the key chains, and turns on `with_envelope`. */
void sim_world_sign(struct sim_world *world);

/* Frees what sim_free_all() does not: the contexts of libcrypto. */
void sim_world_fini(struct sim_world *world);

/* Processes all events up to and including until_ms, and advances now_ms to it. */
void sim_world_run(struct sim_world *world, uint64_t until_ms);

/* Schedules hooks.call(value) for at_ms. */
void sim_world_call(struct sim_world *world, uint64_t at_ms, uint64_t value);

/* Fails the run: formats the message into world->failure, and jumps to on_fail. */
void sim_fail(struct sim_world *world, const char *format, ...)
    __attribute__((noreturn, format(printf, 2, 3)));

/* Folds bytes into world->hash. */
void sim_hash(struct sim_world *world, const void *data, size_t len);
uint64_t sim_hash_of(uint64_t hash, const void *data, size_t len);

/* ---- host.c: the process on a host ---- */

/* Sets the host's configuration to glbpd's defaults. */
void sim_host_defaults(struct sim_host *host);

/* Starts a stopped agent from its state file, and gives it its first health and link inputs. */
void sim_host_start(struct sim_host *host);

/* kill -9. Changes that have not reached the state file are lost. */
void sim_host_crash(struct sim_host *host);

/* SIGTERM: the process exits once the group is done, or after SIM_SHUTDOWN_MS. */
void sim_host_shutdown(struct sim_host *host);

/* SIGSTOP for `for_ms`. Up to SIM_INBOX_MAX datagrams queue up meanwhile. */
void sim_host_stall(struct sim_host *host, uint64_t for_ms);

/* SIGCONT: ends a stall, early if need be. */
void sim_host_resume(struct sim_host *host);

/* Runs one step now, and carries out its output. Fills in the input's time, and returns the result
 * of glbp_group_step(). It does not defer the input of a stalled process. */
int sim_host_step(struct sim_host *host, struct glbp_input *in);

int sim_host_command(struct sim_host *host, enum glbp_command command, uint32_t value);
int sim_host_configure(struct sim_host *host, const struct glbp_group_config *config);
void sim_host_link(struct sim_host *host, enum glbp_link link);

/* Schedules a check result for check_ms from now. */
void sim_host_check(struct sim_host *host);

/* The key chain for the host's current rotation step. */
struct glbp_keychain *sim_host_keychain(const struct sim_host *host);

struct glbp_now sim_host_now(const struct sim_host *host);

/* With unicast: whether the host's datagrams for all peers include host `to`. */
bool sim_host_sends_to(const struct sim_host *host, size_t to);

/* Like glbp_group_status(). A stopped agent gives all zeros, which means Disabled. */
void sim_host_status(const struct sim_host *host, struct glbp_group_status *ret);

/* ---- for world.c ---- */
void sim_host_event(struct sim_host *host, const struct sim_event *event);

/* ---- disk.c: the state file ---- */
void sim_disk_save(struct sim_host *host);
/* Reads the persisted table. Returns false if it is missing or torn. Either way, the caller passes
 * ret->gateways to sim_free(). */
bool sim_disk_table(const struct sim_host *host, struct glbp_table *ret);
void sim_disk_wipe(struct sim_host *host);

/* ---- bff.c: probes ---- */
void sim_probe_begin(struct sim_host *host, const struct glbp_probe *asked);

#endif
