/* The locations that the page's requests reach, and a path for each with which the shell can test
 * it. That path must be one that no app has, because even a GET can change data. */
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/nginx_path.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"

#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._~/-"
#define NO_SUCH_ROUTE   "glbpd-setup"

struct routes {
    const struct glbp_site *site;
    json_t *starts; /* of the API's paths */
    json_t *named;  /* from the name of a location of the API to its place in `apis` */
};

/* The start of every path that the location matches, on the heap. For a pattern, that is its
 * leading text. */
static char *start_of(const struct glbp_directive *block)
{
    struct glbp_location location = glbp_nginx_location(block);
    const char *path = location.path;
    if (location.kind == GLBP_LOCATION_PATTERN)
        path = path[0] == '^' ? path + 1 : "";
    return glbp_setup_require(strndup(path, strspn(path, PATH_CHARACTERS)));
}

/* A start of "/" would take in the whole site, so it does not count. */
static struct routes find_routes(const struct glbp_site *site)
{
    struct routes routes = {.site = site, .starts = json_object(), .named = json_object()};
    GLBP_EACH_API (api, site) {
        struct glbp_location location = glbp_nginx_location(api->location);
        char *start = start_of(api->location);
        if (location.kind == GLBP_LOCATION_NAMED)
            glbp_setup_table_add(routes.named, location.path, (size_t)(api - site->apis));
        else if (location.kind != GLBP_LOCATION_EXACT && strlen(start) > 1)
            glbp_setup_table_add(routes.starts, start, 0);
        free(start);
    }
    return routes;
}

static void free_routes(struct routes *routes)
{
    json_decref(routes->starts);
    json_decref(routes->named);
}

/* The client sends all of /api/ to the hosts' names, so /api/search counts without an include. */
static bool is_below_api(const struct routes *routes, const struct glbp_directive *block)
{
    bool is_below = false;
    char *start = start_of(block);
    for (size_t len = strnlen(start, GLBP_NGINX_WORD_SIZE); len > 1 && !is_below; len--) {
        start[len] = '\0';
        is_below = glbp_setup_table_find(routes->starts, start) >= 0;
    }
    free(start);
    return is_below;
}

/* The location that passes on the API's requests to this block: the block itself, or the one that
 * its try_files names. NULL if the block gets no such requests. */
static const struct glbp_directive *find_handler(const struct routes *routes,
                                                 const struct glbp_directive *block)
{
    if (!glbp_nginx_is(block, "location") || glbp_nginx_own(block, "internal") != NULL)
        return NULL;
    if (glbp_nginx_pass(block) != NULL)
        return glbp_site_api_include(block) != NULL || is_below_api(routes, block) ? block : NULL;
    ptrdiff_t place = glbp_setup_table_find(
        routes->named, glbp_nginx_last_word(glbp_nginx_own(block, "try_files")));
    return place >= 0 ? routes->site->apis[place].location : NULL;
}

const struct glbp_directive **glbp_routes_handlers(const struct glbp_site *site)
{
    struct routes routes = find_routes(site);
    const struct glbp_directive **handlers = NULL;
    size_t n = 0;
    for (const struct glbp_directive *each = site->server; each < site->server->end; each++) {
        if (glbp_site_api_include(each) == NULL && find_handler(&routes, each) != each)
            continue;
        handlers = glbp_setup_grow(handlers, n, sizeof(*handlers));
        handlers[n++] = each;
    }
    handlers = glbp_setup_grow(handlers, n, sizeof(*handlers));
    handlers[n] = NULL;
    free_routes(&routes);
    return handlers;
}

/* Such a script gets every request of the API, and chooses the route by the original path. */
static bool is_front_controller(const struct glbp_site *site, const struct glbp_directive *handler)
{
    const char *script = glbp_nginx_fixed_script(handler);
    return glbp_site_api_include(handler) != NULL &&
           glbp_nginx_own(handler, "fastcgi_pass") != NULL &&
           (handler == site->main_api->location ||
            (script != NULL && glbp_text_ends(script, "/index.php")));
}

/* Otherwise, the request could reach a real route. */
static bool app_sees_suffix(const struct glbp_site *site, const struct glbp_directive *block,
                            const struct glbp_directive *handler, const char *path)
{
    if (block != handler && !glbp_nginx_keeps_suffix(block, path))
        return false;
    return is_front_controller(site, handler) ||
           (glbp_nginx_keeps_suffix(handler, path) && glbp_nginx_fixed_script(handler) == NULL);
}

/* On the heap, or NULL if no such path is known. */
static char *find_test_path(const struct glbp_site *site, const struct glbp_directive *block,
                            const struct glbp_directive *handler)
{
    struct glbp_location location = glbp_nginx_location(block);
    char *start = start_of(block);
    bool is_plain_prefix = location.kind == GLBP_LOCATION_PREFIX && start[0] == '/' &&
                           strcmp(start, location.path) == 0;
    char *path = glbp_setup_format(
        "%s" NO_SUCH_ROUTE,
        start[0] == '/' && (is_plain_prefix || start[1] != '\0') ? start : "/api/");
    free(start);

    bool matches =
        is_plain_prefix || (location.kind == GLBP_LOCATION_PATTERN &&
                            glbp_nginx_matches(location.path, false, path) == GLBP_VERDICT_YES);
    if (matches && app_sees_suffix(site, block, handler, path))
        return path;
    free(path);
    return NULL;
}

void glbp_check_routes(const struct glbp_site *site, struct glbp_findings *findings)
{
    struct routes routes = find_routes(site);
    GLBP_EACH_INSIDE (each, site->server) {
        const struct glbp_directive *handler = find_handler(&routes, each);
        if (handler == NULL || !glbp_site_leads_elsewhere(site, glbp_nginx_pass(handler)) ||
            glbp_nginx_location(each).kind == GLBP_LOCATION_NAMED ||
            glbp_nginx_added_header(handler, GLBP_ALLOW_ORIGIN) != NULL)
            continue;
        char *path = find_test_path(site, each, handler);
        if (path == NULL)
            glbp_findings_quote(findings, each);
        free(path);
    }
    glbp_findings_report(findings, GLBP_FINDING_NOTE,
                         "this leads to another server than the BFF, and cannot be tested without "
                         "a request to a real route. Make sure that "
                         "this server sends " GLBP_ALLOW_ORIGIN
                         " too. Otherwise, the page sees an error after a POST was applied.");
    free_routes(&routes);
}

/* Each line has the path, "bff" or "other", whether the handler has the include, and a quote. */
void glbp_routes_print_facts(const struct glbp_site *site, FILE *out)
{
    struct routes routes = find_routes(site);
    json_t *lines = json_object();
    GLBP_EACH_INSIDE (each, site->server) {
        const struct glbp_directive *handler = find_handler(&routes, each);
        char *path = handler != NULL ? find_test_path(site, each, handler) : NULL;
        if (path == NULL)
            continue;

        struct glbp_findings quoter;
        glbp_findings_init(&quoter, NULL);
        glbp_findings_quote(&quoter, each);
        char *quote = glbp_findings_take_quotes(&quoter);
        char *line = glbp_setup_format(
            "%s %s %s %s", path,
            glbp_site_leads_elsewhere(site, glbp_nginx_pass(handler)) ? "other" : "bff",
            glbp_site_api_include(handler) != NULL ? "true" : "false", quote);
        glbp_setup_table_add(lines, line, 0);
        glbp_findings_fini(&quoter);
        free(line);
        free(quote);
        free(path);
    }
    glbp_fact_list(out, "api_routes", lines, '\n');
    free_routes(&routes);
}
