/* Rules: who may reach the API at the hosts' names, and how many connections nginx takes. */
#include <string.h>

#include "agent/base/decimal.h"
#include "agent/setup/rules.h"

#define WORKER_CONNECTIONS 8192U

/* The location's first allow or deny line, unless it has only the server block's. */
static const struct glbp_directive *find_own_access_rule(const struct glbp_directive *block)
{
    for (; glbp_nginx_is(block, "location"); block = block->parent) {
        const struct glbp_directive *allow = glbp_nginx_own(block, "allow"),
                                    *deny = glbp_nginx_own(block, "deny");
        if (allow != NULL || deny != NULL)
            return allow != NULL && (deny == NULL || allow < deny) ? allow : deny;
    }
    return NULL;
}

static void note_access_rules(const struct glbp_site *site, struct glbp_findings *findings)
{
    bool are_all_closed = true;
    GLBP_EACH_API (api, site)
        are_all_closed &= find_own_access_rule(api->location) != NULL;
    GLBP_EACH_API (api, site)
        if (are_all_closed)
            glbp_findings_quote(findings, find_own_access_rule(api->location));
    glbp_findings_report(
        findings, GLBP_FINDING_NOTE,
        "this rule protects the API at the hosts' names too, but not /health and /pool/web, which "
        "shows the hosts' names. "
        "To protect those, repeat your rules in the server block, and allow the hosts' addresses.");

    GLBP_EACH_API (api, site)
        glbp_findings_quote(findings, glbp_nginx_enabled(api->location, "auth_basic"));
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "a browser keeps this password only for the site's name, so the app must "
                         "send it to the hosts in an Authorization header. "
                         "/health and /pool/web have no password.");
}

/* 0 if the block lacks that directive. */
static unsigned long long number_in(const struct glbp_directive *block, const char *name)
{
    const char *text = glbp_nginx_word(glbp_nginx_own(block, name), 1);
    uint64_t number;
    return glbp_decimal_parse(text, strlen(text), &number) ? number : 0;
}

/* Without worker_rlimit_nofile, nginx runs out of files before it closes idle connections. */
static void note_connections(const struct glbp_nginx_tree *tree, struct glbp_findings *findings)
{
    unsigned long long connections =
        number_in(glbp_nginx_own(tree->directives, "events"), "worker_connections");
    bool lacks_connections = connections < WORKER_CONNECTIONS;
    unsigned long long files = 2 * (lacks_connections ? WORKER_CONNECTIONS : connections);
    bool lacks_files = number_in(tree->directives, "worker_rlimit_nofile") < files;
    if (!lacks_connections && !lacks_files)
        return;

    char for_connections[64] = "", for_files[64] = "";
    if (lacks_connections)
        snprintf(for_connections, sizeof(for_connections),
                 "\"worker_connections %u;\" in its events block", WORKER_CONNECTIONS);
    if (lacks_files)
        snprintf(for_files, sizeof(for_files), "\"worker_rlimit_nofile %llu;\" at its top", files);
    glbp_findings_add(findings, GLBP_FINDING_NOTE,
                      "every open browser tab will connect to every host, so raise nginx's limits "
                      "in %s: set %s%s%s. Then reload nginx.",
                      tree->files[0].path, for_connections,
                      lacks_connections && lacks_files ? ", and " : "", for_files);
}

void glbp_check_limits(const struct glbp_site *site, struct glbp_findings *findings)
{
    note_access_rules(site, findings);
    note_connections(site->tree, findings);
}
