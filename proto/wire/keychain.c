/* Holds the signing keys, selects among them by id and time, and computes MACs. */
#include "proto/wire/keychain.h"

#include <string.h>

#include <openssl/core.h>
#include <openssl/core_names.h>
#include <openssl/crypto.h>

/* Windows are in wall clock time. A wrong clock must not cut a host off, so choose() and
 * is_fallback() fall back to a key outside its window. */
static bool in_window(const struct glbp_key_window *window, uint64_t wall_ms)
{
    return window->from_ms <= wall_ms && wall_ms < window->until_ms;
}

static const struct glbp_key_window *window_of(const struct glbp_chain_key *key, bool send)
{
    return send ? &key->send : &key->accept;
}

/* True if `a` is the better fallback. The window that ended last is best. If none has ended, as on
 * a host whose clock is far behind, the one that starts first is. */
static bool is_better_fallback(const struct glbp_key_window *a, const struct glbp_key_window *b,
                               uint64_t wall_ms)
{
    bool a_ended = a->until_ms <= wall_ms, b_ended = b->until_ms <= wall_ms;

    if (a_ended != b_ended)
        return a_ended;
    return a_ended ? a->until_ms > b->until_ms : a->from_ms < b->from_ms;
}

/* Of the keys in their windows, returns the highest id up to `newest`, or else the lowest. If there
 * is none, returns the best fallback and sets *ret_stale. NULL if the chain is empty. */
static const struct glbp_chain_key *choose(const struct glbp_keychain *chain, bool send,
                                           uint64_t wall_ms, uint32_t newest, bool *ret_stale)
{
    const struct glbp_chain_key *best = NULL;
    const struct glbp_chain_key *last = NULL;
    for (size_t i = 0; i < chain->n; i++) {
        const struct glbp_chain_key *key = &chain->keys[i];
        if (in_window(window_of(key, send), wall_ms) && (best == NULL || key->id <= newest))
            best = key;
        if (last == NULL ||
            is_better_fallback(window_of(key, send), window_of(last, send), wall_ms))
            last = key;
    }
    *ret_stale = best == NULL && last != NULL;
    return best != NULL ? best : last;
}

size_t glbp_keychain_size(void)
{
    return sizeof(struct glbp_keychain);
}

/* Each key gets its own context, so that none is created for a datagram. */
static EVP_MAC_CTX *mac_new(EVP_MAC *hmac, const uint8_t *bytes)
{
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {
        {OSSL_MAC_PARAM_DIGEST, OSSL_PARAM_UTF8_STRING, digest, sizeof digest - 1, 0},
        {NULL, 0, NULL, 0, 0},
    };
    EVP_MAC_CTX *mac = EVP_MAC_CTX_new(hmac);
    if (mac == NULL)
        return NULL;
    if (EVP_MAC_init(mac, bytes, GLBP_KEY_LEN, params) != 1) {
        EVP_MAC_CTX_free(mac);
        return NULL;
    }
    return mac;
}

static bool keys_valid(const struct glbp_key *keys, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (keys[i].id == 0 || keys[i].accept_from_ms >= keys[i].accept_until_ms ||
            keys[i].send_from_ms >= keys[i].send_until_ms)
            return false;
        for (size_t j = 0; j < i; j++)
            if (keys[j].id == keys[i].id)
                return false;
    }
    return true;
}

static int insert(struct glbp_keychain *chain, EVP_MAC *hmac, const struct glbp_key *key)
{
    EVP_MAC_CTX *mac = mac_new(hmac, key->bytes);
    size_t at = chain->n;

    if (mac == NULL)
        return GLBP_E_CRYPTO;
    /* choose() relies on ascending ids. */
    for (; at > 0 && chain->keys[at - 1].id > key->id; at--)
        chain->keys[at] = chain->keys[at - 1];
    chain->keys[at] = (struct glbp_chain_key){
        .id = key->id,
        .accept = {key->accept_from_ms, key->accept_until_ms},
        .send = {key->send_from_ms, key->send_until_ms},
        .mac = mac,
    };
    memcpy(chain->keys[at].bytes, key->bytes, GLBP_KEY_LEN);
    chain->n++;
    return 0;
}

static int insert_all(struct glbp_keychain *chain, const struct glbp_key *keys, size_t n)
{
    EVP_MAC *hmac = EVP_MAC_fetch(NULL, "HMAC", NULL);
    int result = 0;

    if (hmac == NULL)
        return GLBP_E_CRYPTO;
    for (size_t i = 0; i < n && result == 0; i++)
        result = insert(chain, hmac, &keys[i]);
    EVP_MAC_free(hmac); /* each context keeps its own reference */
    return result;
}

