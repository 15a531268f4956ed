/* The state that the files of the `group` fuzz target share: one group and its simulated peers. */
#ifndef FUZZ_GROUP_H
#define FUZZ_GROUP_H

#include "proto/core.h"
#include "tests/fuzz/fuzz.h"

#define PEERS    6 /* named "a" to "f"; OWN_PEER is the node under test */
#define OWN_PEER 3

struct fuzz_world {
    struct fuzz_bytes in;
    struct glbp_group_config config;
    struct glbp_group *group;
    struct glbp_now now;
    struct glbp_output out;
    uint64_t latest_ms;  /* the latest wall clock time so far */
    uint64_t hash;       /* of all outputs so far */
    uint32_t idle_ticks; /* consecutive ticks that left a deadline due */
    struct {
        uint64_t incarnation, seq;
    } peers[PEERS];
    uint32_t sender;                   /* sender of the last datagram */
    uint32_t heard;                    /* sender of the last accepted datagram */
    uint64_t own_incarnation, own_seq; /* of the last datagram that the group sent */
    size_t last_len;                   /* of the last datagram that the group received */
    uint8_t last[GLBP_PAYLOAD_MAX];
    char probed[GLBP_NODE_SIZE]; /* the last node probed, or "" */
};

const char *fuzz_peer_name(uint32_t peer);

/* The peer's usual address or, occasionally, another one. */
struct glbp_addr fuzz_peer_addr(struct fuzz_world *world, uint32_t peer);

/*
 * Builds a plausible peer datagram from the input. `payload` has GLBP_PAYLOAD_MAX bytes. Returns
 * its length.
 */
size_t fuzz_peer_datagram(struct fuzz_world *world, uint8_t *payload);

/* Builds a small table from the input. The next call overwrites its gateways. */
struct glbp_table fuzz_peer_table(struct fuzz_world *world);

/* Calls glbp_group_step(), checks all invariants, and returns the step's result. */
int fuzz_step(struct fuzz_world *world, struct glbp_input *in);

/* The number of steps that this process has run. */
extern uint64_t fuzz_inputs;

#endif
