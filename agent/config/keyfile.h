/* Key files: 64 hex digits, readable by their owner and group only. */
#ifndef GLBP_KEYFILE_H
#define GLBP_KEYFILE_H

#include "proto/wire/envelope.h"

/*
 * Reads a key into `ret`, leaving no other copy in memory. Returns NULL, or an error message that
 * continues the file's path: "cannot be opened: ...". The message may be stored in `buf`, which has
 * GLBP_KEYFILE_WHY_SIZE bytes.
 */
/* For messages that show how to name a key. */
#define GLBP_KEYS_EXAMPLE "\"keys\": [ { \"id\": 1, \"file\": \"/etc/glbpd/key\" } ]"

#define GLBP_KEYFILE_WHY_SIZE 160
const char *glbp_keyfile_read(const char *path, uint8_t ret[GLBP_KEY_LEN], char *buf);

#endif
