/* Facts about nginx's files that do not depend on a site. */
#include "agent/setup/nginx_facts.h"

#include <stdlib.h>
#include <string.h>

#include "agent/setup/findings.h"
#include "agent/setup/memory.h"
#include "agent/setup/nginx_query.h"

/* A file that is added to this folder, or removed from it, changes what the include reads. */
static void add_watched_folder(json_t *paths, const char *pattern)
{
    const char *slash = strrchr(pattern, '/');
    if (slash == NULL || strchr(slash, '*') == NULL)
        return;
    char *folder = glbp_setup_require(strndup(pattern, (size_t)(slash - pattern)));
    glbp_setup_table_add(paths, folder, 0);
    free(folder);
}

/* The shell negates a class with "!" only. */
static void add_shell_pattern(json_t *patterns, const char *pattern)
{
    char *copy = glbp_setup_format("%s", pattern);
    for (char *bracket = copy; (bracket = strstr(bracket, "[^")) != NULL;)
        bracket[1] = '!';
    glbp_setup_table_add(patterns, copy, 0);
    free(copy);
}

void glbp_nginx_print_facts(const struct glbp_nginx_tree *tree, FILE *out)
{
    json_t *paths = json_object(), *patterns = json_object();
    for (size_t i = 0; i < tree->files_n; i++)
        glbp_setup_table_add(paths, tree->files[i].path, 0);
    GLBP_EACH_INSIDE (each, tree->directives)
        if (glbp_nginx_is(each, "include"))
            add_watched_folder(paths, glbp_nginx_word(each, 1));
    GLBP_EACH_OWN (include, glbp_nginx_own(tree->directives, "http"), "include")
        add_shell_pattern(patterns, glbp_nginx_word(include, 1));

    glbp_fact_text(out, "main_file", tree->files[0].path);
    glbp_fact_list(out, "loaded_paths", paths, '\n');
    glbp_fact_list(out, "http_includes", patterns, '\n');
}

static const struct glbp_directive *find_first(const struct glbp_nginx_tree *tree, const char *name)
{
    GLBP_EACH_INSIDE (each, tree->directives)
        if (glbp_nginx_is(each, name))
            return each;
    return NULL;
}

static const char *header_of(const struct glbp_directive *pass, const char *header)
{
    return pass == NULL ? ""
                        : glbp_nginx_word(
                              glbp_nginx_applied_with(pass->parent, "proxy_set_header", header), 2);
}

void glbp_nginx_print_health_facts(const struct glbp_nginx_tree *tree, FILE *out)
{
    const struct glbp_directive *pass = find_first(tree, "proxy_pass");
    const char *endpoint = glbp_nginx_word(find_first(tree, "listen"), 1),
               *colon = strrchr(endpoint, ':');
    glbp_fact_text(out, "file_health", glbp_nginx_word(pass, 1));
    glbp_fact_text(out, "file_port", colon != NULL ? colon + 1 : endpoint);
    glbp_fact_text(out, "file_authority", header_of(pass, "Host"));
    glbp_fact_text(out, "file_scheme", header_of(pass, "X-Forwarded-Proto"));
}

void glbp_nginx_print_include_facts(const struct glbp_nginx_tree *tree, FILE *out)
{
    json_t *names = json_object();
    GLBP_EACH_OWN (line, tree->directives, "server_name")
        for (size_t i = 1; i < line->words_n; i++)
            if (line->words[i][0] != '\0')
                glbp_setup_table_add(names, line->words[i], 0);
    glbp_fact_list(out, "file_names", names, ' ');
}
