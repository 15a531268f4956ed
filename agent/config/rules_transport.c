/*
 * Rules for `transport`. Every destination must be reachable from the socket's address family. That
 * is checked here, where the error can name the setting.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/config/rules.h"
#include "agent/config/values.h"

#define PORT      3222
#define GROUP_V4  "239.255.32.22"
#define GROUP_V6  "ff02::3222"
#define LISTEN_V4 "0.0.0.0:3222"
#define LISTEN_V6 "[::]:3222"

static bool is_multicast(const struct glbp_addr *addr)
{
    return glbp_addr_is_v4(addr) ? (addr->ip[12] & 0xf0) == 0xe0 : addr->ip[0] == 0xff;
}

/*
 * Parses an address, or reports an error and returns false. A NULL `text` (absent or already
 * reported) returns false silently.
 */
static bool take_address(struct glbp_errors *errors, const char *text, uint16_t port,
                         const struct glbp_path *path, struct glbp_addr *ret)
{
    if (text == NULL)
        return false;
    const char *why = glbp_value_address(text, port, ret);
    if (why != NULL)
        glbp_errors_add_text(errors, path, text, "%s", why);
    return why == NULL;
}

/* Whether `text` is an IPv6 address, with or without a port. */
static bool is_v6(const char *text)
{
    char host[GLBP_HOST_SIZE];
    struct glbp_addr addr;
    int port;
    return text != NULL && glbp_value_endpoint(text, host, &port) == NULL &&
           glbp_value_is_address(host, &addr) && !glbp_addr_is_v4(&addr);
}

/* `listen` defaults to IPv6 if any other configured address is IPv6. */
static const char *default_listen(const struct glbp_draft *draft)
{
    if (is_v6(draft->advertise) || is_v6(draft->multicast_group))
        return LISTEN_V6;
    for (size_t i = 0; i < draft->peers.n; i++)
        if (is_v6(draft->peers.items[i]))
            return LISTEN_V6;
    return LISTEN_V4;
}

static void finalize_listen(struct glbp_draft *draft, struct glbp_errors *errors,
                            const struct glbp_path *transport)
{
    const struct glbp_path *path = GLBP_AT(transport, "listen");
    bool given = glbp_draft_given(draft->json, "transport", "listen") != NULL;
    struct glbp_addr *listen = &draft->config->transport.listen;
    glbp_value_address(default_listen(draft), PORT, listen);
    if (!given || !take_address(errors, draft->listen, PORT, path, listen))
        return;
    if (listen->port == 0)
        glbp_errors_add(errors, path, "must name a port that the other nodes know, such as %d",
                        PORT);
    if (is_multicast(listen))
        glbp_errors_add_text(errors, path, draft->listen,
                             "is a multicast address: set transport.multicast.group instead");
}

/* The socket reaches only its own address family, except that [::] reaches both. */
static void check_reach(struct glbp_errors *errors, const struct glbp_config *config,
                        const struct glbp_addr *addr, const struct glbp_path *path)
{
    const struct glbp_addr *listen = &config->transport.listen;
    bool both = !glbp_addr_is_v4(listen) && glbp_addr_is_any(listen);
    if (both || glbp_addr_is_v4(listen) == glbp_addr_is_v4(addr) ||
        glbp_errors_has(errors, GLBP_AT(GLBP_AT(NULL, "transport"), "listen")))
        return;
    glbp_errors_add(errors, path,
                    "is %s, but transport.listen is not: set that to [::]:3222, which does both",
                    glbp_addr_is_v4(addr) ? "IPv4" : "IPv6");
}

static void finalize_advertise(struct glbp_draft *draft, struct glbp_errors *errors,
                               const struct glbp_path *transport)
{
    const struct glbp_path *path = GLBP_AT(transport, "advertise");
    struct glbp_config *config = draft->config;
    struct glbp_addr *advertise = &config->transport.advertise;
    if (!take_address(errors, draft->advertise, 0, path, advertise))
        return;
    config->transport.advertise_set = true;
    if (glbp_addr_is_any(advertise) || is_multicast(advertise))
        glbp_errors_add_text(errors, path, draft->advertise,
                             "is not an address at which other nodes reach this one");
    else
        check_reach(errors, config, advertise, path);
}

