/* Replaces proto/wire/envelope.c and keychain.c, which would need a 32-bit libcrypto. A program
 * that tries to sign exits with status 77, which `run` treats as a skip. */
#include "proto/wire/envelope.h"

#include <stdio.h>
#include <stdlib.h>

#define SIGNS 77

size_t glbp_keychain_size(void)
{
    return sizeof(max_align_t);
}

int glbp_keychain_init(void *mem, const char *cluster, enum glbp_auth_mode mode,
                       const struct glbp_key *keys, size_t n, struct glbp_keychain **ret)
{
    (void)mem;
    (void)cluster;
    (void)mode;
    (void)keys;
    (void)n;
    (void)ret;
    fputs("it signs for real, and there is no MAC in this build\n", stderr);
    exit(SIGNS);
}

void glbp_keychain_fini(struct glbp_keychain *chain)
{
    (void)chain;
}

size_t glbp_keychain_senders(const struct glbp_keychain *chain, uint64_t wall_ms, uint32_t newest,
                             bool every_key, uint32_t ret[GLBP_SENDERS_MAX])
{
    (void)chain;
    (void)wall_ms;
    (void)newest;
    (void)every_key;
    ret[0] = 0;
    return 1;
}

int glbp_envelope_seal(const struct glbp_keychain *chain, uint32_t id, uint8_t *datagram,
                       size_t payload_len)
{
    (void)chain;
    (void)id;
    (void)datagram;
    (void)payload_len;
    return GLBP_E_CRYPTO;
}

enum glbp_reject glbp_envelope_open(struct glbp_keychain *chain, uint64_t wall_ms,
                                    const uint8_t *datagram, size_t len, bool *ret_signed)
{
    (void)chain;
    (void)wall_ms;
    (void)datagram;
    (void)len;
    (void)ret_signed;
    return GLBP_REJECT_BAD_MAC;
}
