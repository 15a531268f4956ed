/* Applies all rules to a site, and prints its facts. */
#include "agent/setup/rules.h"

#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/text.h"

void glbp_site_judge(const struct glbp_site *site, struct glbp_findings *findings)
{
    size_t earlier_n = findings->problems_n;
    glbp_check_server_include(site, findings);
    if (findings->problems_n > earlier_n)
        return;

    glbp_check_includes(site, findings);
    glbp_check_cors(site, findings);
    glbp_check_routes(site, findings);
    glbp_check_names(site, findings);
    glbp_check_upstreams(site, findings);
    glbp_check_errors(site, findings);
    glbp_check_limits(site, findings);
}

/* ---- Facts. ---- */

static bool is_health_location(const struct glbp_directive *directive)
{
    if (!glbp_nginx_is(directive, "location"))
        return false;
    struct glbp_location location = glbp_nginx_location(directive);
    return location.kind == GLBP_LOCATION_PATTERN ? strcasestr(location.path, "/health") != NULL
                                                  : strcasecmp(location.path, "/health") == 0;
}

/* Not every nginx knows these directives, so an include may have only those that the site has. */
static void print_directives_in_force(const struct glbp_site *site, FILE *out)
{
    json_t *names = json_object();
    for (const struct glbp_directive *block = site->server; block != NULL; block = block->parent)
        GLBP_EACH_CHILD (each, block)
            if (glbp_nginx_is(
                    each,
                    "add_header_inherit auth_request mirror limit_req limit_conn server_name"))
                glbp_setup_table_add(names, each->words[0], 0);
    glbp_fact_list(out, "site_directives", names, ' ');
}

/* A path with a variable is known only during a request. */
static void print_certificates(const struct glbp_site *site, FILE *out)
{
    json_t *files = json_object();
    GLBP_EACH_OWN (each, glbp_nginx_source(site->server, "ssl_certificate"), "ssl_certificate")
        if (strchr(glbp_nginx_word(each, 1), '$') == NULL)
            glbp_setup_table_add(files, glbp_nginx_word(each, 1), 0);
    glbp_fact_list(out, "certificate_files", files, '\n');
}

static void print_files_with_includes(const struct glbp_site *site, FILE *out)
{
    json_t *files = json_object();
    GLBP_EACH_INSIDE (each, site->tree->directives)
        if (glbp_nginx_is(each, "include") &&
            glbp_text_starts(glbp_nginx_word(each, 1), GLBP_NGINX_OWN_FOLDER))
            glbp_setup_table_add(files, each->file, 0);
    glbp_fact_list(out, "files_with_includes", files, '\n');
}

void glbp_site_print_facts(const struct glbp_site *site, FILE *out)
{
    glbp_fact_flag(out, "has_own_health", glbp_site_find(site, is_health_location) != NULL);
    print_directives_in_force(site, out);
    print_certificates(site, out);
    print_files_with_includes(site, out);
    glbp_buffers_print_facts(site, out);
    glbp_cors_print_facts(site, out);
    glbp_errors_print_facts(site, out);
    glbp_routes_print_facts(site, out);
    glbp_upstreams_print_facts(site, out);
}
