/* The internals of a key chain, shared with envelope.c. */
#ifndef GLBP_KEYCHAIN_H
#define GLBP_KEYCHAIN_H

#include <openssl/evp.h>

#include "proto/wire/envelope.h"

#define GLBP_MAC_AT  8 /* offset in the header, after magic and key id */
#define GLBP_MAC_LEN 32

/* Wall-clock ms; `until` is excluded. */
struct glbp_key_window {
    uint64_t from_ms, until_ms;
};

/* The secret is in `bytes` and in `mac`. glbp_keychain_fini() erases both. */
struct glbp_chain_key {
    uint32_t id;
    struct glbp_key_window accept, send;
    uint8_t bytes[GLBP_KEY_LEN];
    EVP_MAC_CTX *mac;
};

struct glbp_keychain {
    enum glbp_auth_mode mode;
    size_t label_len; /* with its zero byte, which is hashed too */
    char label[GLBP_CLUSTER_SIZE];
    size_t n;
    struct glbp_chain_key keys[GLBP_KEYS_MAX]; /* ascending by id */
};

/* The key with this id, regardless of its windows, or NULL. */
const struct glbp_chain_key *glbp_keychain_key(const struct glbp_keychain *chain, uint32_t id);

/* Finds the key for a received datagram. Returns GLBP_ACCEPTED, GLBP_REJECT_KEY_UNKNOWN, or
 * GLBP_REJECT_KEY_TIME if the key is outside its accept window and is not the fallback. */
enum glbp_reject glbp_keychain_find(const struct glbp_keychain *chain, uint64_t wall_ms,
                                    uint32_t id, const struct glbp_chain_key **ret);

/* HMAC-SHA-256 over label, zero, the datagram's magic and key id, and its payload.
 * Returns 0 or GLBP_E_CRYPTO. */
int glbp_keychain_mac(const struct glbp_keychain *chain, const struct glbp_chain_key *key,
                      const uint8_t *datagram, size_t len, uint8_t ret[GLBP_MAC_LEN]);

#endif
