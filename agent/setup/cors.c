/* Rules: each response of the API has the CORS headers exactly once. The command must send no POST,
 * so only the tree can show what nginx does to one. */
#include <stdlib.h>
#include <string.h>

#include "agent/setup/rules.h"
#include "agent/setup/text.h"

#define SEE_MANUAL "see \"If nginx adds CORS headers\" in variants.md"

static bool hides(const struct glbp_directive *location, const char *header)
{
    return glbp_nginx_applied_with(location, "proxy_hide_header", header) != NULL;
}

static void check_doubled(const struct glbp_directive *const *handlers, const char *header,
                          struct glbp_findings *findings)
{
    for (; *handlers != NULL; handlers++) {
        if (hides(*handlers, header))
            continue;
        glbp_findings_quote(findings, glbp_nginx_added_header(*handlers, header));
        GLBP_EACH_OWN (branch, *handlers, "if")
            if (glbp_site_passes_in(branch, GLBP_READS) || glbp_site_passes_in(branch, GLBP_WRITES))
                glbp_findings_quote(findings, glbp_nginx_added_header(branch, header));
    }
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "browsers would get this header twice, since the BFF sends it too. Delete the line, or add "
        "\"proxy_hide_header %s;\" beside it, or in its location if it is in an "
        "\"if\"; " SEE_MANUAL,
        header);
}

/* nginx applies the settings of the last "if" that is true. Returns the block that leaves every
 * POST without the header, or NULL if some POST may get it. */
static const struct glbp_directive *find_bare_post(const struct glbp_directive *location)
{
    const struct glbp_directive *last = location;
    bool may_add = glbp_nginx_added_header(location, GLBP_ALLOW_ORIGIN) != NULL;
    GLBP_EACH_OWN (branch, location, "if") {
        enum glbp_verdict verdict = glbp_nginx_holds_for(branch, "POST");
        bool adds = glbp_nginx_added_header(branch, GLBP_ALLOW_ORIGIN) != NULL;
        bool returns = glbp_nginx_own(branch, "return") != NULL;
        if (verdict == GLBP_VERDICT_YES && returns)
            return NULL;
        if (verdict == GLBP_VERDICT_YES) {
            last = branch;
            may_add = adds;
        } else if (verdict == GLBP_VERDICT_UNKNOWN && !returns) {
            may_add |= adds;
        }
    }
    return may_add ? NULL : last;
}

/* Other modules can add the header too, and only a request shows what they do. */
static bool may_set_headers(const struct glbp_directive *directive)
{
    return glbp_nginx_is(directive, "more_set_headers js_header_filter") ||
           glbp_text_starts(directive->words[0], "header_filter_by_lua");
}

static void check_hidden(const struct glbp_site *site, const struct glbp_directive *const *handlers,
                         struct glbp_findings *findings)
{
    if (glbp_site_find(site, may_set_headers) != NULL)
        return;
    for (; *handlers != NULL; handlers++)
        if (glbp_nginx_pass(*handlers) != NULL && hides(*handlers, GLBP_ALLOW_ORIGIN))
            glbp_findings_quote(findings, find_bare_post(*handlers));
    glbp_findings_report(
        findings, GLBP_FINDING_PROBLEM,
        "nginx hides the BFF's " GLBP_ALLOW_ORIGIN
        " here, and adds none to the response to a POST, so the page would "
        "see an error after the POST was applied. Add that header in this block; " SEE_MANUAL);
}

void glbp_check_cors(const struct glbp_site *site, struct glbp_findings *findings)
{
    const struct glbp_directive **handlers = glbp_routes_handlers(site);
    check_doubled(handlers, GLBP_ALLOW_ORIGIN, findings);
    check_doubled(handlers, GLBP_ALLOW_CREDENTIALS, findings);
    check_hidden(site, handlers, findings);
    free(handlers);
}

/* ---- Facts. ---- */

static bool adds_cors(const struct glbp_directive *directive)
{
    return glbp_nginx_is(directive, "add_header") &&
           glbp_text_is_in(glbp_nginx_word(directive, 1),
                           GLBP_ALLOW_ORIGIN " " GLBP_ALLOW_CREDENTIALS);
}

static void print_cors_lines(const struct glbp_site *site, struct glbp_findings *quoter, FILE *out)
{
    GLBP_EACH_OWN (each, site->server->parent, "add_header")
        if (adds_cors(each))
            glbp_findings_quote(quoter, each);
    GLBP_EACH_INSIDE (each, site->server)
        if (adds_cors(each))
            glbp_findings_quote(quoter, each);
    char *quotes = glbp_findings_take_quotes(quoter);
    glbp_fact_text(out, "cors_lines", quotes);
    free(quotes);
}

void glbp_cors_print_facts(const struct glbp_site *site, FILE *out)
{
    struct glbp_findings quoter;
    glbp_findings_init(&quoter, NULL);
    print_cors_lines(site, &quoter, out);
    glbp_findings_fini(&quoter);

    /* A location without headers of its own inherits the server block's, unless that is off. */
    bool inherits =
        strcmp(glbp_nginx_word(glbp_nginx_applied(site->server, "add_header_inherit"), 1), "off") !=
        0;
    glbp_fact_flag(out, "adds_origin",
                   inherits && glbp_nginx_added_header(site->server, GLBP_ALLOW_ORIGIN) != NULL);
    glbp_fact_flag(out, "adds_credentials",
                   inherits &&
                       glbp_nginx_added_header(site->server, GLBP_ALLOW_CREDENTIALS) != NULL);
}
