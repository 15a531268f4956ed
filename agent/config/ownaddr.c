/* Finds the node's address from the config, the routing table and the interfaces. */
#include "agent/config/ownaddr.h"

#include <inttypes.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/config/values.h"

/* RFC 5014; absent from glibc's headers. */
#ifndef IPV6_PREFER_SRC_PUBLIC
#define IPV6_PREFER_SRC_PUBLIC 2
#endif

#define DISCARD_PORT 9

/* The source address that the kernel would take towards `to`: connecting a UDP socket asks the
 * routing table, and sends nothing. */
static bool source_towards(const struct glbp_addr *to, struct glbp_addr *ret)
{
    struct sockaddr_storage address;
    socklen_t len = glbp_addr_to_sockaddr(to, &address);
    int fd = socket(address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const int lasting = IPV6_PREFER_SRC_PUBLIC;
    if (fd < 0)
        return false;
    /* Avoid temporary IPv6 addresses (RFC 8981), which the kernel may prefer. */
    (void)setsockopt(fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &lasting, sizeof(lasting));
    bool found = connect(fd, (struct sockaddr *)&address, len) == 0;
    len = sizeof(address);
    found = found && getsockname(fd, (struct sockaddr *)&address, &len) == 0 &&
            glbp_addr_from_sockaddr((struct sockaddr *)&address, ret);
    close(fd);
    return found;
}

struct search {
    const struct glbp_ifaces *ifaces;
    bool v4_only;
    struct glbp_addr found;
    bool on_link; /* the destination of by_route() is in the subnet of `found` */
};

/* Uses the source address of the route to `destination`. Fails for a name, since resolving it would
 * block. */
static bool by_route(struct search *search, const char *destination)
{
    struct glbp_addr to;
    const char *zone = strchr(destination, '%');
    if (!glbp_value_is_address(destination, &to) || (search->v4_only && !glbp_addr_is_v4(&to)))
        return false;
    to.port = DISCARD_PORT;
    to.scope = zone == NULL ? 0 : if_nametoindex(zone + 1);
    if (!source_towards(&to, &search->found))
        return false;
    const struct glbp_iface *source = glbp_ifaces_find(search->ifaces, &search->found);
    search->on_link = source != NULL;
    /* An address of this host that is listed as a peer is the operator's choice. */
    if (source == NULL || glbp_addr_cmp(&to, &search->found) == 0)
        return true;
    source = glbp_ifaces_stable(search->ifaces, source);
    if (source == NULL)
        return false;
    search->found = source->addr;
    search->on_link = glbp_iface_covers(source, &to);
    return true;
}

/* Uses the best address of the named interface, or of any if `name` is NULL. */
static bool by_interface(struct search *search, const char *name)
{
    const struct glbp_iface *best = glbp_ifaces_best(search->ifaces, name, true);
    if (best == NULL && !search->v4_only)
        best = glbp_ifaces_best(search->ifaces, name, false);
    if (best != NULL)
        search->found = best->addr;
    return best != NULL;
}

static enum glbp_ownaddr_basis choose(struct search *search,
                                      const struct glbp_transport_config *transport)
{
    search->found = transport->advertise_set ? transport->advertise : transport->listen;
    if (!glbp_addr_is_any(&search->found))
        return GLBP_OWNADDR_CONFIGURED;
    for (size_t i = 0; i < transport->peers_n; i++)
        if (by_route(search, transport->peers[i].host))
            return search->on_link ? GLBP_OWNADDR_CONFIGURED : GLBP_OWNADDR_ROUTE;
    if (transport->multicast_interface != NULL &&
        by_interface(search, transport->multicast_interface))
        return GLBP_OWNADDR_CONFIGURED;
    /* Only the default route leads to the documentation prefixes. */
    if (by_route(search, "192.0.2.1"))
        return GLBP_OWNADDR_ROUTE;
    if (by_route(search, "2001:db8::1"))
        return GLBP_OWNADDR_ROUTE_V6;
    if (by_interface(search, NULL))
        return GLBP_OWNADDR_GUESS;
    (void)glbp_value_is_address(search->v4_only ? "127.0.0.1" : "::1", &search->found);
    return GLBP_OWNADDR_NONE;
}

enum glbp_ownaddr_basis glbp_ownaddr_choose(const struct glbp_config *config,
                                            const struct glbp_ifaces *ifaces, struct glbp_addr *ret)
{
    const struct glbp_transport_config *transport = &config->transport;
    struct search search = {.ifaces = ifaces, .v4_only = glbp_addr_is_v4(&transport->listen)};
    enum glbp_ownaddr_basis basis = choose(&search, transport);
    *ret = search.found;
    if (!transport->advertise_set || ret->port == 0)
        ret->port = transport->listen.port;
    return basis;
}

/* The default gateway URL for this address. */
static void make_url(const struct glbp_addr *own, uint32_t port, char ret[GLBP_URL_SIZE])
{
    char host[GLBP_ADDR_HOST_SIZE];
    snprintf(ret, GLBP_URL_SIZE, "http://%s:%" PRIu32, glbp_addr_host(own, host), port);
}

/* Sets the target of a check that is given as a path. Returns false if out of memory. */
static bool make_target(const char *url, struct glbp_check_config *check)
{
    bool slash = url[0] != '\0' && url[strlen(url) - 1] == '/';
    char *target;
    if (asprintf(&target, "%s%s", url, check->url_path + slash) < 0)
        return false;
    free(check->target);
    check->target = target;
    return true;
}

bool glbp_ownaddr_apply(struct glbp_config *config, const struct glbp_addr *own)
{
    config->own = *own;
    for (size_t i = 0; i < config->groups_n; i++) {
        struct glbp_group_section *group = &config->groups[i];
        if (group->url_default)
            make_url(own, group->port, group->core.url);
        for (size_t k = 0; k < group->checks_n; k++)
            if (group->checks[k].url_path != NULL &&
                !make_target(group->core.url, &group->checks[k]))
                return false;
    }
    return true;
}
