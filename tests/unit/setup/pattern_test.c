/* nginx's regular expressions. */
#include <stdcountof.h>

#include "tests/unit/setup/fixture.h"

#define FOUR(text) text text text text
#define NAMES      FOUR(FOUR("^a\\.example\\.com$|^(www\\.)?b\\.example\\.com$|"))

static const struct {
    const char *pattern;
    enum glbp_verdict verdict; /* for bff-1.shop.example.com */
} rows[] = {
    {"(^|[.])shop.example.com$", GLBP_VERDICT_YES},
    {"^(www\\.)?shop\\.", GLBP_VERDICT_NO},
    {"^(?:bff)\\-\\d+\\.", GLBP_VERDICT_YES},
    {"^\\D+\\.shop", GLBP_VERDICT_NO},
    {"^(?<host>[\\w-]+?)\\.(?P<site>\\w{2,63})\\.", GLBP_VERDICT_YES},
    {"^[a-z\\-0-9]+\\.shop", GLBP_VERDICT_YES},
    {"^[^.]+\\.example", GLBP_VERDICT_NO},
    {"^BFF", GLBP_VERDICT_NO},
    {"(?i)^BFF", GLBP_VERDICT_YES},
    {NAMES "^shop\\.example\\.com$", GLBP_VERDICT_NO},
    {"(" NAMES "^bff-1\\.shop\\.example\\.com$)", GLBP_VERDICT_YES},
    {FOUR(FOUR("(^|$)")), GLBP_VERDICT_UNKNOWN},
    {"a)", GLBP_VERDICT_UNKNOWN},
    {"^(?!www\\.)", GLBP_VERDICT_UNKNOWN},
    {"(?<=a)b", GLBP_VERDICT_UNKNOWN},
    {"(f)\\1", GLBP_VERDICT_UNKNOWN},
    {"f++", GLBP_VERDICT_UNKNOWN},
    {"((a{99}){99}){99}", GLBP_VERDICT_UNKNOWN},
    {"[a", GLBP_VERDICT_UNKNOWN},
    {"(a", GLBP_VERDICT_UNKNOWN},
    {"a\\", GLBP_VERDICT_UNKNOWN},
};

START_TEST(a_pattern_matches_as_in_pcre_or_is_unknown)
{
    ck_assert_int_eq(glbp_nginx_matches(rows[_i].pattern, false, OPTIONS.own_name),
                     rows[_i].verdict);
}
END_TEST

Suite *pattern_suite(void)
{
    Suite *suite = suite_create("pattern");
    TCase *tcase = tcase_create("pattern");
    tcase_add_loop_test(tcase, a_pattern_matches_as_in_pcre_or_is_unknown, 0, countof(rows));
    suite_add_tcase(suite, tcase);
    return suite;
}
