/* Signs and verifies datagrams with a chain of keys.
 *
 * The 40-byte header ends with HMAC-SHA-256(key, cluster name | 0 | magic | key id | payload),
 * which is compared in constant time before the payload is parsed. */
#ifndef GLBP_ENVELOPE_H
#define GLBP_ENVELOPE_H

#include "proto/types.h"
#include "proto/wire/reject.h"

#define GLBP_KEYS_MAX 16
#define GLBP_KEY_LEN  32

enum glbp_auth_mode {
    GLBP_AUTH_ENFORCE = 0,
    GLBP_AUTH_PERMISSIVE = 1,
};

/* A signing key, and when it is valid, in wall clock ms since 1970. A window includes `from` and
 * excludes `until`; 0 and UINT64_MAX leave a side open. */
struct glbp_key {
    uint32_t id; /* at least 1; on the wire, 0 means unsigned */
    uint8_t bytes[GLBP_KEY_LEN];
    uint64_t accept_from_ms, accept_until_ms;
    uint64_t send_from_ms, send_until_ms;
};

struct glbp_keychain; /* owns one libcrypto context per key, until glbp_keychain_fini() */

/* The bytes of storage that glbp_keychain_init() needs, aligned like max_align_t. */
size_t glbp_keychain_size(void);

/* Creates a chain of n keys in the caller's storage `mem`. The keys may be in any order, but need
 * distinct ids above 0 and non-empty windows. With n = 0, datagrams are sent and accepted unsigned.
 * The secrets are copied into the chain; the caller erases its own copy. Returns 0, GLBP_E_ARG or
 * GLBP_E_CRYPTO. */
int glbp_keychain_init(void *mem, const char *cluster, enum glbp_auth_mode mode,
                       const struct glbp_key *keys, size_t n, struct glbp_keychain **ret);

/* Frees the contexts and erases the secrets. Accepts NULL. */
void glbp_keychain_fini(struct glbp_keychain *chain);

/* Which key signs now (rule T10). Of the keys in their send windows, that is the newest up to
 * `newest`, which comes from glbp_group_newest_key(), or else the oldest.
 *
 * If no key is in its window, the one that expired last stays in use, or else the one that starts
 * first. The matching `_stale` flag is then set, so that the agent can warn. */
struct glbp_keychain_status {
    uint32_t send_id; /* 0: sends unsigned */
    bool send_stale;
    bool accept_stale;
};
void glbp_keychain_status(const struct glbp_keychain *chain, uint64_t wall_ms, uint32_t newest,
                          struct glbp_keychain_status *ret);

/* Lists the key ids with which to send one payload, a datagram each; 0 means unsigned (rule T10).
 * `every_key` comes from the struct glbp_send. Returns their number, at least 1. */
#define GLBP_SENDERS_MAX (GLBP_KEYS_MAX + 1)
size_t glbp_keychain_senders(const struct glbp_keychain *chain, uint64_t wall_ms, uint32_t newest,
                             bool every_key, uint32_t ret[GLBP_SENDERS_MAX]);

/* Writes the header for a payload that is already at datagram + GLBP_HEADER_LEN. `id` comes from
 * glbp_keychain_senders(). Returns the datagram's length, GLBP_E_ARG or GLBP_E_CRYPTO. */
int glbp_envelope_seal(const struct glbp_keychain *chain, uint32_t id, uint8_t *datagram,
                       size_t payload_len);

/* The key id in a datagram's header, unverified. 0 if it is unsigned, or too short for a header. */
uint32_t glbp_envelope_key_id(const uint8_t *datagram, size_t len);

/* Checks length, magic, key id, key window and MAC, cheapest first. On GLBP_ACCEPTED, the payload
 * starts at datagram + GLBP_HEADER_LEN, and *ret_signed is true if it was signed. */
enum glbp_reject glbp_envelope_open(struct glbp_keychain *chain, uint64_t wall_ms,
                                    const uint8_t *datagram, size_t len, bool *ret_signed);

#endif
