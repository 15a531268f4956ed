/* The Domain that doctor advises for a cookie. */
#include <stdcountof.h>
#include <string.h>

#include "agent/cli/format.h"
#include "agent/doctor/cookies.h"
#include "tests/unit/doctor/suites.h"

#define SITE "https://shop.example.com"

/* The page, the gateway that sets the cookie, the other gateway, and a part of the finding. */
static const struct {
    const char *origin, *own, *other, *advice;
} rows[] = {
    {SITE, "https://bff-1.shop.example.com", "https://bff-2.shop.example.com",
     "Domain=shop.example.com."},
    {SITE, SITE, "https://bff-2.shop.example.com", "Domain=shop.example.com."},
    {SITE, "https://bff-1.shop.example.com", SITE, "Domain=shop.example.com."},
    {SITE, SITE, "https://bff-2.example.com", "Domain=example.com."},
    {"https://www.example.com", SITE, "https://bff-2.shop.example.com", "Domain=example.com."},
    {SITE, "https://bff-1.other.com", "https://bff-2.other.com", "to the domain that they share"},
    {"http://10.0.0.1", "http://10.0.0.1:3000", "http://10.0.0.2:3000",
     "no Domain covers an IP address"},
    {SITE, "https://[fd00::2]", SITE, "no Domain covers an IP address"},
    {SITE, SITE, "https://10.0.0.2", "Domain=shop.example.com."},
    {"http://127.0.0.1", "http://127.0.0.1:3000", "http://127.0.0.1:3001", NULL},
};

START_TEST(advises_the_narrowest_domain_of_the_page_and_all_gateways)
{
    json_t *findings = json_array();
    json_t *gateways = json_pack("[{ss}, {ss}]", "url", rows[_i].own, "url", rows[_i].other);
    glbp_cookies_advise_domain(findings, gateways, rows[_i].origin, rows[_i].own, "sid=1");
    const char *text = glbp_fmt_text(json_array_get(findings, 0), "text");
    ck_assert_uint_eq(json_array_size(findings), rows[_i].advice != NULL);
    ck_assert_msg(rows[_i].advice == NULL || strstr(text, rows[_i].advice) != NULL, "%s", text);
    json_decref(gateways);
    json_decref(findings);
}
END_TEST

START_TEST(ip_addresses_share_no_domain)
{
    ck_assert(glbp_cookies_share_domain("https://a.b.example.com", SITE));
    ck_assert(glbp_cookies_share_domain("http://localhost:1", "http://localhost:2"));
    ck_assert(!glbp_cookies_share_domain("https://example.com", "https://other.com"));
    ck_assert(!glbp_cookies_share_domain("http://10.0.0.1", "http://127.0.0.1"));
}
END_TEST

Suite *cookies_suite(void)
{
    Suite *suite = suite_create("cookies");
    TCase *tcase = tcase_create("cookies");
    tcase_add_loop_test(tcase, advises_the_narrowest_domain_of_the_page_and_all_gateways, 0,
                        countof(rows));
    tcase_add_test(tcase, ip_addresses_share_no_domain);
    suite_add_tcase(suite, tcase);
    return suite;
}
