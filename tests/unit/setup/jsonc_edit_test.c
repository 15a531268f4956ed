/* An edit of gateway.json leaves every other byte as it is. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/jsonc_edit.h"
#include "agent/setup/memory.h"
#include "tests/unit/setup/fixture.h"

#define LIST GLBP_AT(GLBP_AT(NULL, "a"), "list")
#define BOM  "\xef\xbb\xbf"

enum edit { APPEND, SET, RENAME, REMOVE_FIRST, REMOVE_SECOND };

/* JSON with single quotes. Each edit is of a.list, and a new value is 9. */
static const struct {
    enum edit edit;
    const char *before, *after;
} rows[] = {
    {APPEND, "{'a': {'list': [ 1 ]}}", "{'a': {'list': [ 1, 9 ]}}"},
    {APPEND, "{'a': {'list': [1,]}}", "{'a': {'list': [1, 9,]}}"},
    {APPEND, "{'A': {'LIST': []}}", "{'A': {'LIST': [ 9 ]}}"},
    {APPEND, "{'a': {'list': [ /* none */ ]}}", "{'a': {'list': [ 9 /* none */ ]}}"},
    {APPEND, "{'a': {'list': {'b': /* ] */ 1}}}", "{'a': {'list': [ {'b': /* ] */ 1}, 9 ]}}"},
    {APPEND, "{'a': {'list': null}}", "{'a': {'list': [ 9 ]}}"},
    {APPEND, "{'a': null}", "{'a': { 'list': [ 9 ] }}"},
    {APPEND, "{}", "{ 'a': { 'list': [ 9 ] } }"},
    {APPEND, "{'a': {'list': [\n  1 // one\n]}}", "{'a': {'list': [\n  1, // one\n  9\n]}}"},
    {APPEND, "{'a': {'list': [\n\t1, // one\n]}}", "{'a': {'list': [\n\t1, // one\n\t9\n]}}"},
    {APPEND, "{'a': {'list': [\r\n 1\r\n]}}", "{'a': {'list': [\r\n 1,\r\n 9\r\n]}}"},
    {APPEND, "{'a': {'list': [\n 1 /* ,\n */ ]}}", "{'a': {'list': [\n 1, 9 /* ,\n */ ]}}"},
    {APPEND, "{'a': {\n  'b': 1\n  //'list': [ 2 ]\n}}",
     "{'a': {\n  'b': 1,\n  //'list': [ 2 ]\n  'list': [ 9 ]\n}}"},
    {APPEND, BOM "// 网关\n{'a': {'ü': '//', 'list': [1 /* caf\xe9 \xa7 */]}}",
     BOM "// 网关\n{'a': {'ü': '//', 'list': [1, 9 /* caf\xe9 \xa7 */]}}"},
    {SET, "{'a': {'list': /* é */ 'old' /* é */}}", "{'a': {'list': /* é */ 9 /* é */}}"},
    {SET, "{'list': 1, 'a': {'b': 1,}}", "{'list': 1, 'a': {'b': 1, 'list': 9,}}"},
    {RENAME, "{'a': {/* é */ 'List' : 1}}", "{'a': {/* é */ 'new' : 1}}"},
    {REMOVE_FIRST, "{'a': {'list': [ 1, 2 ]}}", "{'a': {'list': [ 2 ]}}"},
    {REMOVE_FIRST, "{'a': {'list': [1 /* , */, 2]}}", "{'a': {'list': [ /* , */ 2]}}"},
    {REMOVE_FIRST, "{'a': {'list': [\n  1,\n  2\n]}}", "{'a': {'list': [\n  2\n]}}"},
    {REMOVE_SECOND, "{'a': {'list': [ 1, 2, 3 ]}}", "{'a': {'list': [ 1, 3 ]}}"},
    {REMOVE_SECOND, "{'a': {'list': [ 1, 2 ]}}", "{'a': {'list': [ 1 ]}}"},
    {REMOVE_SECOND, "{'a': {'list': [1,2,]}}", "{'a': {'list': [1,]}}"},
    {REMOVE_SECOND, "{'a': {'list': [\r\n 1, // é\r\n 2\r\n]}}",
     "{'a': {'list': [\r\n 1 // é\r\n]}}"},
    {REMOVE_SECOND, "{'a': {'list': [\n 1, // one\n 2 // two\n]}}",
     "{'a': {'list': [\n 1 // one\n  // two\n]}}"},
};

