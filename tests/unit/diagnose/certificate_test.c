/* What a tls:// check reports, on its own host and on the others. */
#include <string.h>

#include "tests/unit/diagnose/fixture.h"

#define DAY_MS UINT64_C(86400000)

static void use_tls_check(void)
{
    world.check_config = (struct glbp_check_config){.name = "health",
                                                    .kind = GLBP_CHECK_TCP,
                                                    .target = "tls://127.0.0.1:443",
                                                    .server_name = "shop.test"};
    strcpy(world.section.core.url, "http://bff-1:8008");
    uint64_t now_ms = world.facts.now.wall_ms;
    world.check.certificate = (struct glbp_validity){now_ms - DAY_MS, now_ms + 89 * DAY_MS};
    ck_assert_str_eq(diagnose(), "");
}

START_TEST(the_warning_has_the_checks_server_name)
{
    use_tls_check();
    pass_ms(80 * DAY_MS);
    ASSERT_HAS(diagnose(), "certificate for shop.test expires on 2027-04-14: renew it");
    pass_ms(9 * DAY_MS);
    ASSERT_HAS(diagnose(), "certificate for shop.test expired on 2027-04-14");
    ASSERT_HAS(diagnose(), "correct this host's clock");
}
END_TEST

START_TEST(a_handshake_without_the_certificate_is_a_warning)
{
    use_tls_check();
    world.check.handshake = GLBP_HANDSHAKE_FAILS;
    ASSERT_HAS(diagnose(), "check health connects, but cannot read the certificate (result)");
    ck_assert_uint_eq(world.active.warnings_n, 1);
    world.check.handshake = GLBP_HANDSHAKE_OTHER_NAME;
    ASSERT_HAS(diagnose(), "check health gets a certificate that does not cover shop.test");
    world.check.up = false;
    ck_assert_ptr_null(strstr(diagnose(), "certificate"));
}
END_TEST

START_TEST(another_hosts_expired_certificate_is_named_with_its_effect)
{
    world.members[1].report.flags |= GLBP_FLAG_EXPIRED;
    world.gateways[2].weight = 0;
    ASSERT_HAS(diagnose(), "the certificate of bff-3 has expired, so it gets no new traffic: on "
                           "that host, renew it");
    ck_assert_uint_eq(world.active.warnings_n, 0); /* its own agent has the warning */
    world.gateways[2].weight = 100;
    ASSERT_HAS(diagnose(), "the certificate of bff-3 has expired, so clients reject it");
    world.gateways[2].state = GLBP_GATEWAY_DOWN;
    ck_assert_ptr_null(strstr(diagnose(), "certificate"));
}
END_TEST

TCase *certificate_tests(void)
{
    TCase *tcase = tcase_create("certificates");
    tcase_add_test(tcase, the_warning_has_the_checks_server_name);
    tcase_add_test(tcase, a_handshake_without_the_certificate_is_a_warning);
    tcase_add_test(tcase, another_hosts_expired_certificate_is_named_with_its_effect);
    return tcase;
}
