/* Writes and verifies the header of a datagram: magic, key id and MAC. */
#include "proto/wire/envelope.h"

#include <openssl/crypto.h>
#include <string.h>

#include "proto/wire/bytes.h"
#include "proto/wire/keychain.h"

static const uint8_t MAGIC[4] = {'G', 'L', 'B', '2'};
#define KEY_ID_AT 4

static_assert(GLBP_MAC_AT + GLBP_MAC_LEN == GLBP_HEADER_LEN, "the MAC ends the header");

int glbp_envelope_seal(const struct glbp_keychain *chain, uint32_t id, uint8_t *datagram,
                       size_t payload_len)
{
    GLBP_ASSERT(payload_len <= GLBP_PAYLOAD_MAX);
    size_t len = GLBP_HEADER_LEN + payload_len;
    memset(datagram, 0, GLBP_HEADER_LEN); /* key id and MAC stay 0 when it is unsigned */
    memcpy(datagram, MAGIC, sizeof MAGIC);
    if (id == 0)
        return (int)len;
    const struct glbp_chain_key *key = glbp_keychain_key(chain, id);
    if (key == NULL)
        return GLBP_E_ARG;
    for (size_t i = 0; i < 4; i++)
        datagram[KEY_ID_AT + i] = (uint8_t)(id >> (24 - 8 * i) & 0xff);
    if (glbp_keychain_mac(chain, key, datagram, len, datagram + GLBP_MAC_AT) != 0)
        return GLBP_E_CRYPTO;
    return (int)len;
}

/* With key id 0 the MAC must be all zeros, so that every bit of a header is checked. */
static enum glbp_reject open_unsigned(const struct glbp_keychain *chain, const uint8_t *datagram)
{
    static const uint8_t zero[GLBP_MAC_LEN];

    if (chain->n > 0 && chain->mode == GLBP_AUTH_ENFORCE)
        return GLBP_REJECT_UNSIGNED;
    bool is_zero = memcmp(datagram + GLBP_MAC_AT, zero, sizeof zero) == 0;
    return is_zero ? GLBP_ACCEPTED : GLBP_REJECT_BAD_MAC;
}

/* Verifies the MAC, in constant time, before any of the payload is parsed. */
static enum glbp_reject open_signed(struct glbp_keychain *chain, uint64_t wall_ms, uint32_t id,
                                    const uint8_t *datagram, size_t len)
{
    const struct glbp_chain_key *key;
    enum glbp_reject reason = glbp_keychain_find(chain, wall_ms, id, &key);
    if (reason != GLBP_ACCEPTED)
        return reason;
    uint8_t mac[GLBP_MAC_LEN];
    /* A failure in libcrypto rejects the datagram too. */
    if (glbp_keychain_mac(chain, key, datagram, len, mac) != 0 ||
        CRYPTO_memcmp(datagram + GLBP_MAC_AT, mac, sizeof mac) != 0)
        return GLBP_REJECT_BAD_MAC;
    return GLBP_ACCEPTED;
}

uint32_t glbp_envelope_key_id(const uint8_t *datagram, size_t len)
{
    return len < GLBP_HEADER_LEN ? 0 : (uint32_t)glbp_be_load(datagram + KEY_ID_AT, 4);
}

enum glbp_reject glbp_envelope_open(struct glbp_keychain *chain, uint64_t wall_ms,
                                    const uint8_t *datagram, size_t len, bool *ret_signed)
{
    /* Cheapest checks first, so that a flood of garbage costs no MAC computations. */
    if (len < GLBP_HEADER_LEN || len > GLBP_DATAGRAM_MAX)
        return GLBP_REJECT_LENGTH;
    if (memcmp(datagram, MAGIC, sizeof MAGIC) != 0)
        return GLBP_REJECT_MAGIC;
    uint32_t id = glbp_envelope_key_id(datagram, len);
    enum glbp_reject reason =
        id == 0 ? open_unsigned(chain, datagram) : open_signed(chain, wall_ms, id, datagram, len);
    if (reason == GLBP_ACCEPTED)
        *ret_signed = id != 0;
    return reason;
}
