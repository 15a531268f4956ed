/*
 * The verdicts on the policies in policies.json, and on the meta tags in pages.json.
 * tests/system/browser/csp.test.mjs checks the same rows in a browser. A row's verdict is one of:
 *
 *   blocks   Chromium blocks the request, and doctor says so
 *   allows   Chromium sends the request, and doctor is silent
 *   doubt    Chromium blocks the request, but doctor is silent, because it cannot be sure
 */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "agent/doctor/csp.h"
#include "agent/doctor/meta.h"
#include "tests/unit/doctor/suites.h"

#define PAGE    "https://www-1.shop.test"
#define GATEWAY "https://bff-1-1.shop.test"

static const char *field(const json_t *row, const char *key, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(row, key));
    return text != NULL ? text : otherwise;
}

static bool blocks(const json_t *row)
{
    struct glbp_url page, target;
    ck_assert_int_eq(glbp_url_split(field(row, "page", PAGE), &page), 0);
    ck_assert_int_eq(glbp_url_split(field(row, "url", GATEWAY), &target), 0);

    char *policies = NULL;
    size_t len;
    FILE *out = open_memstream(&policies, &len);
    ck_assert_ptr_nonnull(out);
    glbp_meta_write_policies(field(row, "html", ""), out);
    ck_assert_int_ge(fputs(field(row, "policy", ""), out), 0);
    ck_assert_int_eq(fclose(out), 0);
    bool result = glbp_csp_blocks(policies, &page, &target);
    free(policies);
    return result;
}

static void check_table(const char *path)
{
    json_t *rows = json_load_file(path, 0, NULL);
    ck_assert_uint_gt(json_array_size(rows), 0);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *verdict = field(row, "verdict", "");
        ck_assert_msg(blocks(row) == (strcmp(verdict, "blocks") == 0),
                      "%s:%zu: the verdict is not \"%s\"", path, i + 2, verdict);
    }
    json_decref(rows);
}

START_TEST(judges_each_policy)
{
    check_table("tests/unit/doctor/policies.json");
}
END_TEST

START_TEST(finds_the_meta_tags_that_browsers_obey)
{
    check_table("tests/unit/doctor/pages.json");
}
END_TEST

Suite *csp_suite(void)
{
    Suite *suite = suite_create("csp");
    TCase *tcase = tcase_create("csp");
    tcase_add_test(tcase, judges_each_policy);
    tcase_add_test(tcase, finds_the_meta_tags_that_browsers_obey);
    suite_add_tcase(suite, tcase);
    return suite;
}
