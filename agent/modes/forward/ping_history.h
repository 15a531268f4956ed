/* Rule V12: what pings show about another host. Pure. Kernels answer pings, and silence is counted
 * in ticks instead of time, so a stalled process on either host raises no alarm. */
#ifndef GLBP_FORWARD_PING_HISTORY_H
#define GLBP_FORWARD_PING_HISTORY_H

#include <stdint.h>

#define GLBP_TICK_MS        30
#define GLBP_SILENT_TICKS   5
#define GLBP_STABLE_TICKS   33
#define GLBP_FILTERED_TICKS 100

enum glbp_ping_state {
    GLBP_PING_UNKNOWN, /* it does not answer reliably, so the table alone decides */
    GLBP_PING_ANSWERING,
    GLBP_PING_SILENT,
    GLBP_PING_UNREACHABLE, /* silent, but other hosts still hear its agent */
};

/* Zeroed at first. */
struct glbp_ping_history {
    enum glbp_ping_state state;
    bool heard;               /* a ping or reply arrived during this tick */
    bool replied;             /* a reply arrived since its last silence */
    uint64_t missed_ticks;    /* consecutive ticks without a packet */
    uint64_t stable_ticks;    /* since its last silence */
    uint64_t silent_ticks;    /* since it left the state ANSWERING, or entered UNKNOWN */
    unsigned forwarder_ticks; /* above 0 while its own pings show that its forwarder runs */
};

/* Records a reply from the host, or a ping from its forwarder. */
void glbp_ping_history_hear(struct glbp_ping_history *pings, bool is_reply);

/* Records that the local agent heard the host's agent age_ms ago. If that was long after the pings
 * failed, they are being filtered. */
void glbp_ping_history_hear_agent(struct glbp_ping_history *pings, uint32_t age_ms, bool direct);

/* Whether to ping in this tick. A host that filters pings gets only one per GLBP_FILTERED_TICKS,
 * which spares its firewall's log and rate limit. */
bool glbp_ping_history_is_due(const struct glbp_ping_history *pings);

/* Ends a tick. */
void glbp_ping_history_tick(struct glbp_ping_history *pings);

#endif
