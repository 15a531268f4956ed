/*
 * Every setting of a check needs a row here. The tests then fail if the setting is missing from
 * glbp_check_is_same_request(), from the lists in rules_check.c, or from walk_check() in memory.c.
 */
#include <stdio.h>
#include <string.h>

#include "agent/check/identity.h"
#include "agent/config/memory.h"
#include "agent/config/settings.h"
#include "tests/support/keyless.h"
#include "tests/unit/check/fixture.h"

#define PREFIX "groups[].checks[]."

enum target { HTTPS = 1, HTTP = 2, TCP = 4, A_FILE = 8, EXEC = 16, TLS = 32, ANY = 63 };

static const struct {
    enum target target;
    const char *json;
} targets[] = {
    {HTTPS, "\"url\": \"https://a/\""}, {HTTP, "\"url\": \"http://a/\""},
    {TCP, "\"url\": \"tcp://a:1\""},    {A_FILE, "\"file\": \"/a\""},
    {EXEC, "\"exec\": [\"/a\"]"},       {TLS, "\"url\": \"tls://a:1\""},
};

static const struct setting {
    const char *name;
    const char *one, *other; /* two valid values */
    unsigned applies_to;     /* targets; 0 if the setting is the target */
    bool changes_request;    /* a change makes an unnamed check a new one */
} settings[] = {
    {"name", "\"a\"", "\"b\"", ANY, false},
    {"url", "\"http://a/\"", "\"http://b/\"", 0, true},
    {"file", "\"/a\"", "\"/b\"", 0, true},
    {"exec", "[\"/a\", \"1\"]", "[\"/a\", \"2\"]", 0, true},
    {"drain", "true", "false", A_FILE, false},
    {"decrement", "1", "2", ANY, false},
    {"interval_ms", "1000", "2000", ANY, false},
    {"fast_interval_ms", "100", "200", ANY, false},
    {"timeout_ms", "100", "200", ANY, false},
    {"rise", "1", "2", ANY, false},
    {"fall", "1", "2", ANY, false},
    {"method", "\"GET\"", "null", HTTP | HTTPS, true},
    {"expect", "200", "204", HTTP | HTTPS, true},
    {"body", "\"a\"", "\"b\"", HTTP | HTTPS, true},
    {"headers", "\"A: 1\"", "\"A: 2\"", HTTP | HTTPS, true},
    {"unix", "\"/a\"", "\"/b\"", HTTP | HTTPS, true},
    {"ca", "\"/dev/null\"", "\"/dev/zero\"", HTTPS, true},
    {"verify", "true", "false", HTTPS, true},
    {"server_name", "\"a\"", "\"b\"", TLS, true},
};

#define TARGETS_N  (sizeof(targets) / sizeof(*targets))
#define SETTINGS_N (sizeof(settings) / sizeof(*settings))

/* A config whose only check has this target, which may be "", and setting. NULL if invalid. */
static struct glbp_config *parse(const char *target, const char *name, const char *value)
{
    char text[256];
    bool lacks_name = strstr(target, "tls://") != NULL && strcmp(name, "server_name") != 0;
    snprintf(text, sizeof(text),
             "{\"node\": \"a\", \"groups\": [{\"checks\": [{%s\"%s\": %s, %s}]}]}",
             lacks_name ? "\"server_name\": \"a\", " : "", name, value, target);
    char messages[1024];
    FILE *errors = fmemopen(messages, sizeof(messages), "w");
    struct glbp_config *config = NULL;
    (void)parse_keyless(text, strlen(text), "gateway.json", errors, &config);
    fclose(errors);
    return config;
}

static struct glbp_config *parse_valid(const struct setting *setting, const char *value)
{
    const char *target = "";
    for (size_t i = 0; i < TARGETS_N; i++)
        if (setting->applies_to & targets[i].target)
            target = targets[i].json;
    struct glbp_config *config = parse(target, setting->name, value);
    ck_assert_msg(config != NULL, "%s: %s is rejected", setting->name, value);
    return config;
}

static bool is_same(const struct glbp_config *a, const struct glbp_config *b)
{
    return glbp_check_is_same_request(a->groups[0].checks, b->groups[0].checks);
}

START_TEST(every_setting_has_a_row)
{
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const char *name = glbp_settings_name(&glbp_settings[i], PREFIX);
        bool found = name == NULL;
        for (size_t j = 0; j < SETTINGS_N && !found; j++)
            found = strcmp(settings[j].name, name) == 0;
        ck_assert_msg(found, "add \"%s\" to the settings in " __FILE__, name);
    }
}
END_TEST

START_TEST(setting_is_accepted_only_where_it_applies)
{
    const struct setting *setting = &settings[_i];
    for (size_t i = 0; i < TARGETS_N; i++) {
        struct glbp_config *config = parse(targets[i].json, setting->name, setting->one);
        ck_assert_msg(
            (config != NULL) == ((setting->applies_to & targets[i].target) != 0),
            "%s with %s: see reject_inapplicable_settings() in agent/config/rules_check.c",
            setting->name, targets[i].json);
        glbp_config_unref(config);
    }
}
END_TEST

START_TEST(reload_notices_a_changed_request)
{
    const struct setting *setting = &settings[_i];
    struct glbp_config *one = parse_valid(setting, setting->one);
    struct glbp_config *other = parse_valid(setting, setting->other);
    ck_assert_msg(is_same(one, other) != setting->changes_request,
                  "%s: see glbp_check_is_same_request() in agent/check/identity.c", setting->name);
    glbp_config_unref(one);
    glbp_config_unref(other);
}
END_TEST

/* A value that walk_check() forgets is never freed, which LeakSanitizer reports. */
START_TEST(copy_outlives_its_original)
{
    const struct setting *setting = &settings[_i];
    struct glbp_config *original = parse_valid(setting, setting->one);
    struct glbp_config *copy = glbp_config_copy(original);
    glbp_config_unref(original);
    struct glbp_config *again = parse_valid(setting, setting->one);
    ck_assert(is_same(copy, again));
    glbp_config_unref(copy);
    glbp_config_unref(again);
}
END_TEST

Suite *check_settings_suite(void)
{
    Suite *suite = suite_create("check settings");
    TCase *tcase = tcase_create("settings");
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, every_setting_has_a_row);
    tcase_add_loop_test(tcase, setting_is_accepted_only_where_it_applies, 0, SETTINGS_N);
    tcase_add_loop_test(tcase, reload_notices_a_changed_request, 0, SETTINGS_N);
    tcase_add_loop_test(tcase, copy_outlives_its_original, 0, SETTINGS_N);
    suite_add_tcase(suite, tcase);
    return suite;
}
