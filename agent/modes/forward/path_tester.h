/* Rule V15: the path test for one group and IP version. Pure: time and received segments are
 * inputs, and segments leave through a callback.
 *
 * Each host plays a client for the others, from its own address. A round has three steps:
 *
 *   direct  A SYN to each host shows whether a port is open there. It is also the control: where
 *           it gets no response, the next step would prove nothing, and is left out.
 *   trial   A SYN to each host, which relays it to its successor like a steered one. The successor
 *           responds directly, and the client sends its ACK to the relaying host.
 *   note    The client reports to each host what it found, in the sequence number of a SYN. That
 *           passes every firewall that the other steps pass.
 *
 * So a host learns about its own path without any other host having to relay. No handshake reaches
 * a gateway: the relaying host drops the ACK, and the client resets the half-open connection.
 *
 * The test needs about 5 s to confirm a fault, and longer for a closed port. It misses a dead
 * default route, one silently dropped port, and filters on the client's address. */
#ifndef GLBP_FORWARD_PATH_TESTER_H
#define GLBP_FORWARD_PATH_TESTER_H

#include "agent/modes/forward/ownership.h"
#include "agent/modes/forward/path_verdict.h"
#include "agent/modes/forward/raw.h"

#define GLBP_PATH_ROUND_MS 1000

/* The marks of test segments, which the nftables rules and the capture filter share. Source ports
 * lie above Linux's ephemeral range. Only a sender on the link can deliver the highest TTL. */
#define GLBP_PATH_FIRST_PORT   61000U
#define GLBP_PATH_WINDOW       3222U
#define GLBP_PATH_TRIAL_WINDOW 3223U
#define GLBP_PATH_ON_LINK_TTL  255U

enum glbp_path_response { GLBP_PATH_SILENCE, GLBP_PATH_ACCEPTED, GLBP_PATH_REFUSED };

/* A SYN that this host sent in the current round. */
struct glbp_path_attempt {
    uint16_t source_port; /* 0: none was sent */
    uint32_t sequence;
    enum glbp_path_response response;
};

/* Sets of ports, with one bit per index in the group's list. */
struct glbp_path_ports {
    uint64_t open, closed;
};

struct glbp_path_host {
    char node[GLBP_NODE_SIZE];
    struct glbp_addr addr; /* its own, of the tested IP version */
    bool has_weight;

    /* What this host found out as a client. */
    struct glbp_path_attempt direct, trial;
    bool reachable;        /* it responded to the latest direct SYN */
    uint64_t refused_once; /* ports that count as closed at the next refusal */
    struct glbp_path_ports ports;

    /* What this host saw of the other's latest trial. */
    struct glbp_path_sighting {
        bool syn_arrived, watched, syn_left, ack_arrived;
    } seen;

    /* What it reported. */
    unsigned tester_rounds; /* above 0 while it runs the test */
    enum glbp_path_state state;
    enum { GLBP_PATH_ROUTE_UNKNOWN, GLBP_PATH_ROUTE_PRESENT, GLBP_PATH_ROUTE_MISSING } route;
    struct glbp_path_ports our_ports;
};

/* Sends a segment to a host's address, or with NULL only as far as this host's switch port.
 * Returns 0 or a negative errno. */
typedef int glbp_path_send_fn(void *ctx, const struct glbp_raw_segment *segment,
                              const struct glbp_addr *hop);

/* The owner sets the first block of fields, and zeroes the rest. */
struct glbp_path_tester {
    struct glbp_addr service; /* a virtual address */
    const struct glbp_ports *ports;
    uint32_t secret; /* random, so that responses are hard to forge */
    glbp_path_send_fn *send;
    void *ctx;

    size_t n, self; /* the hosts of the ring, in its order, and this host in any case */
    struct glbp_path_host hosts[GLBP_ROSTER_MAX];
    bool self_in_ring;
    uint64_t due_ms;
    bool trials_due; /* the next step is the trials, and not a new round */
    size_t port;     /* the index of this round's port */
    bool repeats_port;
    uint32_t attempts;
    bool incomplete;              /* the capture lost segments in this round */
    unsigned watch_rounds;        /* above 0 while outgoing segments must be captured too */
    enum glbp_path_state outcome; /* the best of this round */
    struct glbp_path_verdict verdict;
};

/* Adopts the current ring and weights, and whether this host has a default route. */
void glbp_path_tester_follow(struct glbp_path_tester *test, const struct glbp_roster *roster,
                             const struct glbp_plan *plan, bool has_route);

/* Takes the next step, which is due at test->due_ms. Pass on all captured segments first. */
void glbp_path_tester_step(struct glbp_path_tester *test, uint64_t now_ms);

/* Handles a segment that arrived at the interface, or left it. */
void glbp_path_tester_hear(struct glbp_path_tester *test, const struct glbp_raw_segment *segment,
                           bool outgoing);

/* Call it when the capture has dropped segments, so that missing ones do not count as a fault. */
void glbp_path_tester_overflow(struct glbp_path_tester *test);

/* The ports that are closed at a host although they are open at another. */
uint64_t glbp_path_tester_closed_ports(const struct glbp_path_tester *test, size_t host);

/* True if a host has no default route although another has one. */
bool glbp_path_tester_lacks_route(const struct glbp_path_tester *test, size_t host);

#endif
