/* The choice of signing key (rules T4 and T10). */
#include <stdlib.h>
#include <string.h>

#include "fixture.h"
#include "proto/wire/envelope.h"

static void set_key(uint32_t key)
{
    fixture.config.key = key;
    ck_assert_int_eq(reconfigure(), 0);
}

static void join_with_key(struct peer *peer, uint32_t key)
{
    (void)strcpy(peer->msg.report.version, "1");
    peer->msg.report.key = key;
    join(peer);
}

START_TEST(t4_unsigned_in_the_name_of_a_signer_is_rejected)
{
    set_key(1);
    fixture.is_signed = true;
    join_with_key(&a, 1);
    fixture.is_signed = false;
    ck_assert_int_eq(send_hello(&a), GLBP_REJECT_DOWNGRADE);
}
END_TEST

START_TEST(t4_a_node_may_stop_signing_while_another_has_no_key)
{
    set_key(1);
    fixture.is_signed = true;
    join_with_key(&a, 1);
    fixture.is_signed = false;
    join_with_key(&b, 0);
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED); /* peer a has stopped signing because of b */
}
END_TEST

START_TEST(t10_the_group_finds_the_newest_common_key)
{
    set_key(3);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), GLBP_KEY_ANY);
    join_with_key(&a, 3);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 3);
    join_with_key(&b, 2);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 2);
    join_with_key(&b, 3);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 3);
}
END_TEST

START_TEST(t10_the_keychain_signs_with_the_newest_common_key)
{
    const struct glbp_key keys[] = {
        {.id = 7, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX},
        {.id = 5, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX},
        {.id = 6, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX},
    };
    const struct {
        uint32_t newest, signs;
    } cases[] = {{8, 7}, {7, 7}, {6, 6}, {4, 5}, {0, _i == 0 ? 5 : 0}};
    void *mem = malloc(glbp_keychain_size());
    enum glbp_auth_mode mode = _i == 0 ? GLBP_AUTH_ENFORCE : GLBP_AUTH_PERMISSIVE;
    struct glbp_keychain *chain;
    ck_assert_int_eq(glbp_keychain_init(mem, "", mode, keys, 3, &chain), 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct glbp_keychain_status now;
        glbp_keychain_status(chain, WALL, cases[i].newest, &now);
        ck_assert_uint_eq(now.send_id, cases[i].signs);
    }
    glbp_keychain_fini(chain);
    free(mem);
}
END_TEST

START_TEST(t10_a_silent_node_in_the_table_limits_the_key)
{
    set_key(3);
    a.msg.report.key = b.msg.report.key = 2;
    (void)strcpy(a.msg.report.version, "1");
    lead_with(&a, &b);
    a.msg.report.key = 3;
    wait_with(2 * HOLD, &a);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 0); /* b never advertised its key */
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group),
                      GLBP_KEY_ANY); /* no other node is alive */
}
END_TEST

START_TEST(t10_hellos_use_every_key_while_alone_or_a_sender_is_unproven)
{
    wait_hello();
    ck_assert(fixture.out.sends[0].every_key); /* nobody else is alive */
    join(&a);
    wait_hello();
    ck_assert(!fixture.out.sends[0].every_key);
    fixture.is_signed = true;
    b.hears_m = false;
    ck_assert_int_eq(send_hello(&b), GLBP_REJECT_UNPROVEN);
    wait_hello();
    ck_assert(fixture.out.sends[0].every_key);
}
END_TEST

START_TEST(t10_signing_never_stops_once_all_had_a_key_for_a_hold)
{
    set_key(1);
    join_with_key(&a, 1);
    wait_with(_i == 0 ? HELLO : HOLD, &a);
    join_with_key(&b, 0);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), _i == 0 ? 0 : 1);
}
END_TEST

START_TEST(t10_a_new_node_without_a_key_does_not_block_rotation)
{
    set_key(2);
    join_with_key(&a, 1);
    wait_with(HOLD, &a);
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), GLBP_KEY_ANY);
    join_with_key(&b, 0);
    join_with_key(&a, 1);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 1);
    join_with_key(&a, 2);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 2);
}
END_TEST

START_TEST(t10_a_reverted_rollout_of_the_first_key_can_be_repeated)
{
    join_with_key(&a, 1);
    wait_with(2 * HOLD, &a);
    join_with_key(&a, 0); /* the first rollout is reverted before it reaches m */
    set_key(1);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 0);
}
END_TEST

START_TEST(t10_a_key_with_conflicting_fingerprints_is_not_used)
{
    set_key(2);
    join_with_key(&a, 2);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 2);
    a.msg.report.fingerprint = 1;
    ck_assert_int_eq(send_hello(&a), GLBP_ACCEPTED);
    ck_assert_uint_eq(glbp_group_newest_key(fixture.group), 1);
}
END_TEST

TCase *keys_case(void)
{
    TCase *tcase = spec_case("keys");
    tcase_add_test(tcase, t4_unsigned_in_the_name_of_a_signer_is_rejected);
    tcase_add_test(tcase, t4_a_node_may_stop_signing_while_another_has_no_key);
    tcase_add_test(tcase, t10_the_group_finds_the_newest_common_key);
    tcase_add_loop_test(tcase, t10_the_keychain_signs_with_the_newest_common_key, 0, 2);
    tcase_add_test(tcase, t10_a_silent_node_in_the_table_limits_the_key);
    tcase_add_test(tcase, t10_hellos_use_every_key_while_alone_or_a_sender_is_unproven);
    tcase_add_loop_test(tcase, t10_signing_never_stops_once_all_had_a_key_for_a_hold, 0, 2);
    tcase_add_test(tcase, t10_a_new_node_without_a_key_does_not_block_rotation);
    tcase_add_test(tcase, t10_a_reverted_rollout_of_the_first_key_can_be_repeated);
    tcase_add_test(tcase, t10_a_key_with_conflicting_fingerprints_is_not_used);
    return tcase;
}
