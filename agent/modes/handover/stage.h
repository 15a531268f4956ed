/* Decides when a group needs a reload of nginx, and the grace period that its hello asks for. Pure.
 */
#ifndef GLBP_HANDOVER_STAGE_H
#define GLBP_HANDOVER_STAGE_H

#include "agent/modes/forward/holders.h"
#include "agent/modes/handover/link.h"
#include "agent/modes/handover/outage.h"
#include "proto/core.h"

enum glbp_handover_stage {
    GLBP_STAGE_IDLE,    /* the gateway has not been in rotation since the agent or nginx started */
    GLBP_STAGE_SERVING, /* pages may be connected to nginx's current workers */
    GLBP_STAGE_DUE,     /* a reload is requested */
    GLBP_STAGE_DONE,    /* nginx has reloaded, and no page has come since */
};

/* One for each group; zeroed at first. */
struct glbp_handover {
    enum glbp_handover_stage stage;
    struct glbp_handover_request request; /* the last one */
    bool repeats; /* clients still had this host in their DNS caches at that time (rule H3) */
    struct glbp_outage outage;
    uint64_t reports_before; /* `reports` when the table last sent new connections here */
};

/* The state of the agent. Pointers are borrowed. */
struct glbp_handover_facts {
    const struct glbp_table *table; /* NULL unless a leader has confirmed it lately */
    const char *node;
    const struct glbp_report *report;   /* this host's hello */
    enum glbp_grace checks_grace;       /* what the checks that are down ask for */
    const struct glbp_holders *holders; /* NULL: no forwarder is running */
    uint64_t reports; /* how often the forwarder has reported; each response has the table */
    bool cached;      /* an entry with a TTL may still lead clients here */
    const struct glbp_handover_link *link;
    uint32_t wait_ms; /* for a failure that may be brief (rule H9) */
    uint64_t now_ms;
    uint64_t next_request; /* higher than the number of any earlier request */
};

void glbp_handover_update(struct glbp_handover *handover, const struct glbp_handover_facts *facts);

/* Call this for each drain command. */
void glbp_handover_note_drain(struct glbp_handover *handover);

/* The grace period to ask for if the gateway fails (rule H5). */
enum glbp_grace glbp_handover_grace(const struct glbp_handover *handover,
                                    const struct glbp_handover_link *link);

/* Whether `drain --wait` must wait for a reload (rule H7). */
bool glbp_handover_is_pending(const struct glbp_handover *handover,
                              const struct glbp_handover_link *link);

#endif
