/* The sites that the tests judge. */
#include "tests/unit/setup/fixture.h"

#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"

const struct glbp_setup_options OPTIONS = {
    .site = "https://shop.example.com",
    .site_name = "shop.example.com",
    .site_port = "443",
    .address = "10.0.0.101",
    .host_names = " bff-1.shop.example.com bff-2.shop.example.com",
    .own_name = "bff-1.shop.example.com",
    .health_port = "",
    .nginx = "nginx version: nginx/1.22.1",
    .page_bytes = 4096,
};

static char output[1 << 14];

FILE *start_output(void)
{
    output[0] = '\0';
    FILE *out = fmemopen(output, sizeof(output), "w");
    ck_assert_ptr_nonnull(out);
    return out;
}

const char *end_output(FILE *out)
{
    ck_assert_int_eq(fclose(out), 0);
    return output;
}

static const char *or_else(const char *text, const char *otherwise)
{
    return text != NULL ? text : otherwise;
}

static void judge(const struct glbp_site *site, FILE *out)
{
    struct glbp_findings findings;
    glbp_findings_init(&findings, out);
    glbp_site_judge(site, &findings);
    glbp_findings_fini(&findings);
}

static const char *ask(const char *dump, const struct glbp_setup_options *options,
                       void (*question)(const struct glbp_site *, FILE *))
{
    struct glbp_nginx_tree tree;
    struct glbp_site site;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, dump, strlen(dump)), NULL);
    glbp_site_init(&site, &tree, options);
    FILE *out = start_output();
    question(&site, out);
    glbp_site_fini(&site);
    glbp_nginx_tree_fini(&tree);
    return end_output(out);
}

static const char *ask_about(const struct layout *layout,
                             void (*question)(const struct glbp_site *, FILE *))
{
    char *dump = glbp_setup_format(
        HEADING(MAIN_FILE) "%s http { %s server { listen 443 ssl; %s server_name "
                           "shop.example.com; " SERVER_INCLUDE " location /api/ { %s " API_INCLUDE
                           " %s %s } %s } }\n",
        or_else(layout->main, "worker_rlimit_nofile 16384; events { worker_connections 8192; }"),
        or_else(layout->http, ""), or_else(layout->above, ""), or_else(layout->first, ""),
        or_else(layout->pass, PASS), or_else(layout->api, ""), or_else(layout->server, ""));
    struct glbp_setup_options options = OPTIONS;
    options.nginx = or_else(layout->nginx, options.nginx);
    options.health_port = or_else(layout->health_port, "");
    const char *result = ask(dump, &options, question);
    free(dump);
    return result;
}

const char *findings_of(const struct layout *layout)
{
    return ask_about(layout, judge);
}

const char *facts_of(const struct layout *layout)
{
    return ask_about(layout, glbp_site_print_facts);
}

const char *findings_of_text(const char *dump)
{
    return ask(dump, &OPTIONS, judge);
}

void assert_line(const char *text, const char *parts)
{
    if (parts == NULL) {
        ck_assert_str_eq(text, "");
        return;
    }
    ck_assert_msg(text[0] != '\0' && strcspn(text, "\n") == strlen(text) - 1,
                  "not one line for %s: %.900s", parts, text);
    for (const char *rest = text; *parts != '\0'; parts += *parts == '|') {
        size_t len = strcspn(parts, "|");
        rest = memmem(rest, strlen(rest), parts, len);
        ck_assert_msg(rest != NULL, "no %s in: %.900s", parts, text);
        rest += len;
        parts += len;
    }
}

void assert_has_line(const char *text, const char *line)
{
    char *lines = glbp_setup_format("\n%s", text), *wanted = glbp_setup_format("\n%s\n", line);
    bool is_found = strstr(lines, wanted) != NULL;
    free(lines);
    free(wanted);
    ck_assert_msg(is_found, "no %s in: %.900s", line, text);
}

char *with_double_quotes(const char *text)
{
    char *copy = strdup(text);
    ck_assert_ptr_nonnull(copy);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    return copy;
}
