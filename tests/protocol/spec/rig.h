/* One real group, node "m" at 10.0.0.20, and peers made by hand: each says what a test makes it
 * say, in real payload bytes. Each test begins with a new group in Listen, healthy, without keys.
 */
#ifndef SPEC_RIG_H
#define SPEC_RIG_H

#include <check.h>

#include "proto/core.h"

#define HELLO 250
#define HOLD  1000
#define WALL  UINT64_C(1796000000000)

struct rig {
    struct glbp_group_config config;
    struct glbp_identity identity;
    bool is_signed;  /* what peers say comes signed, … */
    bool is_foreign; /* … or from an address that nobody knows */
    void *mem;
    struct glbp_group *group;
    struct glbp_now now;
    struct glbp_output out; /* of the last step */
    /* Sent, asked and told since forget(). */
    size_t hellos, slices, goodbyes, relays, seeks, probes;
    uint64_t sought;             /* the id in the last seek */
    struct glbp_message hello;   /* the last one */
    struct glbp_message relayed; /* the hello in the last relay, … */
    uint32_t hops;               /* … how often that was passed on, … */
    struct glbp_addr relayed_to; /* … and its next hop */
    struct glbp_probe probe;     /* the last one */
    size_t seen[GLBP_EVENT_KINDS];
    struct glbp_event last[GLBP_EVENT_KINDS]; /* the last of each kind */
};

struct peer {
    struct glbp_message msg; /* what it says next; seq goes up by itself */
    bool hears_m;            /* lists m in `heard` */
    bool doubts_m;           /* lists m in `unproven` */
    bool follows_m;          /* names m as its AVG, and holds its table */
};

extern struct rig rig;
extern struct peer a, b, c; /* at 10.0.0.1, .2 and .3: Listen, healthy, priority 100, hear m */

/* A case whose tests begin as said above. */
TCase *spec_case(const char *name);
/* Begins anew with the config and the identity that stand in the rig. */
void restart(void);
/* Only makes the group: no socket, no word of the checks. */
void restart_bare(void);

/* ---- peers ---- */

struct peer peer_of(const char *node, uint8_t host);
/* It leads since that term, and so many follow it. */
void leads(struct peer *peer, uint64_t since, uint32_t followers);
/* It follows `avg`, as of the last hello of that one. */
void follows(struct peer *peer, const struct peer *avg);
/* It lists another peer in `heard`, as of the last word of that one. */
void hears(struct peer *peer, const struct peer *other, uint32_t age_ms);
uint64_t id_of(const struct peer *peer);

/* The peer's next datagram arrives. Returns why it was refused, or GLBP_ACCEPTED. */
enum glbp_reject say(struct peer *peer);
/* Two hellos of it: a new member enters the table with the second one (rule G1). */
void join(struct peer *peer);
enum glbp_reject say_goodbye(struct peer *peer);
/* `through` passes the next hello of `peer` on. */
enum glbp_reject say_relay(struct peer *through, struct peer *peer, uint32_t hops);
enum glbp_reject hear_message(const struct glbp_message *msg);
enum glbp_reject hear(const uint8_t *payload, size_t len);

/* A table of n gateways n0 .. with long urls, slots from 1 on, whose standby is m. Its array is
 * that of the last one made. */
#define TABLE_MAX 8
struct glbp_table table_of(const char *avg, uint64_t term, uint64_t version, size_t n);
/* The peer sends all slices of a table, or the one that begins with gateway `first`. */
void say_table(struct peer *peer, const struct glbp_table *table);
size_t say_slice(struct peer *peer, const struct glbp_table *table, size_t first);

/* ---- time and the world ---- */

/* Time goes by: ticks at each deadline. */
void wait_ms(uint64_t ms);
/* … and the peers say a hello every HELLO ms, first now. */
void wait_saying(uint64_t ms, struct peer **peers);
#define wait_with(ms, ...) wait_saying(ms, (struct peer *[]){__VA_ARGS__, NULL})
/* Time goes by until the group says a hello. */
void wait_hello(void);

int step(struct glbp_input *in);
int command(enum glbp_command what, uint32_t value);
void answer(const char *node, enum glbp_probe_result result, uint32_t status);
void set_link(enum glbp_link link);
void set_health(uint32_t decrement, uint32_t unknown);
int reconfigure(void);

/* ---- beginnings ---- */

/* m is the AVG; the peers follow it, and their urls answer with 200. */
void lead_followed(struct peer **peers);
#define lead_with(...) lead_followed((struct peer *[]){__VA_ARGS__, NULL})
/* m is the standby of `avg`, whose table has `avg` and m. */
void stand_by(struct peer *avg);

/* ---- looking ---- */

void forget(void);
struct glbp_group_status status(void);
enum glbp_state state(void);
const char *avg(void); /* that it follows; "" none */
bool view_of(const char *node, struct glbp_member_view *ret);
bool is_alive(const char *node);
const struct glbp_table *held(void);
const struct glbp_gateway *gateway(const char *node); /* NULL: not in the table held */
uint32_t slot_of(const char *node);                   /* 0: likewise */
enum glbp_gateway_state state_of(const char *node);
uint32_t weight_of(const char *node); /* the weight that the pool gives it */
/* The last hello lists a peer in `heard`, in `ask`, in `unproven`. */
bool lists(const struct peer *peer);
bool asks(const struct peer *peer);
bool doubts(const struct peer *peer);

TCase *claims_case(void);
TCase *roles_case(void);
TCase *pool_case(void);
TCase *gateways_case(void);
TCase *liveness_case(void);
TCase *belief_case(void);
TCase *keys_case(void);
TCase *tables_case(void);
TCase *states_case(void);
TCase *agentless_case(void);
TCase *weights_case(void);
TCase *clusters_case(void);
TCase *door_case(void);

#endif
