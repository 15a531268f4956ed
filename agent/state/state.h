/*
 * Persists the state that must survive a restart.
 *
 * The file `state` in state_dir holds the incarnation and, per group, the highest term, the
 * operator's drain and weight (rule G3) and the last table. A writer thread replaces it atomically,
 * so the protocol thread never waits for the disk and an interrupted write leaves the old file.
 * Updates made during a write are coalesced. A failed write is retried every 5 s, and logged when
 * the error changes. The protocol stays correct if the file is missing, damaged or another node's.
 */
#ifndef GLBP_STATE_H
#define GLBP_STATE_H

#include "agent/state/run_marker.h"
#include "proto/core.h"

struct glbp_state_store;

/*
 * Loads the state file and starts the writer thread, which creates `dir` (0750) if needed. The new
 * incarnation is max(wall_ms, stored incarnation + 1). Waits up to 0.5 s for it to be written, so
 * that it is on disk before any peer sees it.
 *
 *   dir      copied; NULL disables persistence, but all functions still work
 *   node     copied; a file written by another node is ignored
 *   wall_ms  now; an incarnation or term too far ahead of it is ignored (rule T9)
 *
 * Returns NULL only if out of memory. Problems with the directory or file are logged as STATE
 * warnings. This blocks on the disk, so call it before the loop runs.
 */
struct glbp_state_store *glbp_state_open(const char *dir, const char *node, uint64_t wall_ms);

/* The incarnation to start every group with. */
uint64_t glbp_state_incarnation(const struct glbp_state_store *store);

/* Has the run marker kept until glbp_state_stop(), and returns how the previous run ended. Call it
 * once startup has succeeded, so that a failed start leaves the marker alone. */
enum glbp_last_exit glbp_state_mark_running(struct glbp_state_store *store);

/* A group's highest term as loaded at startup, or 0. */
uint64_t glbp_state_term(const struct glbp_state_store *store, uint32_t group_id);

/* A group's manual drain and weight as loaded at startup; all zero if there were none. */
struct glbp_commands glbp_state_commands(const struct glbp_state_store *store, uint32_t group_id);

/*
 * Decodes a group's table as loaded at startup. `cap` is the capacity of ret->gateways. Returns
 * false if there is no table or it does not fit; only that array may then have changed.
 */
bool glbp_state_table(const struct glbp_state_store *store, uint32_t group_id, size_t cap,
                      struct glbp_table *ret);

/*
 * Queues a copy of a group's state for writing, without waiting. Does nothing if the incarnation,
 * term, commands and stamp are unchanged, so it may be called after every step. The file stores the
 * highest incarnation of all groups. A `table` with term 0 leaves the stored table in place.
 * Protocol thread only.
 */
void glbp_state_put(struct glbp_state_store *store, uint32_t group_id,
                    const struct glbp_group_status *status, const struct glbp_table *table);

/* Write statistics for /status and /metrics. Any thread may request them. */
struct glbp_state_status {
    int error; /* errno of the last write, or 0 if it succeeded */
    uint64_t writes;
    uint64_t failures;
};
void glbp_state_status(struct glbp_state_store *store, struct glbp_state_status *ret);

/*
 * Writes pending changes, stops the thread and frees `store`, which may be NULL. If the disk hangs,
 * gives up after 1 s and leaks the thread and the memory.
 */
void glbp_state_stop(struct glbp_state_store *store);

#endif
