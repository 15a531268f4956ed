/* The tree of nginx's directives, on the text that "nginx -T" prints. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/nginx_facts.h"
#include "tests/unit/setup/fixture.h"

static void print_block(const struct glbp_directive *block, FILE *out)
{
    GLBP_EACH_CHILD (each, block) {
        for (size_t i = 0; i < each->words_n; i++)
            fprintf(out, "%s%s", i > 0 ? "," : "", each->words[i]);
        fputc(each->children_n > 0 ? '{' : ';', out);
        print_block(each, out);
        fputs(each->children_n > 0 ? "}" : "", out);
    }
}

/* The directives, with commas between their words. */
static const char *outline_of(const char *text)
{
    struct glbp_nginx_tree tree;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, text, strlen(text)), NULL);
    FILE *out = start_output();
    print_block(tree.directives, out);
    glbp_nginx_tree_fini(&tree);
    return end_output(out);
}

#define LUA(code) {"a { set_by_lua_block $a {" code " b; } c;", "a{set_by_lua_block,$a;b;}c;"}

static const struct {
    const char *text, *outline;
} rows[] = {
    {"a  b\tc\r\n d; # e; {\n f { g; }", "a,b,c,d;f{g;}"},
    {"log json '{' '\"status\": \"$status\"' '}'; a;", "log,json,{,\"status\": \"$status\",};a;"},
    {"log 'a \\' } ; include no; b {\n c; #'; d;", "log,a ' } ; include no; b {\n c; #;d;"},
    {"map { \"}\" \"{\"; '' 1; } a;", "map{},{;,1;}a;"},
    {"location ~ \"a$\"{ b; } if ($uri = \"{\") { set $a ${uri}; }",
     "location,~,a${b;}if,($uri,=,{,){set,$a,${uri};}"},
    {"a b#c d} \\; \\.e \\\\;", "a,b#c,d},\\;,\\.e,\\;"},
    {"a { b; unfinished", "a{b;}"},
    LUA("local t = { a = { 1 } }; local n = #t }"),
    LUA("ngx.say(\"a \") ngx.say('}', \"\\\"}\", '\\'{') }"),
    LUA("-- the users' } names\n}"),
    LUA("--[[ \"\n } ]] }"),
    LUA("local text = [==[ ]] }\n listen 443; include no.conf; ]==] }"),
    LUA("if a[b[1]] then server { listen = 443 } end}"),

    /* Includes. */
    {HEADING("/n/main") "a { include x; } b { include /n//x; }\n" HEADING("/n/x") "c;\n",
     "a{include,/n/x;c;}b{include,/n/x;c;}"},
    {HEADING("/n/main") "include s/*;\n" HEADING("/n/s/b") "b;\n" HEADING("/n/s/a") "a;\n" HEADING(
         "/n/s/.c") "c;\n" HEADING("/n/s/d/e") "e;\n",
     "include,/n/s/*;a;b;"},
    {HEADING("/n/main") "include [^a]; include [!b];\n" HEADING("/n/a") "a;\n" HEADING(
         "/n/b") "b;\n",
     "include,/n/[^a];b;include,/n/[!b];a;"},
    {HEADING(MAIN_FILE) "include glbpd/*;\n" HEADING("/etc/nginx/glbpd/api.conf") "a;\n",
     "include,/etc/nginx/glbpd/*;"},
    {HEADING("/n/main") "include *x;\n" HEADING("/n/ax") "\n" HEADING("/n/bx") "b;\n",
     "include,/n/*x;b;"},

    /* Headings that were pasted into a file. */
    {HEADING("/n/main") HEADING("/old/main") "a;\n" HEADING("/n/main") "b;\n", "a;b;"},
};

START_TEST(reads_the_directives_as_nginx_does)
{
    ck_assert_str_eq(outline_of(rows[_i].text), rows[_i].outline);
}
END_TEST

START_TEST(a_directive_knows_its_place_and_its_namesakes)
{
    const char *text = HEADING(
        "/n/main") "b 'x\n'; init_by_lua_block {\n}\ninclude x; a; b;\n" HEADING("/n/x") "\n\nb;\n";
    struct glbp_nginx_tree tree;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, text, strlen(text)), NULL);
    FILE *out = start_output();
    GLBP_EACH_OWN (each, tree.directives, "b")
        fprintf(out, "%s:%u ", each->file, each->line);
    ck_assert_str_eq(end_output(out), "/n/main:2 /n/x:3 /n/main:4 ");
    ck_assert_ptr_null(glbp_nginx_own(tree.directives, "c"));
    glbp_nginx_tree_fini(&tree);
}
END_TEST

