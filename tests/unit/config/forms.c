/* Alternative ways to write a config. The Vite plugin shares tests/golden/config-forms.json. */
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/config.h"
#include "agent/config/ownaddr.h"
#include "agent/config/values.h"
#include "tests/support/keyless.h"
#include "tests/unit/config/config_test.h"

static json_t *cases;
static char errors[4096]; /* of the last parse() */

static struct glbp_config *parse(const char *text)
{
    struct glbp_config *config = NULL;
    FILE *out = fmemopen(errors, sizeof(errors), "w");
    int errors_n = parse_keyless(text, strlen(text), "f", out, &config);
    fclose(out);
    ck_assert_msg(errors_n <= 1, "one cause, several errors: %s", errors);
    return config;
}

static const char *member(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

START_TEST(shared_case)
{
    json_t *test = json_array_get(cases, (size_t)_i);
    const char *name = member(test, "name");
    const char *error = member(test, "error");
    const char *notice = member(test, "notice");
    const char *variable;
    json_t *value;
    json_object_foreach(json_object_get(test, "env"), variable, value)
    {
        setenv(variable, json_string_value(value), 1);
    }
    struct glbp_config *config = parse(member(test, "text"));
    if (error != NULL) {
        ck_assert_msg(config == NULL && strstr(errors, error) == errors + strlen("f:"), "%s: %s",
                      name, errors);
        return;
    }
    ck_assert_msg(config != NULL, "%s: %s", name, errors);
    (void)json_object_del(config->source, "auth"); /* added by parse_keyless() */
    ck_assert_msg(json_equal(config->source, json_object_get(test, "same_as")), "%s", name);
    ck_assert_msg(notice == NULL ? config->notices == NULL
                                 : strstr(config->notices, notice) != NULL,
                  "%s", name);
    glbp_config_unref(config);
}
END_TEST

START_TEST(hostname_is_always_set)
{
    char host[256] = "";
    ck_assert_int_eq(gethostname(host, sizeof(host) - 1), 0);
    unsetenv("HOSTNAME");
    struct glbp_config *config = parse("{\"state_dir\": \"/${HOSTNAME}\"}");
    ck_assert_str_eq(config->state_dir + 1, host);
    glbp_config_unref(config);
}
END_TEST

START_TEST(variables_must_be_utf8)
{
    setenv("LATIN", "\xfc", 1);
    ck_assert_ptr_null(parse("{\"node\": \"${LATIN}\"}"));
    ck_assert_str_eq(errors, "f:1:10: node: environment variable LATIN is not valid UTF-8\n");
}
END_TEST

START_TEST(default_hold_follows_a_long_hello)
{
    static const unsigned timers[][2] = {{50, 1000}, {333, 1000}, {334, 1336}, {60000, 240000}};
    char text[80];
    snprintf(text, sizeof(text), "{\"groups\": {\"timers\": {\"hello_ms\": %u}}}", timers[_i][0]);
    struct glbp_config *config = parse(text);
    ck_assert_uint_eq(config->groups[0].core.hold_ms, timers[_i][1]);
    glbp_config_unref(config);
}
END_TEST

START_TEST(short_forms_set_the_weight_and_preemption)
{
    struct glbp_config *config = parse("{\"groups\": {\"weight\": 10, \"preempt\": true}}");
    ck_assert_uint_eq(config->groups[0].core.weight_max, 10);
    ck_assert_uint_eq(config->groups[0].core.weight_upper, 10);
    ck_assert_uint_eq(config->groups[0].checks[0].decrement, 10);
    ck_assert(config->groups[0].core.preempt);
    glbp_config_unref(config);
}
END_TEST

static const struct {
    const char *text, *setting;
} weight_forms[] = {
    {"{}", "weight"},
    {"{\"groups\": {\"weight\": 10}}", "weight"},
    {"{\"groups\": [{\"weight\": 10, \"weighting\": {\"lower\": 5}}]}", "weight"},
    {"{\"groups\": [{\"weighting\": 10}]}", "weighting"},
    {"{\"groups\": [{\"weight\": null, \"Weighting\": {\"Max\": 10}}]}", "weighting.max"},
};

START_TEST(the_weight_keeps_the_name_that_the_file_uses)
{
    struct glbp_config *config = parse(weight_forms[_i].text);
    ck_assert_str_eq(config->groups[0].weight_setting, weight_forms[_i].setting);
    glbp_config_unref(config);
}
END_TEST

#define SCHEDULER "[{\"url\": \"http://a\", \"weight\": 10, \"alive\": true, \"latency\": 50.5}]"

START_TEST(a_schedulers_list_is_accepted_only_for_the_frontend)
{
    const char *const misplaced[] = {SCHEDULER, "[\"http://a\"]", "{\"gateways\": " SCHEDULER "}"};
    for (size_t i = 0; i < sizeof(misplaced) / sizeof(*misplaced); i++) {
        ck_assert_ptr_null(parse(misplaced[i]));
        ck_assert_ptr_nonnull(strstr(errors, "; each agent names only its own gateway"));
    }
    ck_assert_ptr_null(parse("{\"groups\": [{\"alive\": false}]}"));

    struct glbp_config *config = parse("{\"frontend\": {\"gateways\": " SCHEDULER "}}");
    ck_assert_msg(config != NULL, "%s", errors);
    glbp_config_unref(config);
}
END_TEST

START_TEST(another_spelling_is_no_change)
{
    struct glbp_config *before =
        parse("{\"groups\": {\"weight\": 10, \"preempt\": true, \"checks\": \"/up\"}}");
    struct glbp_config *after = parse("{\"groups\": [{\"weighting\": {\"max\": 10}, \"preempt\": "
                                      "{\"enabled\": true}, \"checks\": [{\"url\": \"/up\"}]}]}");
    char report[80];
    FILE *out = fmemopen(report, sizeof(report), "w");
    ck_assert_int_eq(glbp_config_changes(before, after, out), 0);
    fclose(out);
    ck_assert_str_eq(report, "nothing changed\n");
    glbp_config_unref(before);
    glbp_config_unref(after);
}
END_TEST

START_TEST(a_path_is_appended_to_the_gateway_url)
{
    struct glbp_config *config = parse("{\"groups\": {\"url\": \"https://a/shop/\", \"checks\": "
                                       "[\"tcp://a:1\", \"/healthz\", \"/ready?db\"]}}");
    const struct glbp_check_config *checks = config->groups[0].checks;
    ck_assert_str_eq(checks[0].target, "tcp://a:1");
    ck_assert_str_eq(checks[1].target, "https://a/shop/healthz");
    ck_assert_str_eq(checks[1].name, "health");
    ck_assert_str_eq(checks[2].target, "https://a/shop/ready?db");
    ck_assert_str_eq(checks[2].name, "check3");
    glbp_config_unref(config);
}
END_TEST

START_TEST(a_path_follows_the_address_of_the_node)
{
    struct glbp_config *config = parse("{\"groups\": {\"checks\": \"/healthz\"}}");
    struct glbp_config *moved = glbp_config_copy(config);
    glbp_config_unref(config);
    struct glbp_addr own;
    ck_assert(glbp_value_is_address("10.0.0.7", &own));
    ck_assert(glbp_ownaddr_apply(moved, &own));
    ck_assert_str_eq(moved->groups[0].checks[0].target, "http://10.0.0.7:3000/healthz");
    glbp_config_unref(moved);
}
END_TEST

START_TEST(wildcard_origin_matches_subdomains_only)
{
    static const char *const refused[] = {
        "https://example.com",        "https://.example.com",       "https://badexample.com",
        "http://a.example.com",       "https://a.example.com:8443", "https://a.example.com.test",
        "https://test/a.example.com", "https://*.example.com",      "null",
        "http://app.example.com",     "httpx://a.example.com"};
    struct glbp_config *config = parse("{\"http\": {\"cors\": \"https://*.example.com\"}}");
    ck_assert(glbp_config_allows_origin(config, "https://a.example.com"));
    ck_assert(glbp_config_allows_origin(config, "https://pr-1.b.example.com"));
    for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++)
        ck_assert_msg(!glbp_config_allows_origin(config, refused[i]), "%s", refused[i]);
    glbp_config_unref(config);
}
END_TEST

