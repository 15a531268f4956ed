/*
 * Decides when a runner reads and writes its entry (agent/modes/entry/rules.md). Pure: each
 * input carries the monotonic time, and the caller runs the program.
 *
 *   glbp_entry_see()    with every view, and with a new one before glbp_entry_read()
 *   glbp_entry_poll()   true: run `get`, then call glbp_entry_read()
 *   glbp_entry_read()   true: run `set` with `want` at once, then call glbp_entry_wrote()
 */
#ifndef GLBP_ENTRY_DECIDE_H
#define GLBP_ENTRY_DECIDE_H

#include "agent/modes/entry/history.h"

struct glbp_entry_options {
    enum glbp_entry_mode mode;
    uint32_t turn_ms, every_ms;
};

/* The result of the last `get`. The numbers cross the control socket. */
enum glbp_entry_reading { GLBP_READING_UNKNOWN, GLBP_READING_RIGHT, GLBP_READING_WRONG };

/* Why this host does not write an entry that is wrong. */
enum glbp_entry_delay {
    GLBP_DELAY_NONE,
    GLBP_DELAY_TURN,        /* rule E3 */
    GLBP_DELAY_MINORITY,    /* rule E4 */
    GLBP_DELAY_SECOND_READ, /* rule E4 */
    GLBP_DELAY_RIVAL,       /* rule E5 */
    GLBP_DELAY_LONE,        /* rule E6 */
    GLBP_DELAY_UNLABELLED,  /* rule E6 */
    GLBP_DELAY_PROVIDER,    /* rule E7 */
    GLBP_DELAY_GRACE,       /* rule E11 */
};

struct glbp_entry {
    struct glbp_entry_options options;
    enum { GLBP_CALL_NONE, GLBP_CALL_GET, GLBP_CALL_SET } call; /* in progress */
    bool view_changed;                                          /* since the last `get` began */

    uint64_t due_ms;   /* of the next `get` */
    uint32_t retry_ms; /* the next pause while the entry is wrong or unknown */
    uint32_t idle_ms;  /* the next pause while it is right */

    /* Times are GLBP_NEVER_MS while they do not apply. */
    enum glbp_entry_reading reading;
    enum glbp_entry_delay delay;
    bool in_grace;             /* it is wrong because of gateways that may yet recover (rule E11) */
    bool holder_flaps;         /* this host grants the holder no grace (rule E12) */
    uint64_t wrong_since_ms;   /* moves forward by the time during which reads fail */
    uint64_t failing_since_ms; /* the first of consecutive failed reads */
    uint64_t reachable_since_ms; /* the first of consecutive successful reads with this view */

    enum { GLBP_WRITE_NONE, GLBP_WRITE_FAILED, GLBP_WRITE_ACCEPTED, GLBP_WRITE_CONFIRMED } write;
    uint64_t written_ms;
    bool write_unseen; /* since a `set` succeeded, every read has shown the same wrong entry */

    /* For drain --wait (rule E9). */
    unsigned own_writes_pending;   /* writes that name this host, less those that a read has seen */
    uint64_t own_writes_expire_ms; /* after this, none of them is expected to take effect */
    uint64_t vacated_for; /* the drain after which the entry did not name this host, or 0 */

    struct glbp_entry_view view;
    struct glbp_entry_history history;
    struct glbp_values have;    /* as last read */
    struct glbp_values want;    /* for that read */
    struct glbp_values written; /* by the last `set` */
};

void glbp_entry_init(struct glbp_entry *entry, const struct glbp_entry_options *options);

/* Takes the newest view. */
void glbp_entry_see(struct glbp_entry *entry, const struct glbp_entry_view *view, uint64_t now_ms);

/* When glbp_entry_poll() will return true if nothing changes, or GLBP_NEVER_MS. */
uint64_t glbp_entry_deadline_ms(const struct glbp_entry *entry);

/* Returns true if the caller must start `get` now. */
bool glbp_entry_poll(struct glbp_entry *entry, uint64_t now_ms);

/* Takes the result of `get`, or NULL if it failed. Returns true if the caller must start `set`. */
bool glbp_entry_read(struct glbp_entry *entry, const struct glbp_values *have, uint64_t now_ms);

/* Takes the result of `set`. */
void glbp_entry_wrote(struct glbp_entry *entry, bool succeeded, uint64_t now_ms);

/* How long a call may take (rule E7). */
uint32_t glbp_entry_call_limit_ms(const struct glbp_entry_options *options);

/* Whether the entry has been wrong for long enough to warn (rule E10). */
bool glbp_entry_is_overdue(const struct glbp_entry *entry, uint64_t now_ms);

#endif
