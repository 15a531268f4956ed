/* groups[].addresses and ports: the virtual addresses of a group (docs/modes/forwarders.md).
 * Whether they fit the host's network is checked by the forwarder when it starts. */
#include <string.h>

#include "agent/base/addr.h"
#include "agent/base/url.h"
#include "agent/config/rules.h"
#include "proto/err.h"

static bool is_unicast(const struct glbp_addr *addr)
{
    if (glbp_addr_is_any(addr) || glbp_addr_is_loopback(addr) || glbp_addr_needs_scope(addr))
        return false;
    return glbp_addr_is_v4(addr) ? addr->ip[12] != 0 && addr->ip[12] < 224 : addr->ip[0] != 0xff;
}

static bool spells(const char *text, size_t len, const struct glbp_addr *addr)
{
    struct glbp_addr parsed;
    return glbp_addr_parse(text, len, &parsed) && glbp_addr_cmp(&parsed, addr) == 0;
}

static bool is_host_of(const char *url, const struct glbp_addr *addr)
{
    struct glbp_url parts;
    if (glbp_url_split(url, &parts) != 0)
        return false;
    const char *host = parts.host + (parts.host[0] == '[');
    return spells(host, strcspn(host, "]"), addr);
}

/* The setting that uses `addr` to identify a single host, or NULL. */
static const char *find_use(const struct glbp_config *config, const struct glbp_addr *addr)
{
    const struct glbp_transport_config *transport = &config->transport;
    if (glbp_addr_cmp(&transport->listen, addr) == 0)
        return "transport.listen";
    if (transport->advertise_set && glbp_addr_cmp(&transport->advertise, addr) == 0)
        return "transport.advertise";
    for (size_t i = 0; i < transport->peers_n; i++)
        if (spells(transport->peers[i].host, strcspn(transport->peers[i].host, "%"), addr))
            return "transport.peers";
    for (size_t i = 0; i < config->groups_n; i++)
        if (is_host_of(config->groups[i].core.url, addr))
            return "groups[].url";
    return NULL;
}

static bool is_listed(const struct glbp_config *config, const struct glbp_addr *addr)
{
    for (size_t i = 0; i < config->groups_n; i++)
        for (size_t k = 0; k < config->groups[i].addresses.n; k++)
            if (glbp_addr_cmp(&config->groups[i].addresses.items[k], addr) == 0)
                return true;
    return false;
}

static void add_address(const struct glbp_config *config, struct glbp_addresses *list,
                        const char *text, const struct glbp_path *path, struct glbp_errors *errors)
{
    struct glbp_addr addr;
    if (!glbp_addr_parse(text, strlen(text), &addr))
        glbp_errors_add_text(
            errors, path, text,
            "is not an IP address: write it like 10.0.0.101 or fd00::101, without a "
            "prefix length or port");
    else if (!is_unicast(&addr))
        glbp_errors_add_text(
            errors, path, text,
            "cannot be a virtual address: choose an unused one in the hosts' subnet");
    else if (is_listed(config, &addr))
        glbp_errors_add_text(errors, path, text, "is listed twice: remove one of them");
    else if (find_use(config, &addr) != NULL)
        glbp_errors_add_text(errors, path, text,
                             "is also used in %s, which needs the fixed address of a single host",
                             find_use(config, &addr));
    else if (glbp_addresses_count(list, glbp_addr_is_v4(&addr)) == GLBP_ADDRESSES_PER_FAMILY)
        glbp_errors_add_text(errors, path, text, "exceeds the limit of %d addresses per IP version",
                             GLBP_ADDRESSES_PER_FAMILY);
    else
        list->items[list->n++] = addr;
}

/* The agent appends a label of its own (rule V2). */
static void check_labels(const char *labels, const struct glbp_path *path,
                         struct glbp_errors *errors)
{
    const size_t room = GLBP_LABELS_MAX - GLBP_ADDRESSES_LABEL_SIZE;
    if (glbp_addresses_find_label(labels) != NULL)
        glbp_errors_add(errors, path,
                        "the label \"fwd\" is reserved in a group with addresses: rename it");
    else if (strlen(labels) > room)
        glbp_errors_add(errors, path,
                        "is too long: a group with addresses has room for %zu characters of labels",
                        room);
}

static void add_ports(struct glbp_ports *ports, const struct glbp_group_draft *group,
                      const struct glbp_path *path, struct glbp_errors *errors)
{
    if (group->ports.n > 0 && group->addresses.n == 0)
        glbp_errors_add(
            errors, path,
            "applies only to virtual addresses: add \"addresses\", or remove the setting; "
            "the port of the gateway's URL is \"port\"");
    GLBP_ASSERT(group->ports.n <= GLBP_PORTS_MAX); /* the reader rejects longer arrays */
    for (size_t i = 0; i < group->ports.n; i++) {
        uint16_t port = (uint16_t)group->ports.items[i]; /* 0: invalid, and already reported */
        bool repeated = false;
        for (size_t k = 0; k < ports->n; k++)
            repeated |= ports->items[k] == port;
        if (repeated)
            glbp_errors_add(errors, GLBP_AT_INDEX(path, i),
                            "%u is listed twice: remove one of them", port);
        else if (port != 0)
            ports->items[ports->n++] = port;
    }
}

void glbp_rules_addresses(struct glbp_draft *draft, struct glbp_errors *errors)
{
    const struct glbp_group_draft *groups = draft->groups.items;
    for (size_t i = 0; i < draft->config->groups_n; i++) {
        struct glbp_group_section *section = &draft->config->groups[i];
        const struct glbp_texts *texts = &groups[i].addresses;
        const struct glbp_path *path = GLBP_AT_INDEX(GLBP_AT(NULL, "groups"), i);
        for (size_t k = 0; k < texts->n; k++)
            if (texts->items[k] != NULL)
                add_address(draft->config, &section->addresses, texts->items[k],
                            GLBP_AT_INDEX(GLBP_AT(path, "addresses"), k), errors);
        add_ports(&section->ports, &groups[i], GLBP_AT(path, "ports"), errors);
        if (texts->n > 0)
            check_labels(section->core.labels, GLBP_AT(path, "labels"), errors);
        else if (glbp_draft_given(groups[i].json, NULL, "hang_grace_ms") != NULL)
            glbp_notice(errors, GLBP_AT(path, "hang_grace_ms"),
                        "applies only to virtual addresses, so it has no effect in this group");
    }
}
