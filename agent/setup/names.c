/* Rules: the hosts' names, which the include adds to the site's block, change nothing else. */
#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"

#define HOST_VARIABLES  "$host $http_host"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

/* ---- A host's name that a block has already. ---- */

static bool listens_on(const struct glbp_directive *server, const char *port)
{
    GLBP_EACH_OWN (listen, server, "listen") {
        const char *endpoint = glbp_nginx_word(listen, 1), *colon = strrchr(endpoint, ':');
        if (strcmp(colon != NULL ? colon + 1 : endpoint, port) == 0)
            return true;
    }
    return false;
}

static void check_taken_name(const struct glbp_site *site, const char *name,
                             struct glbp_findings *findings)
{
    GLBP_EACH_OWN (server, site->server->parent, "server") {
        if (server != site->server && !listens_on(server, site->options->site_port))
            continue;
        GLBP_EACH_OWN (names, server, "server_name")
            if (glbp_nginx_has_word(names, name))
                glbp_findings_quote(findings, names);
    }
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "remove %s from this line, because %s adds that name to the site", name,
                         GLBP_SERVER_INCLUDE);
}

static void check_taken_names(const struct glbp_site *site, struct glbp_findings *findings)
{
    char *names = glbp_setup_format("%s", site->options->host_names), *rest = names;
    for (const char *name; (name = strsep(&rest, " ")) != NULL;)
        if (name[0] != '\0')
            check_taken_name(site, name, findings);
    free(names);
}

/* ---- A rule that closes a location at the site's name would not apply at a host's. ---- */

/* The test is a key of a map: a name, a name with a wildcard, or a pattern after "~" or "~*". */
static enum glbp_verdict matches_name(const char *test, const char *name)
{
    if (test[0] == '~')
        return glbp_nginx_matches(test + 1 + (test[1] == '*'), true, name);

    /* $http_host may have a port, and ".a.com" also means a.com. */
    char pattern[GLBP_NGINX_WORD_SIZE];
    snprintf(pattern, sizeof(pattern), "%s%.*s", test[0] == '.' ? "*" : "", (int)strcspn(test, ":"),
             test);
    bool matches = fnmatch(pattern, name, FNM_CASEFOLD) == 0 ||
                   (test[0] == '.' && strcasecmp(pattern + strlen("*."), name) == 0);
    return matches ? GLBP_VERDICT_YES : GLBP_VERDICT_NO;
}

/* Which names the tests of one "if" or "map" match. */
struct coverage {
    bool has_site, has_host, is_unknown;
};

static void add_test(const struct glbp_site *site, const char *test, struct coverage *coverage)
{
    enum glbp_verdict for_site = matches_name(test, site->options->site_name);
    coverage->has_site |= for_site == GLBP_VERDICT_YES;
    coverage->is_unknown |= for_site == GLBP_VERDICT_UNKNOWN;
    coverage->has_host |= matches_name(test, site->options->own_name) == GLBP_VERDICT_YES;
}

/* An "if" that turns other names away opens nothing, and a request shows whether it does harm. */
static struct coverage cover_if(const struct glbp_site *site, const struct glbp_directive *branch)
{
    struct coverage coverage = {};
    struct glbp_nginx_condition condition = glbp_nginx_condition(branch);
    if (!glbp_text_is_in(condition.variable, HOST_VARIABLES) || condition.comparison[0] == '\0' ||
        (condition.is_negated && glbp_nginx_own(branch, "return") != NULL))
        return coverage;

    char *test =
        glbp_setup_format("%s%s", condition.comparison[0] == '~' ? "~" : "", condition.operand);
    add_test(site, test, &coverage);
    free(test);
    return coverage;
}

static void add_variables(const char *word, json_t *variables)
{
    char *text = glbp_text_lower(word);
    for (char *name = strchr(text, '$'); name != NULL; name = strchr(name, '$')) {
        name += name[1] == '{' ? 2 : 1;
        char *end = name + strspn(name, NAME_CHARACTERS), after = *end;
        *end = '\0';
        glbp_setup_table_add(variables, name, 0);
        *end = after;
    }
    free(text);
}

/* The names of the variables that the site's block uses, in lower case. */
static json_t *collect_variables(const struct glbp_site *site)
{
    json_t *variables = json_object();
    GLBP_EACH_INSIDE (each, site->server)
        for (size_t i = 1; i < each->words_n; i++)
            add_variables(each->words[i], variables);
    return variables;
}