/* Multicast is on if it is configured or if `peers` is absent. An empty `peers` is not absent. */
static void finalize_multicast(struct glbp_draft *draft, struct glbp_errors *errors,
                               const struct glbp_path *transport)
{
    const struct glbp_path *path = GLBP_AT(GLBP_AT(transport, "multicast"), "group");
    const json_t *given = glbp_draft_given(draft->json, "transport", "multicast");
    struct glbp_config *config = draft->config;
    struct glbp_addr *group = &config->transport.multicast_group;
    const char *interface = config->transport.multicast_interface;

    config->transport.multicast =
        given != NULL || glbp_draft_given(draft->json, "transport", "peers") == NULL;
    if (interface != NULL && interface[strcspn(interface, " /")] != '\0')
        glbp_errors_add_text(errors, GLBP_AT(GLBP_AT(transport, "multicast"), "interface"),
                             interface, "is not the name of an interface");

    if (glbp_draft_given(given, NULL, "group") == NULL) {
        glbp_value_address(glbp_addr_is_v4(&config->transport.listen) ? GROUP_V4 : GROUP_V6, 0,
                           group);
    } else if (take_address(errors, draft->multicast_group, 0, path, group)) {
        if (!is_multicast(group))
            glbp_errors_add_text(errors, path, draft->multicast_group,
                                 "is not a multicast address (IPv4 224.0.0.0/4, "
                                 "IPv6 ff00::/8)");
        else if (group->port != 0)
            glbp_errors_add(errors, path, "must have no port: that of transport.listen is used");
        else if (glbp_addr_is_v4(group) != glbp_addr_is_v4(&config->transport.listen))
            glbp_errors_add(errors, path,
                            "is %s, but transport.listen is not: use one family for both",
                            glbp_addr_is_v4(group) ? "IPv4" : "IPv6");
    }

    group->port = config->transport.listen.port;
}

/* A peer's port defaults to the listen port, so a custom port needs to be set only once. */
static void finalize_peer(struct glbp_draft *draft, struct glbp_errors *errors,
                          const struct glbp_path *path, const char *text)
{
    struct glbp_config *config = draft->config;
    struct glbp_peer_config *peer = &config->transport.peers[config->transport.peers_n];
    char host[GLBP_HOST_SIZE];
    int port;
    const char *why = glbp_value_endpoint(text, host, &port);
    if (why != NULL || port == 0) {
        glbp_errors_add_text(errors, path, text, "%s",
                             why != NULL ? why : "has port 0: write that node's port, or none");
        return;
    }

    struct glbp_addr addr;
    if (glbp_value_is_address(host, &addr)) {
        if (glbp_addr_is_any(&addr) || is_multicast(&addr))
            glbp_errors_add_text(errors, path, text, "is not the address of another node");
        else
            check_reach(errors, config, &addr, path);
    }

    peer->host = glbp_errors_copy(errors, host);
    peer->port = port < 0 ? config->transport.listen.port : (uint16_t)port;
    if (peer->host != NULL)
        config->transport.peers_n++;
}

static void finalize_peers(struct glbp_draft *draft, struct glbp_errors *errors,
                           const struct glbp_path *transport)
{
    const struct glbp_path *path = GLBP_AT(transport, "peers");
    struct glbp_config *config = draft->config;
    config->transport.peers = calloc(draft->peers.n + 1, sizeof(*config->transport.peers));
    if (config->transport.peers == NULL) {
        errors->no_memory = true;
        return;
    }
    for (size_t i = 0; i < draft->peers.n; i++)
        if (draft->peers.items[i] != NULL)
            finalize_peer(draft, errors, GLBP_AT_INDEX(path, i), draft->peers.items[i]);
}

/* Multicast has its own socket, on the named interface or on that of the node's address. */
bool glbp_config_is_host_only(const struct glbp_config *config)
{
    const struct glbp_transport_config *transport = &config->transport;
    bool may_leave_loopback = transport->multicast_interface != NULL || transport->advertise_set;
    return glbp_addr_is_loopback(&transport->listen) &&
           !(transport->multicast && may_leave_loopback);
}

void glbp_rules_transport(struct glbp_draft *draft, struct glbp_errors *errors)
{
    const struct glbp_path *transport = GLBP_AT(NULL, "transport");
    finalize_listen(draft, errors, transport);
    finalize_advertise(draft, errors, transport);
    finalize_multicast(draft, errors, transport);
    finalize_peers(draft, errors, transport);
}
