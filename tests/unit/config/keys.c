/* Which files must name their keys. */
#include <stdio.h>
#include <string.h>

#include "agent/config/config.h"
#include "tests/unit/config/config_test.h"

#define MISSING             "auth.keys: is missing"
#define LOOPBACK(transport) "'transport': {'listen': '127.0.0.1'" transport "}"

static char messages[4096]; /* from the last parse() */

/* Takes the settings with single quotes. Returns the number of errors. */
static int parse(const char *settings)
{
    char text[512];
    snprintf(text, sizeof(text), "{'node': 'a', %s}", settings);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    struct glbp_config *config = NULL;
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    messages[0] = '\0';
    int errors_n = glbp_config_parse(text, strlen(text), "f", out, &config);
    fclose(out);
    glbp_config_unref(config);
    return errors_n;
}

static const struct {
    const char *settings;
    const char *error; /* the only one; NULL: valid */
} files[] = {
    {"", MISSING},
    {"'auth': {}", MISSING},
    {"'auth': null", MISSING},
    {"'auth': {'keys': null}", MISSING},
    {"'auth': {'keys': '${?GLBP_UNSET}'}", MISSING},
    {"'transport': {'peers': ['10.0.0.2']}", MISSING},
    {"'transport': {'peers': []}", MISSING},
    {"'transport': {'peers': ['127.0.0.1']}", MISSING},
    {"'transport': {'listen': 3222}", MISSING},
    {"'transport': {'listen': '[::]:3222'}", MISSING},
    {"'transport': {'listen': '10.0.0.1'}", MISSING},
    {"'http': {'listen': '127.0.0.1:8080'}", MISSING},
    {LOOPBACK(", 'multicast': {'interface': 'eth0'}"), MISSING},
    {LOOPBACK(", 'advertise': '10.0.0.1'"), MISSING},

    {"'auth': {'keys': []}", NULL},
    {"'Auth': {'Keys': []}", NULL},
    {LOOPBACK(""), NULL},
    {LOOPBACK(", 'peers': ['127.0.0.2'], 'advertise': '127.0.0.1'"), NULL},
    {"'transport': {'listen': '127.1.2.3:4000'}", NULL},
    {"'transport': {'listen': 'localhost:3222'}", NULL},
    {"'transport': {'listen': '[::1]:3222'}", NULL},

    {"'auth': 'secret'", "auth: must be an object"},
    {"'auth': {'mode': 'permissive'}", "needs auth.keys"},
    {"'auth': {'keys': [{'id': 1, 'file': '/nowhere/key'}]}", "generate one with glbpctl genkey"},
    {"'transport': {'listen': '127.0.0.300'}", "transport.listen: "},
};

START_TEST(a_file_names_its_keys_unless_no_other_host_reaches_the_agent)
{
    int errors_n = parse(files[_i].settings);
    ck_assert_msg(errors_n == (files[_i].error != NULL), "%s: %s", files[_i].settings, messages);
    if (files[_i].error != NULL)
        ck_assert_msg(strstr(messages, files[_i].error) != NULL, "%s", messages);
}
END_TEST

/* An upgrade disregards the errors that a unit's variables may cure, and must still see this one.
 */
START_TEST(another_error_does_not_hide_the_missing_keys)
{
    ck_assert_int_eq(parse("'cluster': '${GLBP_UNSET}'"), 2);
    ck_assert_ptr_nonnull(strstr(messages, MISSING));
}
END_TEST

TCase *config_keys(void)
{
    TCase *tcase = tcase_create("keys");
    tcase_add_loop_test(tcase, a_file_names_its_keys_unless_no_other_host_reaches_the_agent, 0,
                        sizeof(files) / sizeof(*files));
    tcase_add_test(tcase, another_error_does_not_hide_the_missing_keys);
    return tcase;
}
