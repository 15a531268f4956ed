/*
 * The state file's format and I/O. Threading and logging are in state.c.
 *
 * All integers are big-endian.
 *   header  magic "GLBS", format u32, body length u32, SHA-256 of all other bytes
 *   body    node (u8 length, bytes), incarnation u64, group count u32, groups by ascending ID
 *   group   ID u32, highest term u64, drain u8, has manual weight u8, weight u32,
 *           table length u32, output of glbp_table_pack()
 *
 * Format 1 has no drain or weight, and an older table encoding. Decoding migrates it.
 */
#ifndef GLBP_STATE_FILE_H
#define GLBP_STATE_FILE_H

#include "proto/core.h"

#define GLBP_STATE_FILE   "state"
#define GLBP_STATE_FORMAT 2U

struct glbp_state_record {
    uint32_t id;
    uint64_t term;
    struct glbp_commands commands; /* manual drain and weight */
    size_t table_len;
    uint8_t *table; /* packed, on the heap; NULL if there is none */
};

struct glbp_state_content {
    char node[GLBP_NODE_SIZE];
    uint64_t incarnation;
    size_t records_n;
    struct glbp_state_record *records; /* heap, ascending by id */
};

/* The record of a group, or NULL. */
struct glbp_state_record *glbp_state_record_find(const struct glbp_state_content *content,
                                                 uint32_t id);

/* Returns a group's record, adding an empty one if needed, or NULL if out of memory. */
struct glbp_state_record *glbp_state_record_get(struct glbp_state_content *content, uint32_t id);

/* Frees what the content holds and empties it. */
void glbp_state_content_fini(struct glbp_state_content *content);

/*
 * Encodes the body after space for the header, which glbp_state_seal() fills in. Returns *ret_len
 * bytes for the caller to free, or NULL if out of memory.
 */
uint8_t *glbp_state_encode(const struct glbp_state_content *content, size_t *ret_len);

/* Writes the header, checksum included. Returns 0 or GLBP_E_CRYPTO. */
int glbp_state_seal(uint8_t *bytes, size_t len);

/* The format number in the header, or 0 if this is not a state file. */
uint32_t glbp_state_format(const uint8_t *bytes, size_t len);

/*
 * Verifies and decodes a file. Returns 0, GLBP_E_CORRUPT or GLBP_E_FULL (out of memory). Release
 * *ret with glbp_state_content_fini().
 */
int glbp_state_decode(const uint8_t *bytes, size_t len, struct glbp_state_content *ret);

/*
 * Reads dir/state into a buffer that the caller frees. Returns 0 or an errno; EFBIG if it is too
 * large or not a regular file.
 */
int glbp_state_file_read(const char *dir, uint8_t **ret, size_t *ret_len);

/*
 * Replaces dir/state atomically (temporary file, fsync, rename, fsync of the directory), creating
 * the directory (0750) if needed. Returns 0 or an errno. After an error the old file is intact,
 * unless only the last fsync failed.
 */
int glbp_state_file_write(const char *dir, const uint8_t *bytes, size_t len);

#endif
