/* What the state tests share: a temporary directory, a captured log and a sample table. */
#ifndef GLBP_STATE_TEST_H
#define GLBP_STATE_TEST_H

#include <check.h>
#include <stdint.h>

#include "agent/state/state.h"

#define STATE_WALL_MS UINT64_C(1796000000000)

/* ---- a temporary directory per test ---- */

extern char fixture_dir[];
extern char fixture_file_path[64]; /* the state file */
extern char fixture_temp_path[64]; /* its temporary file */
void fixture_make_dir(void);
void fixture_remove_dir(void);

/* Redirects the log to a file, in which fixture_log_count() counts the occurrences of a string. */
void fixture_capture_log(void);
size_t fixture_log_count(const char *word);

/* ---- a store in that directory ---- */

/* Opens the store as node bff-1. */
struct glbp_state_store *fixture_open(uint64_t wall_ms);

/* A table with two gateways in static storage, which the next call overwrites. */
struct glbp_table fixture_table(uint64_t term, uint64_t version);
void fixture_put(struct glbp_state_store *store, uint32_t group, uint64_t term, uint64_t version);

/* An empty table with room for 8 gateways. */
struct glbp_table fixture_storage(void);

/* The version of the table that the store loaded, or 0. */
uint64_t fixture_loaded_version(const struct glbp_state_store *store, uint32_t group);

/* Waits until both counters reach the given values and the last write's errno is `error`. */
void fixture_await(struct glbp_state_store *store, uint64_t writes, uint64_t failures, int error);

/* A valid state file of node bff-1 with incarnation STATE_WALL_MS. The caller frees it. */
uint8_t *state_sealed(size_t *ret_len);

TCase *state_disk_tests(void);
TCase *state_file_tests(void);

#endif