static void apply(struct glbp_editor *editor, enum edit edit)
{
    if (edit == APPEND)
        glbp_editor_append(editor, LIST, "9");
    else if (edit == SET)
        glbp_editor_set(editor, LIST, "9");
    else if (edit == RENAME)
        glbp_editor_rename(editor, LIST, "new");
    else
        glbp_editor_remove(editor, GLBP_AT_INDEX(LIST, edit == REMOVE_SECOND));
}

START_TEST(an_edit_keeps_comments_and_layout)
{
    char *before = with_double_quotes(rows[_i].before), *after = with_double_quotes(rows[_i].after);
    struct glbp_editor editor;
    ck_assert(glbp_editor_init(&editor, before, strlen(before)));
    apply(&editor, rows[_i].edit);
    ck_assert_str_eq(editor.text, after);
    glbp_editor_fini(&editor);
    free(before);
    free(after);
}
END_TEST

/* What may stand between two tokens. Each comment has one "#". */
static const char *const GAPS[] = {"",          " ",           "\n  ",        "\r\n",
                                   "/*#, é]*/", "// \"#,\n\t", "/* #\n */\n", "\n//#\xa7\n"};

static size_t count_comments(const char *text)
{
    size_t n = 0;
    for (; *text != '\0'; text++)
        n += *text == '#';
    return n;
}

static const char *any_gap(unsigned *seed)
{
    return GAPS[(size_t)rand_r(seed) % countof(GAPS)];
}

/* The list 1, 2, 3 in a layout that the seed chooses. */
static char *lay_out(unsigned seed)
{
    static const char *const tokens[] = {"{", "\"a\"", ":", "{", "\"list\"", ":",
                                         "[", "1",     ",", "2", ",",        "3"};
    FILE *out = start_output();
    for (size_t i = 0; i < countof(tokens); i++)
        fprintf(out, "%s%s", tokens[i], any_gap(&seed));
    if (rand_r(&seed) % 2 == 0)
        fprintf(out, ",%s", any_gap(&seed));
    fprintf(out, "]%s}}", any_gap(&seed));
    return glbp_setup_format("%s", end_output(out));
}

START_TEST(edits_give_the_right_value_in_any_layout)
{
    for (unsigned seed = 0; seed < 1000; seed++) {
        char *text = lay_out(seed);
        struct glbp_editor editor;
        ck_assert_msg(glbp_editor_init(&editor, text, strlen(text)), "%s", text);
        json_t *expected = json_deep_copy(editor.json), *a = json_object_get(expected, "a");

        glbp_editor_remove(&editor, GLBP_AT_INDEX(LIST, seed % 3));
        json_array_remove(json_object_get(a, "list"), seed % 3);
        glbp_editor_append(&editor, LIST, "9");
        json_array_append_new(json_object_get(a, "list"), json_integer(9));
        glbp_editor_set(&editor, GLBP_AT(GLBP_AT(NULL, "a"), "b"), "true");
        json_object_set_new(a, "b", json_true());

        ck_assert_msg(json_equal(editor.json, expected), "%s\nbecame\n%s", text, editor.text);
        ck_assert_uint_eq(count_comments(editor.text), count_comments(text));
        json_decref(expected);
        glbp_editor_fini(&editor);
        free(text);
    }
}
END_TEST

Suite *jsonc_edit_suite(void)
{
    Suite *suite = suite_create("jsonc_edit");
    TCase *tcase = tcase_create("jsonc_edit");
    tcase_add_loop_test(tcase, an_edit_keeps_comments_and_layout, 0, countof(rows));
    tcase_add_test(tcase, edits_give_the_right_value_in_any_layout);
    suite_add_tcase(suite, tcase);
    return suite;
}
