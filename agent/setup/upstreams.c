/* Rules: the servers behind the API are this host's, and one fault does not disable them. */
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"

static bool is_local(const struct glbp_directive *server)
{
    return glbp_nginx_is_loopback(glbp_nginx_word(server, 1)) ||
           glbp_text_starts(glbp_nginx_word(server, 1), "unix:");
}

static bool leads_to_other_hosts(const struct glbp_directive *upstream)
{
    GLBP_EACH_OWN (server, upstream, "server")
        if (!is_local(server))
            return true;
    return false;
}

/* ---- localhost. nginx counts failures only in a group of several addresses. It repeats a failed
 * GET at each of them, and so disables them all. ---- */

/* With max_fails=0, nginx never takes an address out of use. It never uses a server that is marked
 * down, and keeps no failures for a target with variables. */
static bool uses_localhost(const struct glbp_nginx_tree *tree, const struct glbp_directive *line)
{
    char target[GLBP_NGINX_WORD_SIZE];
    if (glbp_nginx_is(line, "server"))
        return glbp_nginx_is_localhost(glbp_nginx_word(line, 1)) &&
               !glbp_nginx_has_word(line, "max_fails=0") && !glbp_nginx_has_word(line, "down");
    return glbp_text_ends(line->words[0], "_pass") &&
           glbp_nginx_is_localhost(glbp_nginx_target(line, target)) &&
           strchr(glbp_nginx_word(line, 1), '$') == NULL &&
           glbp_nginx_upstream_of(tree, line) == NULL;
}

static void quote_localhost(const struct glbp_nginx_tree *tree, const struct glbp_directive *line,
                            struct glbp_findings *findings)
{
    if (line == NULL || !uses_localhost(tree, line))
        return;
    char *text = glbp_setup_format("%s %s", line->words[0], glbp_nginx_word(line, 1));
    glbp_findings_quote_as(findings, line, text);
    free(text);
}

void glbp_note_localhost(const struct glbp_nginx_tree *tree, struct glbp_findings *findings)
{
    const struct glbp_directive *http = glbp_nginx_own(tree->directives, "http");
    if (http == NULL)
        return;
    GLBP_EACH_CHILD (block, http)
        if (glbp_nginx_is(block, "server upstream"))
            GLBP_EACH_INSIDE (line, block)
                quote_localhost(tree, line, findings);

    char *quotes = glbp_findings_take_quotes(findings);
    if (quotes[0] != '\0')
        glbp_findings_add(findings, GLBP_FINDING_NOTE,
                          "nginx uses the name localhost in %s. That name usually has two "
                          "addresses, and nginx then responds with 502 for 10 s "
                          "after one failed request, while the health check still passes. Write "
                          "127.0.0.1 instead, or [::1] for a program that "
                          "listens only there. Then reload nginx.",
                          quotes);
    free(quotes);
}

/* The client would repeat the request that caused such an outage at every other host. */
static void check_localhost(const struct glbp_site *site, struct glbp_findings *findings)
{
    GLBP_EACH_API (api, site) {
        quote_localhost(site->tree, api->pass, findings);
        GLBP_EACH_OWN (server, api->upstream, "server")
            quote_localhost(site->tree, server, findings);
    }
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "write 127.0.0.1 instead of localhost, and let the BFF listen there. That "
                         "name usually has two addresses, "
                         "and nginx then responds with 502 for 10 s after one failed request, "
                         "while the health check still passes");
}

/* ---- Reused connections. ---- */

static bool reuses_by_default(const struct glbp_site *site, const struct glbp_api *api)
{
    const char *version = strstr(site->options->nginx, " nginx/");
    if (version == NULL || strverscmp(version, " nginx/1.29.7") < 0)
        return false;
    const struct glbp_directive *connection =
        glbp_nginx_applied_with(api->location, "proxy_set_header", "Connection");
    return glbp_nginx_is(api->pass, "proxy_pass") && !glbp_nginx_has_word(connection, "close") &&
           glbp_nginx_applied_with(api->location, "proxy_http_version", "1.0") == NULL;
}

/* The line because of which nginx reuses connections to the API's upstream, or NULL. */
static const struct glbp_directive *find_reuse(const struct glbp_site *site,
                                               const struct glbp_api *api)
{
    const struct glbp_directive *keepalive = glbp_nginx_own(api->upstream, "keepalive");
    if (glbp_nginx_own_with(api->upstream, "keepalive_requests", "1") != NULL)
        return NULL;
    if (keepalive != NULL)
        return strcmp(glbp_nginx_word(keepalive, 1), "0") != 0 ? keepalive : NULL;
    return reuses_by_default(site, api) ? api->upstream : NULL;
}

static void note_several_targets(const struct glbp_site *site, struct glbp_findings *findings)
{
    if (site->options->health_port[0] != '\0')
        return;
    GLBP_EACH_API (api, site)
        if (api->pass != NULL && site->main_api->pass != NULL &&
            glbp_site_leads_elsewhere(site, api->pass))
            glbp_findings_quote(findings, site->main_api->pass);
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "the API's locations lead to several servers, and the command takes this "
                         "first one for the BFF. "
                         "If another is the BFF, pass its health route as --health.");
}

void glbp_check_upstreams(const struct glbp_site *site, struct glbp_findings *findings)
{
    check_localhost(site, findings);
    note_several_targets(site, findings);

    GLBP_EACH_API (api, site)
        if (leads_to_other_hosts(api->upstream))
            glbp_findings_quote(findings, api->upstream);
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "this leads to other hosts, so a drained BFF still gets requests. Keep it "
                         "until your users have the client, and then follow "
                         "\"An upstream of several hosts\" in variants.md.");

    GLBP_EACH_API (api, site)
        glbp_findings_quote(findings, find_reuse(site, api));
    glbp_findings_report(
        findings, GLBP_FINDING_NOTE,
        "if the BFF runs in Node, add \"keepalive_requests 1;\" to the upstream. Otherwise, in an "
        "overload the health checks wait much longer than your users.");
}

/* ---- Facts. ---- */

static bool has_backup(const struct glbp_directive *upstream)
{
    GLBP_EACH_OWN (server, upstream, "server")
        if (glbp_nginx_has_word(server, "backup"))
            return true;
    return false;
}

/* While one of several local copies runs, the API works, so /health must take the same way. With a
 * server on another host, or a backup such as a maintenance page, that way would make a dead BFF
 * look healthy. */
static const char *find_health_upstream(const struct glbp_api *api)
{
    const struct glbp_directive *first =
        api != NULL ? glbp_nginx_own(api->upstream, "server") : NULL;
    if (first == NULL || first->namesake == NULL || leads_to_other_hosts(api->upstream) ||
        has_backup(api->upstream) || !glbp_text_starts(glbp_nginx_word(api->pass, 1), "http://"))
        return "";
    return glbp_nginx_word(api->upstream, 1);
}

void glbp_upstreams_print_facts(const struct glbp_site *site, FILE *out)
{
    const struct glbp_api *api = site->main_api;
    glbp_fact_list(out, "bff_ports", glbp_site_ports(api), ' ');
    bool is_health_given = site->options->health_port[0] != '\0';
    glbp_fact_text(out, "health_upstream", is_health_given ? "" : find_health_upstream(api));
}
