/* Rules: at the hosts' names, the page can read nginx's own errors, and retry a POST that reached
 * no BFF. api.conf does that with an error_page inside an "if". */
#include <stdcountof.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"

#define ERROR_PAGE "\"error_page 429 502 504 @glbpd;\""

static const char *const INTERCEPTS[] = {"proxy_intercept_errors", "fastcgi_intercept_errors",
                                         "uwsgi_intercept_errors", "scgi_intercept_errors",
                                         "grpc_intercept_errors"};

/* ---- Lines because of which nginx must not let the client retry, or cannot without harm. ---- */

/* The names of the site's locations that pass a request to another server. */
static json_t *collect_fallbacks(const struct glbp_site *site)
{
    json_t *names = json_object();
    GLBP_EACH_OWN (each, site->server, "location")
        if (glbp_nginx_location(each).kind == GLBP_LOCATION_NAMED && glbp_nginx_pass(each) != NULL)
            glbp_setup_table_add(names, glbp_nginx_word(each, 1), 0);
    return names;
}

/* Such a page is a route, as to a login or a spare server. That of api.conf would replace it. */
static void quote_routing_pages(const struct glbp_api *api, const json_t *fallbacks,
                                struct glbp_findings *findings)
{
    bool has_login = glbp_nginx_enabled(api->location, "auth_request") != NULL;
    GLBP_EACH_OWN (page, glbp_nginx_source(api->location, "error_page"), "error_page") {
        bool is_refusal = glbp_nginx_has_word(page, "401") || glbp_nginx_has_word(page, "403");
        if ((has_login && is_refusal) ||
            glbp_setup_table_find(fallbacks, glbp_nginx_last_word(page)) >= 0)
            glbp_findings_quote(findings, page);
    }
}

static void quote_obstacles(const struct glbp_site *site, struct glbp_findings *findings)
{
    json_t *fallbacks = collect_fallbacks(site);
    GLBP_EACH_API (api, site) {
        glbp_findings_quote(findings, glbp_nginx_enabled(api->location, "mirror"));
        for (size_t i = 0; i < countof(INTERCEPTS); i++)
            glbp_findings_quote(findings, glbp_nginx_enabled(api->location, INTERCEPTS[i]));
        glbp_findings_quote(findings, glbp_nginx_own(api->location, "try_files"));
        quote_routing_pages(api, fallbacks, findings);
    }
    json_decref(fallbacks);
}

static bool allows_retries(const struct glbp_site *site)
{
    struct glbp_findings obstacles;
    glbp_findings_init(&obstacles, NULL);
    quote_obstacles(site, &obstacles);
    bool result = json_object_size(obstacles.quotes) == 0;
    glbp_findings_fini(&obstacles);
    return result;
}

/* ---- nginx keeps the settings of the last true "if" only. ---- */

static bool leads_to_glbpd(const struct glbp_directive *block)
{
    GLBP_EACH_OWN (page, glbp_nginx_source(block, "error_page"), "error_page")
        if (glbp_nginx_has_word(page, "502"))
            return strcmp(glbp_nginx_last_word(page), "@glbpd") == 0;
    return false;
}

/* Quotes each "if" that replaces the include's for some writes. is_movable: those below which the
 * include may stand, or else the others. */
static void quote_later_branches(const struct glbp_site *site, bool is_movable,
                                 struct glbp_findings *findings)
{
    GLBP_EACH_API (api, site) {
        const struct glbp_directive *rule = glbp_site_first_rule(api->location);
        GLBP_EACH_OWN (branch, api->location, "if")
            if (branch > api->include && (rule == NULL || branch < rule) == is_movable &&
                glbp_site_passes_in(branch, GLBP_WRITES) && !leads_to_glbpd(branch))
                glbp_findings_quote(findings, branch);
    }
}

static void check_later_branches(const struct glbp_site *site, struct glbp_findings *findings)
{
    quote_later_branches(site, true, findings);
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "move %s below the closing brace of this block. nginx keeps only the last \"if\" that is "
        "true, "
        "so this one would replace the include's, and a POST would not be retried after a crash",
        GLBP_API_INCLUDE);

    quote_later_branches(site, false, findings);
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "nginx keeps only the last \"if\" that is true, so where this one is, a "
                         "POST is not retried after a crash. "
                         "To have it retried, add " ERROR_PAGE
                         " inside this block once this command has run, and reload nginx. That "
                         "line also replaces your error "
                         "pages for those requests at the site's own name.");
}

/* ---- nginx rejects a large body before it runs any "if", so server.conf has a page for 413. ----
 */

static bool has_readable_errors(const struct glbp_directive *block)
{
    return glbp_nginx_has_word(glbp_nginx_added_header(block, GLBP_ALLOW_ORIGIN), "always");
}

/* Such a header may tell an uploader the limit. One that the server block repeats is kept. */
static void quote_headers_beside_limit(const struct glbp_site *site,
                                       const struct glbp_directive *location,
                                       struct glbp_findings *findings)
{
    if (glbp_nginx_own(location, "client_max_body_size") == NULL)
        return;
    GLBP_EACH_OWN (header, location, "add_header")
        if (glbp_nginx_has_word(header, "always") &&
            glbp_nginx_added_header(site->server, glbp_nginx_word(header, 1)) == NULL)
            glbp_findings_quote(findings, header);
}

