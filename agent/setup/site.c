/* Finds the site in the tree. */
#include "agent/setup/site.h"

#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/text.h"

bool glbp_site_is_server_include(const struct glbp_directive *directive)
{
    return glbp_nginx_is(directive, "include") &&
           strcmp(glbp_nginx_word(directive, 1), GLBP_NGINX_OWN_FOLDER "server*.conf") == 0;
}

const struct glbp_directive *glbp_site_api_include(const struct glbp_directive *location)
{
    return glbp_nginx_own_with(location, "include", GLBP_NGINX_OWN_FOLDER "api*.conf");
}

const struct glbp_directive *glbp_site_first_rule(const struct glbp_directive *location)
{
    GLBP_EACH_CHILD (each, location) {
        if (glbp_nginx_is(each, "rewrite break"))
            return each;
        if (!glbp_nginx_is(each, "if"))
            continue;
        GLBP_EACH_CHILD (line, each)
            if (!glbp_nginx_is(line, "set return include"))
                return each;
    }
    return NULL;
}

bool glbp_site_passes_in(const struct glbp_directive *branch, const char *const *methods)
{
    if (glbp_nginx_own(branch, "return") != NULL)
        return false;
    for (; *methods != NULL; methods++)
        if (glbp_nginx_holds_for(branch, *methods) != GLBP_VERDICT_NO)
            return true;
    return false;
}

static void add_port(json_t *ports, const char *address)
{
    const char *colon = strrchr(address, ':');
    if (colon != NULL && glbp_text_is_number(colon + 1))
        glbp_setup_table_add(ports, colon + 1, 0);
}

static bool is_primary(const struct glbp_directive *server)
{
    return !glbp_nginx_has_word(server, "down") && !glbp_nginx_has_word(server, "backup");
}

json_t *glbp_site_ports(const struct glbp_api *api)
{
    json_t *ports = json_object();
    if (api == NULL || !glbp_nginx_is(api->pass, "proxy_pass"))
        return ports;
    const struct glbp_directive *first = NULL;
    GLBP_EACH_OWN (server, api->upstream, "server") {
        if (!is_primary(server))
            continue;
        if (first == NULL)
            first = server;
        if (glbp_nginx_is_loopback(glbp_nginx_word(server, 1)))
            add_port(ports, glbp_nginx_word(server, 1));
    }

    char target[GLBP_NGINX_WORD_SIZE];
    if (api->upstream == NULL)
        add_port(ports, glbp_nginx_target(api->pass, target));
    else if (json_object_size(ports) == 0)
        add_port(ports, glbp_nginx_word(first, 1));
    return ports;
}

bool glbp_site_leads_elsewhere(const struct glbp_site *site, const struct glbp_directive *pass)
{
    char target[GLBP_NGINX_WORD_SIZE], bff[GLBP_NGINX_WORD_SIZE];
    return strcmp(glbp_nginx_target(pass, target), glbp_nginx_target(site->main_api->pass, bff)) !=
           0;
}

static bool has_port(const struct glbp_api *api, const char *port)
{
    json_t *ports = glbp_site_ports(api);
    bool result = glbp_setup_table_find(ports, port) >= 0;
    json_decref(ports);
    return result;
}

/* The first with the port of --health, or else the first. */
static const struct glbp_api *choose_main_api(const struct glbp_site *site)
{
    GLBP_EACH_API (api, site)
        if (has_port(api, site->options->health_port))
            return api;
    return site->apis;
}

static void add_api(struct glbp_site *site, const struct glbp_directive *location)
{
    struct glbp_api api = {.location = location,
                           .include = glbp_site_api_include(location),
                           .pass = glbp_nginx_pass(location)};
    if (api.include == NULL)
        return;
    api.upstream = glbp_nginx_upstream_of(site->tree, api.pass);
    site->apis = glbp_setup_grow(site->apis, site->apis_n, sizeof(*site->apis));
    site->apis[site->apis_n++] = api;
}

void glbp_site_init(struct glbp_site *site, const struct glbp_nginx_tree *tree,
                    const struct glbp_setup_options *options)
{
    *site = (struct glbp_site){.tree = tree, .options = options};
    const struct glbp_directive *include = NULL;
    GLBP_EACH_INSIDE (each, tree->directives) {
        if (!glbp_site_is_server_include(each))
            continue;
        if (include != NULL)
            return;
        include = each;
    }
    if (include == NULL || !glbp_nginx_is(include->parent, "server") ||
        !glbp_nginx_is(include->parent->parent, "http"))
        return;

    site->include = include;
    site->server = include->parent;
    for (const struct glbp_directive *each = site->server; each < site->server->end; each++)
        add_api(site, each);
    site->main_api = choose_main_api(site);
}

void glbp_site_fini(struct glbp_site *site)
{
    free(site->apis);
}

const struct glbp_directive *glbp_site_find(const struct glbp_site *site,
                                            bool (*test)(const struct glbp_directive *))
{
    GLBP_EACH_CHILD (each, site->server->parent)
        if (test(each))
            return each;
    GLBP_EACH_INSIDE (each, site->server)
        if (test(each))
            return each;
    return NULL;
}
