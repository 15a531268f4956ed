/* The key chain's use of libcrypto: no failure of a call may leak or accept anything, and all
 * versions must agree. The linker's --wrap routes those calls through this file. */
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "tests/unit/wire/packet.h"

static unsigned calls, failing; /* the call that fails, from 1; 0: none */
static bool like_openssl_3_0_2; /* where EVP_MAC_init() without a key does nothing */

static bool fails(void)
{
    return ++calls == failing;
}

EVP_MAC *__real_EVP_MAC_fetch(OSSL_LIB_CTX *library, const char *name, const char *properties);
EVP_MAC *__wrap_EVP_MAC_fetch(OSSL_LIB_CTX *library, const char *name, const char *properties);
EVP_MAC *__wrap_EVP_MAC_fetch(OSSL_LIB_CTX *library, const char *name, const char *properties)
{
    return fails() ? NULL : __real_EVP_MAC_fetch(library, name, properties);
}

EVP_MAC_CTX *__real_EVP_MAC_CTX_new(EVP_MAC *mac);
EVP_MAC_CTX *__wrap_EVP_MAC_CTX_new(EVP_MAC *mac);
EVP_MAC_CTX *__wrap_EVP_MAC_CTX_new(EVP_MAC *mac)
{
    return fails() ? NULL : __real_EVP_MAC_CTX_new(mac);
}

int __real_EVP_MAC_init(EVP_MAC_CTX *ctx, const uint8_t *key, size_t len, const OSSL_PARAM *params);
int __wrap_EVP_MAC_init(EVP_MAC_CTX *ctx, const uint8_t *key, size_t len, const OSSL_PARAM *params);
int __wrap_EVP_MAC_init(EVP_MAC_CTX *ctx, const uint8_t *key, size_t len, const OSSL_PARAM *params)
{
    if (like_openssl_3_0_2 && key == NULL)
        return 1;
    return fails() ? 0 : __real_EVP_MAC_init(ctx, key, len, params);
}

int __real_EVP_MAC_update(EVP_MAC_CTX *ctx, const uint8_t *data, size_t len);
int __wrap_EVP_MAC_update(EVP_MAC_CTX *ctx, const uint8_t *data, size_t len);
int __wrap_EVP_MAC_update(EVP_MAC_CTX *ctx, const uint8_t *data, size_t len)
{
    return fails() ? 0 : __real_EVP_MAC_update(ctx, data, len);
}

int __real_EVP_MAC_final(EVP_MAC_CTX *ctx, uint8_t *out, size_t *ret_len, size_t cap);
int __wrap_EVP_MAC_final(EVP_MAC_CTX *ctx, uint8_t *out, size_t *ret_len, size_t cap);
int __wrap_EVP_MAC_final(EVP_MAC_CTX *ctx, uint8_t *out, size_t *ret_len, size_t cap)
{
    return fails() ? 0 : __real_EVP_MAC_final(ctx, out, ret_len, cap);
}

static struct glbp_key keys[3];
static void *mem;

static void fill_keys(void)
{
    for (uint32_t i = 0; i < 3; i++) {
        keys[i] = (struct glbp_key){
            .id = 3 - i, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX};
        for (uint32_t at = 0; at < GLBP_KEY_LEN; at++)
            keys[i].bytes[at] = (uint8_t)(i * GLBP_KEY_LEN + at + 1);
    }
    mem = malloc(glbp_keychain_size());
    require(mem != NULL);
    calls = failing = 0;
    like_openssl_3_0_2 = false;
}

/* How many copies of the secrets the chain's storage holds. */
static unsigned count_secrets(void)
{
    unsigned count = 0;
    for (size_t at = 0; at + GLBP_KEY_LEN <= glbp_keychain_size(); at++)
        for (size_t i = 0; i < 3; i++)
            count += memcmp((const uint8_t *)mem + at, keys[i].bytes, GLBP_KEY_LEN) == 0;
    return count;
}

static void free_mem(void)
{
    free(mem);
}

