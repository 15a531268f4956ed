/* An error has its position and its cause, but no password. */
#include <stdlib.h>
#include <string.h>

#include "agent/config/config.h"
#include "tests/support/keyless.h"
#include "tests/unit/config/config_test.h"

#define SECRET       "hunter"
#define CHECK(json)  "{\"groups\": {\"checks\": [" json "]}}"
#define URL(url)     CHECK("\"" url "\"")
#define EXEC(json)   CHECK("{\"exec\": " json "}")
#define HEADER(json) CHECK("{\"url\": \"/up\", \"headers\": " json "}")

static char printed[4096]; /* by the last parse() */

/* Prints the errors of an invalid file, or the warnings of a valid one. */
static void parse(const char *text)
{
    struct glbp_config *config = NULL;
    printed[0] = '\0';
    FILE *out = fmemopen(printed, sizeof(printed), "w");
    if (parse_keyless(text, strlen(text), "f", out, &config) == 0)
        glbp_config_warn(config, out);
    fclose(out);
    glbp_config_unref(config);
}

static const struct {
    const char *text, *wanted;
} files[] = {
    {EXEC("\"redis-cli -a hunter ping\""), "\"redis-cli ...\" is not an absolute path"},
    {EXEC("[\"PGPASSWORD=hunter\", \"psql\"]"), "\"PGPASSWORD=...\" is not an absolute path"},
    {EXEC("[\"/bin/true\", \"hunter\\n\"]"), "exec[1]: \"***\" contains a control character"},
    {EXEC("[\"/bin/redis-cli -a hunter\"]"), "/bin/redis-cli ...: No such file"},
    {HEADER("{\"X-Token\": \"hunter\\n\"}"), "\"X-Token:...\" contains a control character"},
    {HEADER("[\"hunter\\r\\n\"]"), "\"***\" contains a control character"},
    {HEADER("{\"X-Token: hunter\": \"\"}"), "X-Token:...: a header name cannot contain a colon"},
    {URL("me:hunter@db:5432"), "\"***@db:5432\" is not a URL"},
    {URL("//me:hunter@db"), "\"***@db\" is not a URL"},
    {URL("redis://me:a@hunter@db?key=hunter"), "\"***@db?...\" is not a URL"},
    {URL("me:hunter?hunter@db"), "\"***\" is not a URL"},
    {URL("ftp://db/?user=a@b&key=hunter"), "\"***\" is not a URL"},
    {URL("/up?key=hunter#"), "\"/up?...\" contains a character"},
    {URL("db:6379,password=hunter"), "\"db:6379,password=...\" is not a URL"},
    {URL("redis-cli -a hunter ping"), "\"redis-cli ...\" is not a URL"},
    {URL("me:${PASSWORD}@db"), "\"***@db\" is not a URL"},
    {"{\"groups\": {\"url\": \"https://a/?key=hunter\"}}", "url: \"https://a/?...\" "},
    {"{\"auth\": {\"keys\": {\"id\": 1, \"file\": \"hunter\"}}}", "\"***\" is not an absolute"},
    {"{\"http\": {\"tls\": {\"key\": \"-----BEGIN\\nhunter\"}}}", "\"***\" contains a control"},

    {"[\"-a\" \"hunter\"]", "f:1:14: unexpected string: is a comma"},
    {"[\"hunter\\x\"]", "f:1:10: invalid escape"},
    {"[\"hunter\n]", "f:1:8: unexpected newline"},
    {"[\"hunter\t\"]", "f:1:8: a string contains a control character"},
    {"[\"hunter\xe9\"]", "f:1:8: is not UTF-8"},
    {"[\"hunter\\u0000\"]", "f:1:15: a string cannot contain \\u0000"},
    {"[\"hunter", "f:1:8: unexpected end of file"},
    {"[hunter]", "f:1:7: unexpected word or number"},
    {"[] \"hunter\"", "f:1:11: end of file expected"},
    {"hunter", "f:1:6: is not a JSON object"},
    {"{\"A: hunter\": 1, \"A: hunter\": 1}", "f:1:28: duplicate key \"A\""},

    /* Without the token, the message still says what belongs there. */
    {"{\"a\" = \"hunter\"}", "unexpected '=': write a colon after a name"},
    {"{\"a\", \"hunter\"}", "unexpected ',': is a colon missing?"},
    {"{\"a\": , \"hunter\"}", "unexpected ',': is a value missing?"},
    {"{\"a\": \"hunter\"; }", "unexpected ';': JSON separates values with commas"},
    {"[\"a\": \"hunter\"]",
     "unexpected ':': is a value or a bracket missing, or a [ in place of a {?"},
    {"{\"a\": “hunter”}", "unexpected '“': use ASCII quotes, commas and colons"},
    {"---\na: hunter", "f:1:1: is not a JSON object"},
    {"<a>hunter</a>", "f:1:1: is not a JSON object"},
    {"# hunter\n{}", "unexpected '#': a comment begins"},

    /* These hold no secret, and the user needs to see them. */
    {CHECK("{\"url\": \"https://a\", \"ca\": \"/my ca/a@b.pem\"}"), "\"/my ca/a@b.pem\" cannot"},
    {"{\"auth\": {\"keys\": {\"id\": 1, \"file\": \"/no/key\"}}}", "\"/no/key\" cannot"},
    {"{\"node\": \"bff 1\"}", "\"bff 1\" is not"},
    {"{\"node\"：\"a\"}", "'：'"},
};

START_TEST(a_message_names_the_cause_without_the_password)
{
    setenv("PASSWORD", SECRET, 1);
    parse(files[_i].text);
    ck_assert_msg(strstr(printed, SECRET) == NULL, "%s", printed);
    ck_assert_msg(strstr(printed, files[_i].wanted) != NULL, "%s", printed);
}
END_TEST

START_TEST(no_slip_of_one_character_reveals_a_password)
{
    static const char valid[] =
        CHECK("{\"exec\": [\"/bin/true\", \"-a\", \"hunter\"]}, "
              "{\"url\": \"http://a/up?key=hunter\", \"headers\": {\"X-Token\": \"hunter\"}}");
    static const char *const slips[] = {"", "\"", "'", "\\", "\\n", "\n", " ", ",", ":", "]", "}"};
    parse(valid);
    ck_assert_str_eq(printed, "");

    for (size_t i = 0; i < sizeof(slips) / sizeof(*slips); i++) {
        size_t rejected = 0;
        for (int at = 0; valid[at] != '\0'; at++) {
            char text[2 * sizeof(valid)];
            snprintf(text, sizeof(text), "%.*s%s%s", at, valid, slips[i], valid + at + 1);
            parse(text);
            rejected += printed[0] != '\0';
            ck_assert_msg(strstr(printed, SECRET) == NULL, "%s: %s", text, printed);
        }
        ck_assert_uint_gt(rejected, 0);
    }
}
END_TEST

TCase *config_secrets(void)
{
    TCase *tcase = tcase_create("secrets");
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, a_message_names_the_cause_without_the_password, 0,
                        sizeof(files) / sizeof(*files));
    tcase_add_test(tcase, no_slip_of_one_character_reveals_a_password);
    return tcase;
}
