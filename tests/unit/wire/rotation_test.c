/* Key rotation: three nodes add a new key and remove the old one, in every order. Each must accept
 * the others' datagrams throughout. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/wire/packet.h"

#define NODES   3
#define NOW_MS  UINT64_C(1796000000000)
#define HOUR_MS UINT64_C(3600000)

static const uint8_t orders[][NODES] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2},
                                        {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};

static struct glbp_key key_of(uint32_t id)
{
    struct glbp_key key = {.id = id, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX};
    memset(key.bytes, (int)id, sizeof(key.bytes));
    return key;
}

static struct glbp_keychain *chain_of(const struct glbp_key *keys, size_t n)
{
    struct glbp_keychain *chain = NULL;
    void *mem = malloc(glbp_keychain_size());
    require(mem != NULL);
    require(glbp_keychain_init(mem, "shop", GLBP_AUTH_ENFORCE, keys, n, &chain) == 0);
    return chain;
}

static void drop(struct glbp_keychain *chain)
{
    glbp_keychain_fini(chain);
    free(chain);
}

/* The chain at a stage of rotation: 0 the old key, 1 both keys, 2 the new key. */
static struct glbp_keychain *staged(unsigned stage)
{
    struct glbp_key keys[] = {key_of(1), key_of(2)};
    return stage == 2 ? chain_of(&keys[1], 1) : chain_of(keys, 1 + stage);
}

static enum glbp_reject from_to(struct glbp_keychain *from, uint64_t from_ms, uint32_t newest,
                                struct glbp_keychain *to, uint64_t to_ms)
{
    static const uint8_t payload[] = {'h', 'e', 'l', 'l', 'o'};
    uint8_t datagram[GLBP_HEADER_LEN + sizeof(payload)] = {};
    bool is_signed = false;
    memcpy(datagram + GLBP_HEADER_LEN, payload, sizeof(payload));
    uint32_t keys[GLBP_SENDERS_MAX];
    require(glbp_keychain_senders(from, from_ms, newest, false, keys) == 1);
    require(glbp_envelope_seal(from, keys[0], datagram, sizeof(payload)) == (int)sizeof(datagram));
    return glbp_envelope_open(to, to_ms, datagram, sizeof(datagram), &is_signed);
}

/* Adds the new key in the node order by_step[0], then removes the old one in by_step[1]. */
static void rotate(const uint8_t *const by_step[2])
{
    struct glbp_keychain *nodes[NODES] = {staged(0), staged(0), staged(0)};
    for (unsigned step = 0; step < 2 * NODES; step++) {
        size_t k = by_step[step / NODES][step % NODES];
        uint32_t newest = step < NODES - 1 ? 1 : 2; /* the newest common key (rule T10) */
        drop(nodes[k]);
        nodes[k] = staged(step / NODES + 1);
        for (size_t pair = 0; pair < NODES * NODES; pair++)
            ck_assert_int_eq(
                from_to(nodes[pair / NODES], NOW_MS, newest, nodes[pair % NODES], NOW_MS),
                GLBP_ACCEPTED);
    }
    for (size_t k = 0; k < NODES; k++)
        drop(nodes[k]);
}

START_TEST(rotation_works_in_every_order)
{
    for (size_t mix = 0; mix < 6 * 6; mix++) {
        const uint8_t *const by_step[] = {orders[mix / 6], orders[mix % 6]};
        rotate(by_step);
    }
}
END_TEST

/* Rotation by time windows, with one clock 48 hours behind. It works because the accept windows
 * extend further than that beyond the send windows. */
START_TEST(rotation_tolerates_a_clock_two_days_behind)
{
    struct glbp_key keys[] = {key_of(1), key_of(2)};
    keys[0].send_until_ms = NOW_MS;
    keys[0].accept_until_ms = NOW_MS + 72 * HOUR_MS;
    keys[1].accept_from_ms = NOW_MS - 72 * HOUR_MS;
    keys[1].send_from_ms = NOW_MS;
    struct glbp_keychain *chain = chain_of(keys, 2);
    for (uint64_t hour = 0; hour < 240; hour++) {
        uint64_t wall_ms = NOW_MS - 120 * HOUR_MS + hour * HOUR_MS;
        ck_assert_int_eq(from_to(chain, wall_ms - 48 * HOUR_MS, 2, chain, wall_ms), GLBP_ACCEPTED);
        ck_assert_int_eq(from_to(chain, wall_ms, 2, chain, wall_ms - 48 * HOUR_MS), GLBP_ACCEPTED);
    }
    drop(chain);
}
END_TEST

START_TEST(a_replay_signed_with_a_removed_key_is_rejected)
{
    struct glbp_keychain *old = staged(0), *present = staged(2);
    ck_assert_int_eq(from_to(old, NOW_MS, 1, present, NOW_MS), GLBP_REJECT_KEY_UNKNOWN);
    drop(old);
    drop(present);
}
END_TEST

Suite *rotation_suite(void)
{
    Suite *suite = suite_create("rotation");
    TCase *tc = tcase_create("rotation");
    tcase_add_test(tc, rotation_works_in_every_order);
    tcase_add_test(tc, rotation_tolerates_a_clock_two_days_behind);
    tcase_add_test(tc, a_replay_signed_with_a_removed_key_is_rejected);
    suite_add_tcase(suite, tc);
    return suite;
}
