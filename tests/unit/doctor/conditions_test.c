/* How doctor words the conditions that the agent reports. */
#include <jansson.h>
#include <stdcountof.h>

#include "agent/doctor/doctor.h"
#include "tests/unit/doctor/suites.h"

/* A condition of /status, and its finding or NULL. */
static const struct {
    const char *group;
    bool warning, secondary;
    const char *finding;
} rows[] = {
    {"web", false, false, "web: the text: the remedy"},
    {"web", true, false, "this host: the message"},
    {NULL, false, false, "this host: the message"},
    {"web", false, true, NULL},
    {NULL, true, true, NULL},
};

static json_t *condition_of(size_t row)
{
    return json_pack("{ss*, sb, sb, ss, ss, ss}", "group", rows[row].group, "warning",
                     rows[row].warning, "secondary", rows[row].secondary, "text", "the text",
                     "remedy", "the remedy", "message", "the message");
}

static const char *text_of(const json_t *findings, size_t i)
{
    return json_string_value(json_object_get(json_array_get(findings, i), "text"));
}

START_TEST(a_condition_is_one_finding_unless_it_is_secondary)
{
    json_t *findings = json_array();
    json_t *status = json_pack("{s[o]}", "conditions", condition_of((size_t)_i));
    for (int twice = 0; twice < 2; twice++)
        glbp_doctor_host(findings, status);
    ck_assert_uint_eq(json_array_size(findings), rows[_i].finding != NULL);
    ck_assert_pstr_eq(text_of(findings, 0), rows[_i].finding);
    json_decref(findings);
    json_decref(status);
}
END_TEST

START_TEST(findings_keep_the_order_of_the_conditions)
{
    json_t *findings = json_array();
    json_t *status =
        json_pack("{s[ooo]}", "conditions", condition_of(3), condition_of(1), condition_of(0));
    glbp_doctor_host(findings, status);
    ck_assert_uint_eq(json_array_size(findings), 2);
    ck_assert_str_eq(text_of(findings, 0), rows[1].finding);
    ck_assert_str_eq(text_of(findings, 1), rows[0].finding);
    json_decref(findings);
    json_decref(status);
}
END_TEST

START_TEST(a_finding_has_the_kind_of_its_condition)
{
    static const char *const codes[] = {"drained", "no_forwarder", "peer_no_forwarder", "alone"};
    json_t *findings = json_array();
    for (size_t i = 0; i < countof(codes); i++) {
        json_t *status =
            json_pack("{s[{ss, ss}]}", "conditions", "code", codes[i], "message", codes[i]);
        glbp_doctor_host(findings, status);
        json_decref(status);
    }
    ck_assert_uint_eq(glbp_doctor_count_except(findings, GLBP_DOCTOR_DRAIN), 3);
    ck_assert_uint_eq(glbp_doctor_count_except(findings, GLBP_DOCTOR_UNIT_ADVICE), 2);
    ck_assert_uint_eq(
        glbp_doctor_count_except(findings, GLBP_DOCTOR_DRAIN | GLBP_DOCTOR_UNIT_ADVICE), 1);
    json_decref(findings);
}
END_TEST

Suite *conditions_suite(void)
{
    Suite *suite = suite_create("conditions");
    TCase *tcase = tcase_create("conditions");
    tcase_add_loop_test(tcase, a_condition_is_one_finding_unless_it_is_secondary, 0,
                        sizeof(rows) / sizeof(*rows));
    tcase_add_test(tcase, findings_keep_the_order_of_the_conditions);
    tcase_add_test(tcase, a_finding_has_the_kind_of_its_condition);
    suite_add_tcase(suite, tcase);
    return suite;
}