START_TEST(times_accept_an_offset)
{
    static const char *const times[] = {"2027-01-01t00:00:00z", "2027-01-01 01:00:00+01:00",
                                        "2026-12-31T18:30:00-0530"};
    uint64_t ms = 0;
    ck_assert_ptr_null(glbp_value_time(times[_i], &ms));
    ck_assert_uint_eq(ms, UINT64_C(1798761600000));
}
END_TEST

TCase *config_forms(void)
{
    TCase *tcase = tcase_create("forms");
    cases = json_load_file(GLBP_GOLDEN_CONFIG "-forms.json", 0, NULL);
    if (cases == NULL) {
        fputs("cannot read " GLBP_GOLDEN_CONFIG "-forms.json\n", stderr);
        exit(1);
    }
    tcase_add_loop_test(tcase, shared_case, 0, (int)json_array_size(cases));
    tcase_add_test(tcase, hostname_is_always_set);
    tcase_add_test(tcase, variables_must_be_utf8);
    tcase_add_loop_test(tcase, default_hold_follows_a_long_hello, 0, 4);
    tcase_add_test(tcase, short_forms_set_the_weight_and_preemption);
    tcase_add_loop_test(tcase, the_weight_keeps_the_name_that_the_file_uses, 0,
                        sizeof(weight_forms) / sizeof(*weight_forms));
    tcase_add_test(tcase, a_schedulers_list_is_accepted_only_for_the_frontend);
    tcase_add_test(tcase, another_spelling_is_no_change);
    tcase_add_test(tcase, a_path_is_appended_to_the_gateway_url);
    tcase_add_test(tcase, a_path_follows_the_address_of_the_node);
    tcase_add_test(tcase, wildcard_origin_matches_subdomains_only);
    tcase_add_loop_test(tcase, times_accept_an_offset, 0, 3);
    return tcase;
}