START_TEST(a_libcrypto_failure_creates_no_partial_chain)
{
    struct glbp_keychain *chain = NULL;
    for (failing = 1; failing <= 7; failing++) { /* one fetch, then new and init per key */
        calls = 0;
        require(glbp_keychain_init(mem, "shop", 0, keys, 3, &chain) == GLBP_E_CRYPTO);
        require(chain == NULL && calls == failing);
        ck_assert_uint_eq(count_secrets(), 0);
    }
    calls = 0;
    ck_assert_int_eq(glbp_keychain_init(mem, "shop", 0, keys, 3, &chain), 0);
    ck_assert_uint_eq(calls, 7);
    glbp_keychain_fini(chain);
}
END_TEST

START_TEST(a_libcrypto_failure_fails_both_signing_and_verification)
{
    uint8_t datagram[GLBP_HEADER_LEN + 8] = {}, sealed[sizeof(datagram)];
    struct glbp_keychain *chain = NULL;
    bool is_signed = false;
    ck_assert_int_eq(glbp_keychain_init(mem, "shop", 0, keys, 3, &chain), 0);
    ck_assert_int_gt(glbp_envelope_seal(chain, 1, datagram, 8), 0);
    memcpy(sealed, datagram, sizeof(sealed));
    for (failing = 1; failing <= 5; failing++) { /* init, three updates, final */
        calls = 0;
        require(glbp_envelope_seal(chain, 1, datagram, 8) == GLBP_E_CRYPTO);
        calls = 0;
        require(glbp_envelope_open(chain, 0, sealed, sizeof(sealed), &is_signed) ==
                GLBP_REJECT_BAD_MAC);
        require(!is_signed);
    }
    /* The context still works after those failures. */
    failing = 0;
    ck_assert_int_gt(glbp_envelope_seal(chain, 1, datagram, 8), 0);
    ck_assert_mem_eq(datagram, sealed, sizeof(sealed));
    assert_reason(glbp_envelope_open(chain, 0, sealed, sizeof(sealed), &is_signed), GLBP_ACCEPTED,
                  "afterwards");
    glbp_keychain_fini(chain);
}
END_TEST

START_TEST(openssl_3_0_2_signs_and_verifies_like_later_versions)
{
    uint8_t expected[GLBP_HEADER_LEN + 8] = {}, datagram[sizeof(expected)] = {};
    struct glbp_keychain *chain = NULL;
    bool is_signed = false;
    ck_assert_int_eq(glbp_keychain_init(mem, "shop", 0, keys, 3, &chain), 0);
    ck_assert_int_gt(glbp_envelope_seal(chain, 1, expected, 8), 0);

    like_openssl_3_0_2 = true;
    ck_assert_int_gt(glbp_envelope_seal(chain, 1, datagram, 8), 0);
    ck_assert_mem_eq(datagram, expected, sizeof(expected));
    assert_reason(glbp_envelope_open(chain, 0, expected, sizeof(expected), &is_signed),
                  GLBP_ACCEPTED, "a later version's datagram");
    glbp_keychain_fini(chain);
}
END_TEST

START_TEST(fini_erases_the_secrets)
{
    struct glbp_keychain *chain = NULL;
    ck_assert_int_eq(glbp_keychain_init(mem, "shop", 0, keys, 3, &chain), 0);
    ck_assert_uint_eq(count_secrets(), 3);
    glbp_keychain_fini(chain);
    ck_assert_uint_eq(count_secrets(), 0);
}
END_TEST

Suite *crypto_suite(void)
{
    Suite *suite = suite_create("crypto");
    TCase *tcase = tcase_create("crypto");
    tcase_add_checked_fixture(tcase, fill_keys, free_mem);
    tcase_add_test(tcase, a_libcrypto_failure_creates_no_partial_chain);
    tcase_add_test(tcase, a_libcrypto_failure_fails_both_signing_and_verification);
    tcase_add_test(tcase, openssl_3_0_2_signs_and_verifies_like_later_versions);
    tcase_add_test(tcase, fini_erases_the_secrets);
    suite_add_tcase(suite, tcase);
    return suite;
}
