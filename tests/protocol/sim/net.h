/* The network: one link for each ordered pair of hosts, with the faults of UDP. */
#ifndef GLBP_SIM_NET_H
#define GLBP_SIM_NET_H

#include "proto/core.h"

struct sim_world;
struct sim_host;

/* A datagram, or only its payload in a world without envelopes. Shared by all its receivers. */
struct sim_packet {
    uint32_t refs;
    uint32_t len;
    uint32_t from; /* index of the host that sent it */
    bool is_signed;
    bool damaged;  /* corrupted in transit, so it must be rejected */
    bool recorded; /* it has been replayed */
    struct glbp_addr source;
    struct glbp_addr to; /* of a unicast; port 0: multicast */
    struct sim_packet *next_free;
    uint8_t bytes[GLBP_DATAGRAM_MAX];
};

/* One direction from a host to another. */
struct sim_link {
    uint8_t cuts;      /* number of faults that block UDP; 0: open */
    uint8_t http_cuts; /* number of faults that block HTTP */
    uint16_t loss_permille;
    uint32_t delay_ms;         /* added to the network's delay */
    uint64_t clogged_until_ms; /* no packet arrives before this time */
};

struct sim_net {
    struct sim_link *links; /* hosts_n x hosts_n, [from][to] */
    uint32_t delay_ms;      /* of every link */
    uint32_t jitter_ms;     /* maximum random extra delay per packet, which reorders them */
    uint16_t loss_permille;
    uint16_t dup_permille;
    uint16_t flip_permille;
    struct sim_packet *free;

    /* Traffic counters, and the packets recorded for replays. */
    uint64_t sent, delivered;
    uint64_t dropped;  /* by a cut or by loss */
    size_t record_max; /* how many of the latest packets to keep; 0 none */
    struct sim_packet **recorded;
    size_t recorded_n, recorded_cap, recorded_next;
};

struct sim_link *sim_net_link(struct sim_world *world, size_t from, size_t to);

/* Adds or removes one cut in the direction from -> to, for UDP and, with `http`, for probes too. */
void sim_net_cut(struct sim_world *world, size_t from, size_t to, bool http, bool cut);

/* Restores all links, and ends loss, duplication and corruption. Jitter stays. */
void sim_net_heal(struct sim_world *world);

/* When the last packet now in transit arrives; now_ms if there is none. */
uint64_t sim_net_flushed_ms(const struct sim_world *world);

/* How long a new table may need to reach a node: it is announced, requested and sent. */
uint64_t sim_net_table_way_ms(const struct sim_world *world);

/* Carries out one send of a step. */
void sim_net_send(struct sim_host *host, const struct glbp_send *send);

/* Delivers a recorded packet again, to host `to`, or with UINT32_MAX to its original receivers. */
void sim_net_replay(struct sim_world *world, struct sim_packet *packet, uint32_t to);

void sim_packet_release(struct sim_world *world, struct sim_packet *packet);

#endif