int glbp_keychain_init(void *mem, const char *cluster, enum glbp_auth_mode mode,
                       const struct glbp_key *keys, size_t n, struct glbp_keychain **ret)
{
    struct glbp_keychain *chain = mem;

    /* An empty window is a configuration error: the key would never be used. */
    if (n > GLBP_KEYS_MAX || strlen(cluster) > GLBP_CLUSTER_MAX || !keys_valid(keys, n))
        return GLBP_E_ARG;
    memset(chain, 0, sizeof *chain);
    chain->mode = mode;
    chain->label_len = strlen(cluster) + 1;
    memcpy(chain->label, cluster, chain->label_len);
    if (n > 0 && insert_all(chain, keys, n) != 0) {
        glbp_keychain_fini(chain);
        return GLBP_E_CRYPTO;
    }
    *ret = chain;
    return 0;
}

void glbp_keychain_fini(struct glbp_keychain *chain)
{
    if (chain == NULL)
        return;
    for (size_t i = 0; i < chain->n; i++)
        EVP_MAC_CTX_free(chain->keys[i].mac);
    OPENSSL_cleanse(chain, sizeof *chain);
}

/* True without keys, or in permissive mode while another node has none (rule T10). */
static bool sends_unsigned(const struct glbp_keychain *chain, uint32_t newest)
{
    return chain->n == 0 || (newest == 0 && chain->mode == GLBP_AUTH_PERMISSIVE);
}

void glbp_keychain_status(const struct glbp_keychain *chain, uint64_t wall_ms, uint32_t newest,
                          struct glbp_keychain_status *ret)
{
    memset(ret, 0, sizeof *ret);
    (void)choose(chain, false, wall_ms, newest, &ret->accept_stale);
    if (!sends_unsigned(chain, newest))
        ret->send_id = choose(chain, true, wall_ms, newest, &ret->send_stale)->id;
}

size_t glbp_keychain_senders(const struct glbp_keychain *chain, uint64_t wall_ms, uint32_t newest,
                             bool every_key, uint32_t ret[GLBP_SENDERS_MAX])
{
    struct glbp_keychain_status status;
    size_t n = 0;
    if (every_key && chain->mode == GLBP_AUTH_PERMISSIVE)
        ret[n++] = 0;
    for (size_t i = 0; every_key && i < chain->n; i++)
        if (in_window(&chain->keys[i].send, wall_ms))
            ret[n++] = chain->keys[i].id;
    if (n > 0)
        return n;
    glbp_keychain_status(chain, wall_ms, newest, &status);
    ret[0] = status.send_id;
    return 1;
}

const struct glbp_chain_key *glbp_keychain_key(const struct glbp_keychain *chain, uint32_t id)
{
    for (size_t i = 0; i < chain->n; i++)
        if (chain->keys[i].id == id)
            return &chain->keys[i];
    return NULL;
}

/* True if the key stays in use because none is in its window. The fallback for sending counts too,
 * so that whatever a node with the same chain sends is accepted. */
static bool is_fallback(const struct glbp_keychain *chain, const struct glbp_chain_key *key,
                        uint64_t wall_ms)
{
    bool stale;
    return (choose(chain, false, wall_ms, 0, &stale) == key && stale) ||
           (choose(chain, true, wall_ms, 0, &stale) == key && stale);
}

enum glbp_reject glbp_keychain_find(const struct glbp_keychain *chain, uint64_t wall_ms,
                                    uint32_t id, const struct glbp_chain_key **ret)
{
    const struct glbp_chain_key *key = glbp_keychain_key(chain, id);
    if (key == NULL)
        return GLBP_REJECT_KEY_UNKNOWN;
    if (!in_window(&key->accept, wall_ms) && !is_fallback(chain, key, wall_ms))
        return GLBP_REJECT_KEY_TIME;
    *ret = key;
    return GLBP_ACCEPTED;
}

int glbp_keychain_mac(const struct glbp_keychain *chain, const struct glbp_chain_key *key,
                      const uint8_t *datagram, size_t len, uint8_t ret[GLBP_MAC_LEN])
{
    size_t mac_len = 0;
    /* Before OpenSSL 3.0.3, EVP_MAC_init() restarts the context only if it gets the key again. */
    if (EVP_MAC_init(key->mac, key->bytes, GLBP_KEY_LEN, NULL) != 1 ||
        EVP_MAC_update(key->mac, (const uint8_t *)chain->label, chain->label_len) != 1 ||
        EVP_MAC_update(key->mac, datagram, GLBP_MAC_AT) != 1 ||
        EVP_MAC_update(key->mac, datagram + GLBP_HEADER_LEN, len - GLBP_HEADER_LEN) != 1 ||
        EVP_MAC_final(key->mac, ret, &mac_len, GLBP_MAC_LEN) != 1 || mac_len != GLBP_MAC_LEN)
        return GLBP_E_CRYPTO;
    return 0;
}
