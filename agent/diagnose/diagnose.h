/* Decides what is wrong. The module is pure: it reads no clock, and logs nothing. */
#ifndef GLBP_DIAGNOSE_H
#define GLBP_DIAGNOSE_H

#include "agent/diagnose/condition.h"
#include "agent/diagnose/facts.h"
#include "agent/diagnose/history.h"

struct glbp_refusals {
    uint64_t n;     /* clients rejected, as of the last diagnosis */
    uint64_t at_ms; /* when that number last rose */
};

/* What a diagnosis remembers about the host for the next one. Zero it before use. */
struct glbp_host_history {
    struct {
        int64_t offset_ms; /* wall clock minus monotonic clock */
        int64_t jump_ms;
        uint64_t jumped_ms;
    } clock;
    struct glbp_refusals limits[GLBP_HTTP_LIMITS];
    struct glbp_refusals exports;
};

struct glbp_diagnosis {
    struct glbp_conditions conditions; /* causes come before their effects */
    size_t missing_n;                  /* the silent peers that belong to no listed member */
    struct glbp_missing_peer missing[GLBP_MISSING_PEERS];
};

/* Ends the check's series of failed runs after a quiet period. Call it for each result. */
void glbp_check_view_expire(struct glbp_check_view *check, uint64_t now_ms);

/* Writes what people call check `index`: its name, preceded by its target if it was given no name.
 * Queries and arguments are left out, since they may hold secrets. Returns `ret`. */
const char *glbp_check_label(const struct glbp_group_section *section, size_t index,
                             char ret[GLBP_SUBJECT_LABEL_SIZE]);

/* Writes the address as in "10.0.0.3 port 3222", for the warning and for the label of
 * glbp_peer_missing. alerts.yml compares that label among agents, also during an upgrade, so the
 * form must not change. Returns `ret`. */
#define GLBP_PEER_LABEL_SIZE (GLBP_ADDR_TEXT_SIZE + sizeof(" port 65535"))
const char *glbp_peer_label(const struct glbp_addr *addr, char ret[GLBP_PEER_LABEL_SIZE]);

/* Remembers the sender of a rejected datagram, in place of the one that was heard longest ago. */
void glbp_rejections_note(struct glbp_rejections *rejections, enum glbp_reject reason,
                          struct glbp_rejected_sender sender);

/* Ends the sender's series of unproven datagrams. Call it when a group accepts a datagram. */
void glbp_rejections_note_accepted(struct glbp_rejections *rejections,
                                   const struct glbp_addr *from);

/* Call it for each hello that is rejected as duplicate_name, with its name and its address. */
void glbp_names_note_duplicate(const struct glbp_group_facts *group, const char *node,
                               const struct glbp_addr *addr, uint64_t now_ms);

/* The flags with which the hellos of that group announce these conditions. */
uint32_t glbp_conditions_flags(const struct glbp_conditions *list, const char *group);

/* Evaluates all conditions. Call glbp_problems_expire() for each group first. */
void glbp_diagnose(const struct glbp_facts *facts, struct glbp_host_history *history,
                   struct glbp_diagnosis *ret);

#endif