static struct coverage cover_map(const struct glbp_site *site, const struct glbp_directive *map,
                                 const json_t *variables)
{
    struct coverage coverage = {};
    char *result = glbp_text_lower(glbp_nginx_last_word(map));
    bool is_used = result[0] == '$' && glbp_setup_table_find(variables, result + 1) >= 0;
    free(result);
    if (is_used && glbp_text_is_in(glbp_nginx_word(map, 1), HOST_VARIABLES))
        GLBP_EACH_CHILD (entry, map)
            add_test(site, entry->words[0], &coverage);
    return coverage;
}

static void quote_by_coverage(const struct glbp_directive *block, struct coverage coverage,
                              struct glbp_findings *opened, struct glbp_findings *unknown)
{
    if (!coverage.has_host && (coverage.has_site || coverage.is_unknown))
        glbp_findings_quote(coverage.has_site ? opened : unknown, block);
}

static void check_host_rules(const struct glbp_site *site, struct glbp_findings *findings)
{
    struct glbp_findings unknown;
    glbp_findings_init(&unknown, findings->out);
    json_t *variables = collect_variables(site);
    GLBP_EACH_OWN (map, site->server->parent, "map")
        quote_by_coverage(map, cover_map(site, map, variables), findings, &unknown);
    GLBP_EACH_INSIDE (each, site->server)
        if (glbp_nginx_is(each, "if"))
            quote_by_coverage(each, cover_if(site, each), findings, &unknown);
    json_decref(variables);

    const char *site_name = site->options->site_name, *own_name = site->options->own_name;
    glbp_findings_report(findings, GLBP_FINDING_PROBLEM,
                         "this treats the hosts' names differently from %s, so a location that it "
                         "closes would be open at %s. "
                         "Let it match the hosts' names too, as in \"if ($host ~ (^|[.])%s$)\", or "
                         "with a further line in a map",
                         site_name, own_name, site_name);
    glbp_findings_report(
        &unknown, GLBP_FINDING_PROBLEM,
        "the command cannot evaluate this pattern, so a location that it closes might be open at "
        "%s. "
        "List the names instead, as in \"^(a[.]com|b[.]com)$\", without a lookahead or \\b. "
        "If it applies to %s, let it match the hosts' names too, as in \"(^|[.])%s$\"",
        own_name, site_name, site_name);
    findings->problems_n += unknown.problems_n;
    glbp_findings_fini(&unknown);
}

/* ---- A BFF that serves tenants by their names. ---- */

static const char *without_www(const char *name)
{
    return strncasecmp(name, "www.", strlen("www.")) == 0 ? name + strlen("www.") : name;
}

/* Not so a placeholder such as "_" or "localhost", an IP address, or the site's name with "www". */
static bool may_be_tenant(const struct glbp_site *site, const char *name)
{
    if (name[0] == '~')
        return true;
    return strchr(name, '.') != NULL && !isdigit((unsigned char)name[strlen(name) - 1]) &&
           strcasecmp(without_www(name), without_www(site->options->site_name)) != 0 &&
           !glbp_text_is_in(name, site->options->host_names);
}

/* Some apps take it from a header of their own. */
static bool passes_name(const struct glbp_directive *header)
{
    const char *value = glbp_nginx_word(header, 2);
    return glbp_text_is_in(value, HOST_VARIABLES) || glbp_text_starts(value, "$host:");
}

static const struct glbp_directive *find_tenants(const struct glbp_site *site)
{
    GLBP_EACH_OWN (names, site->server, "server_name")
        for (size_t i = 1; i < names->words_n; i++)
            if (may_be_tenant(site, names->words[i]))
                return names;
    return NULL;
}

/* An include cannot correct the header: its location would then lose the headers that it inherits.
 */
static void note_tenants(const struct glbp_site *site, struct glbp_findings *findings)
{
    const struct glbp_directive *tenants = find_tenants(site);
    if (tenants == NULL)
        return;
    GLBP_EACH_API (api, site) {
        GLBP_EACH_OWN (header, glbp_nginx_source(api->location, "proxy_set_header"),
                       "proxy_set_header") {
            if (!passes_name(header))
                continue;
            glbp_findings_quote(findings, tenants);
            glbp_findings_quote(findings, header);
        }
    }
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "this block serves several names, but for the client's requests, the BFF "
                         "gets a host's name such as %s. "
                         "If it chooses a tenant by the name, let it use the header Origin at the "
                         "hosts' names, and list each tenant's origin in --page.",
                         site->options->own_name);
}

void glbp_check_names(const struct glbp_site *site, struct glbp_findings *findings)
{
    check_taken_names(site, findings);
    if (site->options->own_name[0] == '\0')
        return;
    check_host_rules(site, findings);
    note_tenants(site, findings);
}