/* Whether the line hands the request to a program, or to another location that may. */
static bool hands_over(const struct glbp_directive *line)
{
    const char *name = line->words[0], *last = glbp_nginx_last_word(line);
    return glbp_text_ends(name, "_pass") || glbp_text_starts(name, "content_by_lua") ||
           glbp_nginx_is(line, "js_content perl") ||
           (glbp_nginx_is(line, "try_files") && last[0] != '=') ||
           (glbp_nginx_is(line, "rewrite") && strcmp(last, "last") == 0);
}

static bool takes_uploads(const struct glbp_directive *location)
{
    GLBP_EACH_CHILD (each, location) {
        if (hands_over(each))
            return true;
        if (glbp_nginx_is(each, "if limit_except"))
            GLBP_EACH_CHILD (line, each)
                if (hands_over(line))
                    return true;
    }
    return glbp_nginx_enabled(location, "dav_methods") != NULL ||
           glbp_nginx_enabled(location, "passenger_enabled") != NULL;
}

/* The page for 413 takes a location's own headers from its response, at the site's own name too.
 * This quotes those on which an uploader relies. Nobody uploads to a location that only serves
 * files, and one with error pages of its own does not inherit that page. */
static void quote_upload_headers(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_INSIDE (each, site->server) {
        if (!glbp_nginx_is(each, "location") ||
            glbp_nginx_is(glbp_nginx_source(each, "error_page"), "location"))
            continue;
        quote_headers_beside_limit(site, each, findings);

        const struct glbp_directive *cors = glbp_nginx_added_header(each, GLBP_ALLOW_ORIGIN);
        if (takes_uploads(each) && cors != NULL && has_readable_errors(each) &&
            glbp_nginx_is(cors->parent, "location"))
            glbp_findings_quote(findings, cors);
    }
}

static bool intercepts_errors(const struct glbp_directive *directive)
{
    return glbp_text_ends(directive->words[0], "_intercept_errors") &&
           glbp_nginx_has_word(directive, "on");
}

static bool handles_413(const struct glbp_site *site)
{
    GLBP_EACH_OWN (page, site->server, "error_page")
        if (glbp_nginx_has_word(page, "413"))
            return true;
    return glbp_site_find(site, intercepts_errors) != NULL;
}

static void note_unreadable_413(const struct glbp_site *site, struct glbp_findings *findings)
{
    bool is_readable = true;
    GLBP_EACH_API (api, site)
        is_readable &= has_readable_errors(api->location);
    if (is_readable || handles_413(site))
        return;
    quote_upload_headers(site, findings);
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "to keep this header on nginx's status 413, the command adds no page for "
                         "that status. So an upload that is "
                         "too large for the API gives the app a network error.");
}

static void note_limit_statuses(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_API (api, site) {
        if (glbp_nginx_applied_with(api->location, "limit_req_status", "429") == NULL)
            glbp_findings_quote(findings, glbp_nginx_applied(api->location, "limit_req"));
        if (glbp_nginx_applied_with(api->location, "limit_conn_status", "429") == NULL)
            glbp_findings_quote(findings, glbp_nginx_applied(api->location, "limit_conn"));
    }
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "add \"limit_req_status 429;\" or \"limit_conn_status 429;\". With "
                         "another status, the app gets a network error when it exceeds the limit.");
}

void glbp_check_errors(const struct glbp_site *site, struct glbp_findings *findings)
{
    quote_obstacles(site, findings);
    glbp_findings_report(
        findings, GLBP_FINDING_NOTE,
        "because of this, nginx does not tell the client that a request has reached no BFF, so "
        "more POSTs fail when a BFF crashes. "
        "If only some locations are affected, remove %s from those, and run this command again.",
        GLBP_API_INCLUDE);
    if (allows_retries(site))
        check_later_branches(site, findings);
    note_unreadable_413(site, findings);
    note_limit_statuses(site, findings);
}

/* ---- Facts. ---- */

/* With "off", the include's "if" would inherit nothing from its location. Older versions of nginx
 * lack these directives, so the include has only those that the site has. */
static void print_inheritance_switches(const struct glbp_site *site, FILE *out)
{
    static const char *const names[] = {"add_header_inherit", "add_trailer_inherit"};
    json_t *switches = json_object();
    GLBP_EACH_API (api, site)
        for (size_t i = 0; i < countof(names); i++)
            if (glbp_nginx_applied_with(api->location, names[i], "off") != NULL)
                glbp_setup_table_add(switches, names[i], 0);
    glbp_fact_list(out, "inheritance_switches", switches, ' ');
}

void glbp_errors_print_facts(const struct glbp_site *site, FILE *out)
{
    struct glbp_findings obstacles;
    glbp_findings_init(&obstacles, NULL);
    quote_upload_headers(site, &obstacles);
    glbp_fact_flag(out, "allows_413_page",
                   !handles_413(site) && json_object_size(obstacles.quotes) == 0);
    glbp_findings_fini(&obstacles);

    glbp_fact_flag(out, "allows_retries", allows_retries(site));
    print_inheritance_switches(site, out);
}
