/* Facts about gateway.json, as the agent's own loader reads it. */
#include "agent/setup/config_facts.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/url.h"
#include "agent/config/config.h"
#include "agent/setup/findings.h"
#include "agent/setup/memory.h"

/* Returns NULL if the file has a syntax error, or cannot be read. *ret_errors is on the heap. */
static struct glbp_config *inspect(const char *path, char **ret_errors)
{
    size_t len;
    FILE *errors = glbp_setup_require(open_memstream(ret_errors, &len));
    struct glbp_config *config = NULL;
    (void)glbp_config_inspect(path, errors, &config);
    if (fclose(errors) != 0)
        glbp_setup_require(NULL);
    return config;
}

static bool is_sample(const struct glbp_config *config, const char *sample_path)
{
    char *errors;
    struct glbp_config *sample = inspect(sample_path, &errors);
    bool result = config != NULL && sample != NULL && json_equal(config->source, sample->source);
    glbp_config_unref(sample);
    free(errors);
    return result;
}

static void add_port(json_t *ports, unsigned port)
{
    char text[sizeof("4294967295")];
    snprintf(text, sizeof(text), "%u", port);
    glbp_setup_table_add(ports, text, 0);
}

static void add_port_of_url(json_t *ports, const char *text)
{
    struct glbp_url url;
    if (text != NULL && glbp_url_split(text, &url) == 0)
        add_port(ports, url.port);
}

static void print_groups(const struct glbp_config *config, FILE *out)
{
    json_t *addresses = json_object(), *spread = json_object(), *checked = json_object();
    bool has_https_group = false;
    for (size_t i = 0; i < config->groups_n; i++) {
        const struct glbp_group_section *group = &config->groups[i];
        has_https_group |= strcmp(group->core.name, "web") == 0 &&
                           strncmp(group->core.url, "https:", strlen("https:")) == 0;
        for (size_t k = 0; k < group->addresses.n; k++) {
            char text[GLBP_ADDR_TEXT_SIZE];
            glbp_addr_text(&group->addresses.items[k], text);
            glbp_setup_table_add(addresses, text, 0);
        }
        for (size_t k = 0; k < group->ports.n; k++)
            add_port(spread, group->ports.items[k]);
        add_port(checked, group->port);
        add_port_of_url(checked, group->core.url);
        for (size_t k = 0; k < group->checks_n; k++)
            add_port_of_url(checked, group->checks[k].target);
    }
    glbp_fact_flag(out, "config_has_https_group", has_https_group);
    glbp_fact_list(out, "config_addresses", addresses, ' ');
    glbp_fact_list(out, "config_spread_ports", spread, ' ');
    glbp_fact_list(out, "config_checked_ports", checked, ' ');
}

static void print_transport(const struct glbp_transport_config *transport, FILE *out)
{
    json_t *peers = json_object();
    for (size_t i = 0; i < transport->peers_n; i++)
        if (transport->peers[i].host != NULL)
            glbp_setup_table_add(peers, transport->peers[i].host, 0);
    glbp_fact_list(out, "config_peers", peers, ' ');
    char host[GLBP_ADDR_HOST_SIZE];
    glbp_fact_text(out, "config_advertise",
                   transport->advertise_set ? glbp_addr_host(&transport->advertise, host) : "");
}

static void print_key_files(const struct glbp_config *config, FILE *out)
{
    json_t *files = json_object();
    const json_t *keys = json_object_get(json_object_get(config->source, "auth"), "keys");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *file = json_string_value(json_object_get(json_array_get(keys, i), "file"));
        if (file != NULL)
            glbp_setup_table_add(files, file, 0);
    }
    glbp_fact_list(out, "config_key_files", files, ' ');
}

/* Where a proxy on this host reaches the agent. The agent's wildcards all take IPv4. */
static void print_agent_url(const struct glbp_config *config, FILE *out)
{
    const struct glbp_http_listen *listen = &config->http.listen;
    char host[GLBP_ADDR_HOST_SIZE];
    char *url = glbp_setup_format(
        "%s://%s:%u", config->http.certificate != NULL ? "https" : "http",
        glbp_addr_is_any(&listen->addr) ? "127.0.0.1" : glbp_addr_host(&listen->addr, host),
        listen->addr.port);
    glbp_fact_text(out, "config_agent_url", listen->enabled ? url : "");
    free(url);
}

void glbp_config_print_facts(const char *path, const char *sample, FILE *out)
{
    char *errors;
    struct glbp_config *config = inspect(path, &errors);
    glbp_fact_flag(out, "config_exists", access(path, F_OK) == 0 && !is_sample(config, sample));
    glbp_fact_flag(out, "config_is_readable", config != NULL);
    errors[strcspn(errors, "\n")] = '\0';
    glbp_fact_text(out, "config_error", errors);

    static const struct glbp_config empty;
    print_groups(config != NULL ? config : &empty, out);
    print_transport(config != NULL ? &config->transport : &empty.transport, out);
    print_key_files(config != NULL ? config : &empty, out);
    print_agent_url(config != NULL ? config : &empty, out);
    glbp_config_unref(config);
    free(errors);
}