/* The limit that is exceeded by `start`, followed by `n` times the piece and by `end`. */
static const char *excess_of(const char *start, const char *piece, size_t n, const char *end)
{
    size_t len = strlen(start) + n * strlen(piece) + strlen(end);
    char *text = glbp_setup_require(malloc(len + 1)), *at = stpcpy(text, start);
    for (size_t i = 0; i < n; i++)
        at = stpcpy(at, piece);
    stpcpy(at, end);
    struct glbp_nginx_tree tree;
    const char *excess = glbp_nginx_tree_init(&tree, text, len);
    glbp_nginx_tree_fini(&tree);
    free(text);
    return excess;
}

START_TEST(refuses_what_nests_too_deep)
{
    const char *too_deep = "blocks and includes that nest more than 64 deep";
    ck_assert_pstr_eq(excess_of("", "a {", GLBP_NGINX_DEPTH_MAX, ""), NULL);
    ck_assert_pstr_eq(excess_of("", "a {", GLBP_NGINX_DEPTH_MAX + 1, ""), too_deep);
    ck_assert_pstr_eq(excess_of(HEADING("/a"), "include a;", 2, ""), too_deep);
}
END_TEST

START_TEST(refuses_too_many_directives)
{
    ck_assert_pstr_eq(excess_of("", "a;", GLBP_NGINX_DIRECTIVES_MAX + 1, ""),
                      "more than a million directives");
}
END_TEST

START_TEST(counts_a_file_for_each_include)
{
    char *file = glbp_setup_format("\n" HEADING("/b") "}%*s\n", 1 << 20, "");
    ck_assert_pstr_eq(excess_of(HEADING("/a"), "include b;", 63, file), NULL);
    ck_assert_pstr_eq(excess_of(HEADING("/a"), "include b;", 64, file), "more than 64 MiB");
    free(file);
}
END_TEST

/* A wildcard that tried every path would exceed the limit. */
START_TEST(a_wildcard_tries_only_the_paths_with_its_prefix)
{
    char *text;
    size_t len, domains_n = 6000;
    FILE *out = glbp_setup_require(open_memstream(&text, &len));
    fputs(HEADING("/n/main") "include sites/*;\n", out);
    for (size_t i = 0; i < domains_n; i++)
        fprintf(out,
                HEADING("/n/sites/%zu") "include d/%zu/a*; include d/%zu/b*;\n" HEADING(
                    "/n/d/%zu/a") "a;\n",
                i, i, i, i);
    ck_assert_int_eq(fclose(out), 0);

    struct glbp_nginx_tree tree;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, text, len), NULL);
    ck_assert_uint_eq(tree.directives->children_n, 1 + 3 * domains_n);
    glbp_nginx_tree_fini(&tree);
    free(text);
}
END_TEST

static const char *facts_of_text(const char *text,
                                 void (*print)(const struct glbp_nginx_tree *, FILE *))
{
    struct glbp_nginx_tree tree;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, text, strlen(text)), NULL);
    FILE *out = start_output();
    print(&tree, out);
    glbp_nginx_tree_fini(&tree);
    return end_output(out);
}

START_TEST(lists_what_a_reload_would_read_in_the_quotes_of_the_shell)
{
    ck_assert_str_eq(
        facts_of_text(HEADING("/n/main") "include m/*; http { include s/[^.]*; }\n" HEADING(
                          "/n/s/it's") "server { include x; }\n",
                      glbp_nginx_print_facts),
        "main_file='/n/main'\nloaded_paths='/n/main\n/n/s/it'\\''s\n/n/m\n/n/s'\nhttp_includes='/n/"
        "s/[!.]*'\n");
}
END_TEST

START_TEST(reads_the_health_file_in_any_layout)
{
    const char *text =
        "# listen 1;\nserver { listen\n0.0.0.0:8009; proxy_set_header host 'a.example'; location = "
        "/health { proxy_pass \"http://127.0.0.1:1/up\"; } }";
    ck_assert_str_eq(facts_of_text(text, glbp_nginx_print_health_facts),
                     "file_health='http://127.0.0.1:1/"
                     "up'\nfile_port='8009'\nfile_authority='a.example'\nfile_scheme=''\n");
}
END_TEST

Suite *tree_suite(void)
{
    Suite *suite = suite_create("tree");
    TCase *tcase = tcase_create("tree");
    tcase_add_loop_test(tcase, reads_the_directives_as_nginx_does, 0, countof(rows));
    tcase_add_test(tcase, a_directive_knows_its_place_and_its_namesakes);
    tcase_add_test(tcase, refuses_what_nests_too_deep);
    tcase_add_test(tcase, refuses_too_many_directives);
    tcase_add_test(tcase, counts_a_file_for_each_include);
    tcase_add_test(tcase, a_wildcard_tries_only_the_paths_with_its_prefix);
    tcase_add_test(tcase, lists_what_a_reload_would_read_in_the_quotes_of_the_shell);
    tcase_add_test(tcase, reads_the_health_file_in_any_layout);
    tcase_set_timeout(tcase, 300);
    suite_add_tcase(suite, tcase);
    return suite;
}
