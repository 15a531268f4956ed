/* The three parts of unit-state, and what they share: a directory, a log that is read back, a table
 * to keep. */
#ifndef GLBP_STATE_TEST_H
#define GLBP_STATE_TEST_H

#include <check.h>
#include <stdint.h>

#include "agent/state/state.h"

#define STATE_WALL_MS UINT64_C(1796000000000)

/* ---- a directory of its own for each test ---- */

extern char rig_dir[];
extern char rig_file_path[64]; /* of the state file in it */
extern char rig_temp_path[64]; /* of the one that is being written */
void rig_make_dir(void);
void rig_remove_dir(void);

/* The log goes to a file from here on; rig_said() counts a word in it. */
void rig_catch_log(void);
size_t rig_said(const char *word);

/* ---- a store in it ---- */

/* Of node bff-1. */
struct glbp_state_store *rig_open(uint64_t wall_ms);

/* Two gateways; the next call overwrites them. */
struct glbp_table rig_table(uint64_t term, uint64_t version);
void rig_put(struct glbp_state_store *store, uint32_t group, uint64_t term, uint64_t version);

/* Room for 8 gateways. */
struct glbp_table rig_storage(void);

/* Of the table that was kept; 0 none. */
uint64_t rig_kept_version(const struct glbp_state_store *store, uint32_t group);

/* Waits for so many writes and failures, and for this error. */
void rig_await(struct glbp_state_store *store, uint64_t writes, uint64_t failures, int error);

/* A good file of node bff-1 with that incarnation; heap. */
uint8_t *state_sealed(size_t *ret_len);

/* Disks; the bytes and the file, without the store. */
TCase *state_disk_tests(void);
TCase *state_file_tests(void);

#endif
