/* The choice of signing key (rules T4 and T10). */
#include <stdlib.h>
#include <string.h>

#include "proto/wire/envelope.h"
#include "rig.h"

static void set_key(uint32_t key)
{
    rig.config.key = key;
    ck_assert_int_eq(reconfigure(), 0);
}

static void say_with_key(struct peer *peer, uint32_t key)
{
    (void)strcpy(peer->msg.report.version, "1");
    peer->msg.report.key = key;
    join(peer);
}

START_TEST(t4_unsigned_in_the_name_of_a_signer_is_refused)
{
    set_key(1);
    rig.is_signed = true;
    say_with_key(&a, 1);
    rig.is_signed = false;
    ck_assert_int_eq(say(&a), GLBP_REJECT_DOWNGRADE);
}
END_TEST

START_TEST(t4_a_signer_may_stop_while_another_has_no_key)
{
    set_key(1);
    rig.is_signed = true;
    say_with_key(&a, 1);
    rig.is_signed = false;
    say_with_key(&b, 0);
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED); /* peer a has stopped signing because of b */
}
END_TEST

START_TEST(t10_the_newest_key_that_all_have_signs)
{
    set_key(3);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), GLBP_KEY_ANY);
    say_with_key(&a, 3);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 3);
    say_with_key(&b, 2);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 2);
    say_with_key(&b, 3);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 3);
}
END_TEST

START_TEST(t10_of_the_keys_that_a_node_has_the_newest_that_all_have)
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

START_TEST(t10_a_silent_node_of_the_table_counts)
{
    set_key(3);
    a.msg.report.key = b.msg.report.key = 2;
    (void)strcpy(a.msg.report.version, "1");
    lead_with(&a, &b);
    a.msg.report.key = 3;
    wait_with(2 * HOLD, &a);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 0); /* b never advertised its key */
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), GLBP_KEY_ANY); /* no other node is alive */
}
END_TEST

START_TEST(t10_a_hello_to_a_stranger_goes_out_with_every_key)
{
    wait_hello();
    ck_assert(rig.out.sends[0].every_key); /* nobody else is alive */
    join(&a);
    wait_hello();
    ck_assert(!rig.out.sends[0].every_key);
    rig.is_signed = true;
    b.hears_m = false;
    ck_assert_int_eq(say(&b), GLBP_REJECT_UNPROVEN);
    wait_hello();
    ck_assert(rig.out.sends[0].every_key);
}
END_TEST

START_TEST(t10_nodes_that_sign_go_on_signing)
{
    set_key(1);
    say_with_key(&a, 1);
    wait_with(_i == 0 ? HELLO : HOLD, &a);
    say_with_key(&b, 0);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), _i == 0 ? 0 : 1);
}
END_TEST

START_TEST(t10_a_stranger_without_a_key_does_not_keep_an_old_one_in_use)
{
    set_key(2);
    say_with_key(&a, 1);
    wait_with(HOLD, &a);
    wait_ms(2 * HOLD);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), GLBP_KEY_ANY);
    say_with_key(&b, 0);
    say_with_key(&a, 1);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 1);
    say_with_key(&a, 2);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 2);
}
END_TEST

START_TEST(t10_the_first_key_may_come_a_second_time)
{
    say_with_key(&a, 1);
    wait_with(2 * HOLD, &a);
    say_with_key(&a, 0); /* the first rollout is reverted before it reaches m */
    set_key(1);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 0);
}
END_TEST

START_TEST(t10_another_key_under_the_same_number_is_not_used)
{
    set_key(2);
    say_with_key(&a, 2);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 2);
    a.msg.report.fingerprint = 1;
    ck_assert_int_eq(say(&a), GLBP_ACCEPTED);
    ck_assert_uint_eq(glbp_group_newest_key(rig.group), 1);
}
END_TEST

TCase *keys_case(void)
{
    TCase *tcase = spec_case("keys");
    tcase_add_test(tcase, t4_unsigned_in_the_name_of_a_signer_is_refused);
    tcase_add_test(tcase, t4_a_signer_may_stop_while_another_has_no_key);
    tcase_add_test(tcase, t10_the_newest_key_that_all_have_signs);
    tcase_add_loop_test(tcase, t10_of_the_keys_that_a_node_has_the_newest_that_all_have, 0, 2);
    tcase_add_test(tcase, t10_a_silent_node_of_the_table_counts);
    tcase_add_test(tcase, t10_a_hello_to_a_stranger_goes_out_with_every_key);
    tcase_add_loop_test(tcase, t10_nodes_that_sign_go_on_signing, 0, 2);
    tcase_add_test(tcase, t10_a_stranger_without_a_key_does_not_keep_an_old_one_in_use);
    tcase_add_test(tcase, t10_the_first_key_may_come_a_second_time);
    tcase_add_test(tcase, t10_another_key_under_the_same_number_is_not_used);
    return tcase;
}
