/* The fixture of the rule tests: one real group, node "m" at 10.0.0.20, and scripted peers that
 * send it real payloads. Each test starts with a new group in Listen, healthy and without keys. */
#ifndef SPEC_FIXTURE_H
#define SPEC_FIXTURE_H

#include <check.h>

#include "proto/core.h"

#define HELLO 250
#define HOLD  1000
#define WALL  UINT64_C(1796000000000)

struct spec_fixture {
    struct glbp_group_config config;
    struct glbp_identity identity;
    bool is_signed;  /* the peers' datagrams arrive signed */
    bool is_foreign; /* the peers' datagrams arrive from an unknown address */
    void *mem;
    struct glbp_group *group;
    struct glbp_now now;
    struct glbp_output out; /* of the last step */
    /* What m has sent and emitted. reset_counters() resets the counters. */
    size_t hellos, slices, goodbyes, relays, seeks, probes;
    uint64_t sought;             /* the id in the last seek */
    struct glbp_message hello;   /* the last hello */
    struct glbp_message relayed; /* the hello in the last relay */
    uint32_t hops;               /* the hop count of the last relay */
    struct glbp_addr relayed_to; /* the destination of the last relay */
    struct glbp_probe probe;     /* the last probe */
    size_t seen[GLBP_EVENT_KINDS];
    struct glbp_event last[GLBP_EVENT_KINDS]; /* the last event of each kind */
};

struct peer {
    struct glbp_message msg; /* its next datagram; sending increments seq */
    bool hears_m;            /* lists m in `heard` */
    bool lists_m_unproven;   /* lists m in `unproven` */
    bool follows_m;          /* names m as its leader, and reports m's table */
};

extern struct spec_fixture fixture;
extern struct peer a, b, c; /* at 10.0.0.1, .2 and .3: Listen, healthy, priority 100, hear m */

/* Creates a test case that uses this fixture. */
TCase *spec_case(const char *name);
/* Recreates the group from fixture.config and fixture.identity, and runs it until its first hello.
 */
void restart(void);
/* Recreates the group, but gives it no socket and no check results. */
void restart_bare(void);

/* ---- peers ---- */

struct peer peer_of(const char *node, uint8_t host);
/* Makes the peer claim leadership, with this starting term and number of followers. */
void leads(struct peer *peer, uint64_t since, uint32_t followers);
/* Makes the peer repeat the claim from the last hello of `avg`. */
void follows(struct peer *peer, const struct peer *avg);
/* Makes the peer list the last seq of `other` in `heard`. */
void hears(struct peer *peer, const struct peer *other, uint32_t age_ms);
uint64_t id_of(const struct peer *peer);

/* Delivers the peer's next hello. Returns the rejection reason, or GLBP_ACCEPTED. */
enum glbp_reject send_hello(struct peer *peer);
/* Delivers two hellos, which a new member needs to enter the table (rule G1). */
void join(struct peer *peer);
enum glbp_reject send_goodbye(struct peer *peer);
/* Delivers the next hello of `peer` in a relay from `through`. */
enum glbp_reject send_relay(struct peer *through, struct peer *peer, uint32_t hops);
enum glbp_reject hear_message(const struct glbp_message *msg);
enum glbp_reject hear(const uint8_t *payload, size_t len);

/* A table of n gateways, n0, n1 and so on, with long URLs, slots from 1, and m as the standby. All
 * such tables share one array, so only the latest is valid. */
#define TABLE_MAX 8
struct glbp_table table_of(const char *avg, uint64_t term, uint64_t version, size_t n);
/* Delivers all slices of a table, or only the one that starts at entry `first`. */
void send_table(struct peer *peer, const struct glbp_table *table);
size_t send_slice(struct peer *peer, const struct glbp_table *table, size_t first);

/* ---- time and other inputs ---- */

/* Advances the clocks, with a tick at each deadline. */
void wait_ms(uint64_t ms);
/* Like wait_ms(), but the peers send a hello now and then every HELLO ms. */
void wait_with_peers(uint64_t ms, struct peer **peers);
#define wait_with(ms, ...) wait_with_peers(ms, (struct peer *[]){__VA_ARGS__, NULL})
/* Advances the clocks until m sends a hello. */
void wait_hello(void);

int step(struct glbp_input *in);
int command(enum glbp_command what, uint32_t value);
void probe_result(const char *node, enum glbp_probe_result result, uint32_t status);
/* A probe that cannot connect, and is not refused either. */
void probe_finds_no_host(const char *node);
void set_link(enum glbp_link link);
void set_health(uint32_t decrement, uint32_t unknown);
int reconfigure(void);

/* ---- starting situations ---- */

/* Makes m the leader. The peers follow it, and have each passed a probe with status 200. */
void lead_followed(struct peer **peers);
#define lead_with(...) lead_followed((struct peer *[]){__VA_ARGS__, NULL})
/* Makes m the standby of `avg`, whose table lists the two of them. */
void stand_by(struct peer *avg);

/* ---- inspecting the group ---- */

void reset_counters(void);
struct glbp_group_status status(void);
enum glbp_state state(void);
const char *avg(void); /* the leader that m follows; "" none */
bool view_of(const char *node, struct glbp_member_view *ret);
bool is_alive(const char *node);
const struct glbp_table *current_table(void);
const struct glbp_gateway *gateway(const char *node); /* NULL if it is not in m's table */
uint32_t slot_of(const char *node);                   /* 0 if it is not in m's table */
enum glbp_gateway_state state_of(const char *node);
uint32_t weight_of(const char *node); /* the effective weight */
/* Whether m's last hello lists the peer in `heard`, `ask` or `unproven`, respectively. */
bool lists(const struct peer *peer);
bool queries(const struct peer *peer);
bool lists_unproven(const struct peer *peer);

TCase *claims_case(void);
TCase *roles_case(void);
TCase *pool_case(void);
TCase *gateways_case(void);
TCase *liveness_case(void);
TCase *authentication_case(void);
TCase *keys_case(void);
TCase *tables_case(void);
TCase *latencies_case(void);
TCase *states_case(void);
TCase *agentless_case(void);
TCase *weights_case(void);
TCase *deploys_case(void);
TCase *certificates_case(void);
TCase *clusters_case(void);
TCase *reloads_case(void);
TCase *events_case(void);
TCase *interface_case(void);
TCase *many_hosts_case(void);

#endif
