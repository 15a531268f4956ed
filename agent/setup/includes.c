/* Rules: glbpd's includes are in place, and take nothing away from the site's own lines. */
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"

static bool lacks_wildcard(const char *path)
{
    return (strstr(path, "/glbpd/server") != NULL || strstr(path, "/glbpd/api") != NULL) &&
           !glbp_text_ends(path, "/server*.conf") && !glbp_text_ends(path, "/api*.conf");
}

void glbp_check_server_include(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_INSIDE (each, site->tree->directives)
        if (glbp_nginx_is(each, "include") && lacks_wildcard(glbp_nginx_word(each, 1)))
            glbp_findings_quote(findings, each);
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "write %s and %s. With the wildcard, nginx starts even without those files",
        GLBP_SERVER_INCLUDE, GLBP_API_INCLUDE);
    if (site->server != NULL)
        return;

    GLBP_EACH_INSIDE (each, site->tree->directives)
        if (glbp_site_is_server_include(each))
            glbp_findings_quote(findings, each);
    if (json_object_size(findings->quotes) == 0)
        glbp_findings_add(
            findings, GLBP_FINDING_PROBLEM,
            "no server block has %s: add that line to the block of %s, directly below its "
            "server_name. "
            "Also add %s as the first line of each location that passes requests to the BFF",
            GLBP_SERVER_INCLUDE, site->options->site, GLBP_API_INCLUDE);
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "keep this line only once, in the server block of %s itself",
                         site->options->site);
}

static void check_server_order(const struct glbp_site *site, struct glbp_findings *findings)
{
    const struct glbp_directive *name = glbp_nginx_own(site->server, "server_name");
    if (name != NULL && name > site->include)
        glbp_findings_quote(findings, name);
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "move %s below this line. Otherwise, $server_name would become a host's name",
        GLBP_SERVER_INCLUDE);

    for (const struct glbp_directive *each = site->server; each < site->include; each++) {
        const struct glbp_directive *block =
            glbp_nginx_is(each->parent, "if") ? each->parent->parent : each->parent;
        if (block == site->server && glbp_nginx_is(each, "rewrite break"))
            glbp_findings_quote(findings, each);
    }
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "move this line below %s, because it can make nginx skip that file",
                         GLBP_SERVER_INCLUDE);
}

static void check_api_includes(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_API (api, site) {
        const struct glbp_directive *rule = glbp_site_first_rule(api->location);
        if (rule != NULL && rule < api->include)
            glbp_findings_quote(findings, api->include);
    }
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "make this the first line of its location, so that the location's own "
                         "rules keep their effect");

    if (site->apis_n == 0)
        glbp_findings_add(findings, GLBP_FINDING_PROBLEM,
                          "no location of the site has %s: add it as the first line of each "
                          "location that passes requests to the BFF",
                          GLBP_API_INCLUDE);

    GLBP_EACH_API (api, site)
        if (!glbp_nginx_is(api->location, "location") || api->pass == NULL)
            glbp_findings_quote(findings, api->include);
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "move this line into the location that has the proxy_pass to the BFF");
}

static void note_missing_includes(const struct glbp_site *site, struct glbp_findings *findings)
{
    char target[GLBP_NGINX_WORD_SIZE];
    json_t *targets = json_object();
    GLBP_EACH_API (api, site)
        if (api->pass != NULL)
            glbp_setup_table_add(targets, glbp_nginx_target(api->pass, target), 0);

    GLBP_EACH_INSIDE (each, site->server) {
        const struct glbp_directive *pass = glbp_nginx_pass(each);
        if (pass != NULL && glbp_nginx_is(each, "location") &&
            glbp_site_api_include(each) == NULL &&
            glbp_setup_table_find(targets, glbp_nginx_target(pass, target)) >= 0 &&
            !glbp_text_ends(glbp_nginx_last_word(each), "/health") &&
            glbp_nginx_own(each, "internal") == NULL)
            glbp_findings_quote(findings, each);
    }
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "this location leads to the BFF too. If the client sends requests there, "
                         "add %s as its first line, so that it can retry them.",
                         GLBP_API_INCLUDE);
    json_decref(targets);
}

static bool includes_file(const struct glbp_directive *directive, const char *suffix)
{
    return glbp_nginx_is(directive, "include") &&
           glbp_text_ends(glbp_nginx_word(directive, 1), suffix);
}

static bool includes_full_setup(const struct glbp_directive *directive)
{
    return includes_file(directive, "/glbpd-server.conf");
}

/* One of the lines of "The files by hand". */
static bool is_written_by_hand(const struct glbp_directive *directive)
{
    struct glbp_location location = glbp_nginx_location(directive);
    return includes_file(directive, "/glbpd-errors.conf") ||
           (glbp_nginx_is(directive, "set") &&
            strcasecmp(glbp_nginx_word(directive, 1), "$glbpd_page") == 0) ||
           (glbp_nginx_is(directive, "location") && location.kind == GLBP_LOCATION_EXACT &&
            strcmp(location.path, "/pool/web") == 0);
}

static void check_earlier_setup(const struct glbp_site *site, struct glbp_findings *findings)
{
    glbp_findings_quote(findings, glbp_site_find(site, includes_full_setup));
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "this site is set up for the client already, as in nginx-cors.md, "
                         "and does not need --client");

    GLBP_EACH_INSIDE (each, site->server)
        if (is_written_by_hand(each))
            glbp_findings_quote(findings, each);
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "glbpd's includes replace these lines. Delete them, and do not reload "
                         "nginx before you run this command again");
}

/* The include has an error_page and a proxy_hide_header, and a block with such a line inherits
 * none. */
static void check_inheritance(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_CHILD (each, site->server->parent)
        if (glbp_nginx_is(each, "error_page proxy_hide_header") &&
            glbp_nginx_own(site->server, each->words[0]) == NULL)
            glbp_findings_quote(findings, each);
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "repeat this in the site's server block, which no longer inherits it once "
                         "it has glbpd's include");

    GLBP_EACH_API (api, site) {
        const struct glbp_directive *block = glbp_nginx_source(api->location, "proxy_hide_header");
        if (glbp_nginx_is(block, "location") &&
            glbp_nginx_own_with(block, "proxy_hide_header", "GLBP-Unsent") == NULL)
            glbp_findings_quote(findings, glbp_nginx_own(block, "proxy_hide_header"));
    }
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "add \"proxy_hide_header GLBP-Unsent;\" beside this line. Otherwise, a POST could be "
        "applied twice if the BFF forwards a response with that header");
}

void glbp_check_includes(const struct glbp_site *site, struct glbp_findings *findings)
{
    check_server_order(site, findings);
    check_api_includes(site, findings);
    note_missing_includes(site, findings);
    check_earlier_setup(site, findings);
    check_inheritance(site, findings);
}
