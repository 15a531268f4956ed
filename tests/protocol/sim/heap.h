/* The queue of future events, ordered by time. Within a millisecond they are ordered by kind, then
 * by insertion: external calls first, then arrivals, then timers, because an agent reads its socket
 * before a tick. */
#ifndef GLBP_SIM_HEAP_H
#define GLBP_SIM_HEAP_H

#include <stddef.h>
#include <stdint.h>

enum sim_event_kind {
    SIM_CALL,    /* hooks.call(value): the fault schedule, a check, a script */
    SIM_RESUME,  /* a stall ends */
    SIM_DELIVER, /* a packet arrives */
    SIM_PROBED,  /* a probe that the host started completes */
    SIM_HEALTH,  /* the host's checks have a result */
    SIM_DISK,    /* the host's state file is written */
    SIM_WAKE,    /* the group's deadline, unless it has moved since */
};

struct sim_event {
    uint64_t at_ms;
    uint64_t order; /* set by push */
    enum sim_event_kind kind;
    uint32_t host;
    uint32_t life; /* which of the host's processes it is for; 0 any */
    union {
        struct sim_packet *packet;
        struct sim_probe *probe;
        uint64_t value;
    } as;
};

struct sim_heap {
    struct sim_event *events;
    size_t n, cap;
    uint64_t pushed;
};

void sim_heap_push(struct sim_heap *heap, struct sim_event event);

/* Removes the earliest event if it is due by until_ms. Returns false if none is. */
bool sim_heap_pop(struct sim_heap *heap, uint64_t until_ms, struct sim_event *ret);

void sim_heap_fini(struct sim_heap *heap);

#endif
