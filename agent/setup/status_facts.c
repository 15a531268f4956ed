/* Facts about the running agent and its pool. */
#include "agent/setup/status_facts.h"

#include <stdlib.h>
#include <string.h>

#include "agent/cli/format.h"
#include "agent/setup/findings.h"
#include "agent/setup/memory.h"
#include "agent/setup/text.h"

/* The address without its port, on the heap. */
static char *ip_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return glbp_setup_require(
        strndup(address, colon != NULL ? (size_t)(colon - address) : strlen(address)));
}

static void add_ip(json_t *ips, const char *address)
{
    char *ip = ip_of(address);
    glbp_setup_table_add(ips, ip, 0);
    free(ip);
}

static void print_members(const json_t *groups, FILE *out)
{
    json_t *heard = json_object(), *forwarding = json_object(), *addresses = json_object();
    const json_t *group, *item;
    size_t i, k;
    json_array_foreach(groups, i, group)
    {
        json_array_foreach(json_object_get(group, "members"), k, item)
        {
            if (glbp_fmt_yes(item, "alive"))
                add_ip(heard, glbp_fmt_text(item, "address"));
            if (glbp_fmt_yes(item, "alive") && glbp_fmt_yes(item, "forwards"))
                add_ip(forwarding, glbp_fmt_text(item, "address"));
        }
        json_array_foreach(json_object_get(group, "addresses"), k, item)
        {
            glbp_setup_table_add(addresses, glbp_fmt_text(item, "address"), 0);
        }
    }
    glbp_fact_list(out, "heard_ips", heard, ' ');
    glbp_fact_list(out, "forwarding_ips", forwarding, ' ');
    glbp_fact_list(out, "loaded_addresses", addresses, ' ');
}

/* Who has users, and who would have to be evicted. */
static void print_rotation(const json_t *status, FILE *out)
{
    json_t *serving = json_object(), *lost = json_object();
    bool is_in_pool = false, is_serving = false;
    const json_t *group, *gateway;
    size_t i, k;
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        json_array_foreach(json_object_get(group, "gateways"), k, gateway)
        {
            const char *node = glbp_fmt_text(gateway, "node");
            bool has_weight = glbp_fmt_number(gateway, "weight") > 0;
            is_in_pool |= glbp_fmt_is(status, "node", node);
            is_serving |= has_weight && glbp_fmt_is(status, "node", node);
            const json_t *member = glbp_fmt_find(group, "members", "node", node);
            if (member == NULL)
                continue;
            char *ip = ip_of(glbp_fmt_text(member, "address"));
            char *pair = glbp_setup_format("%s=%s", node, ip);
            if (has_weight)
                glbp_setup_table_add(serving, ip, 0);
            if (!glbp_fmt_yes(member, "alive"))
                glbp_setup_table_add(lost, pair, 0);
            free(pair);
            free(ip);
        }
    }
    glbp_fact_flag(out, "is_in_pool", is_in_pool);
    glbp_fact_flag(out, "is_serving", is_serving);
    glbp_fact_list(out, "serving_ips", serving, ' ');
    glbp_fact_list(out, "lost_nodes", lost, ' ');
}

/* A URL in a pool may have a path, which the origin lacks. */
static void add_origin(json_t *origins, const char *url)
{
    const char *slashes = strstr(url, "//"), *host = slashes != NULL ? slashes + 2 : url;
    char *origin = glbp_setup_require(strndup(url, (size_t)(host - url) + strcspn(host, "/")));
    glbp_setup_table_add(origins, origin, 0);
    free(origin);
}

static void print_gateways(const json_t *group, FILE *out)
{
    json_t *listed = json_object(), *healthy = json_object();
    const json_t *gateway;
    size_t i;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        add_origin(listed, glbp_fmt_text(gateway, "url"));
        if (glbp_text_is_in(glbp_fmt_text(gateway, "state"), "active draining"))
            add_origin(healthy, glbp_fmt_text(gateway, "url"));
    }
    glbp_fact_list(out, "listed_origins", listed, ' ');
    glbp_fact_list(out, "healthy_origins", healthy, ' ');
}

void glbp_status_print_facts(const json_t *status, FILE *out)
{
    glbp_fact_flag(out, "agent_runs", status != NULL);
    print_members(json_object_get(status, "groups"), out);
    print_gateways(glbp_fmt_find(status, "groups", "name", "web"), out);
    print_rotation(status, out);
}
