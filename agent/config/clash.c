/* Compares a listener's address with the groups' ports, URLs and checks. */
#include "agent/config/clash.h"

#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "agent/base/addr.h"
#include "agent/config/values.h"

#define HTTP_PORT  80
#define HTTPS_PORT 443

struct listener {
    const struct glbp_config *config;
    const struct glbp_ifaces *ifaces;
    const struct glbp_addr *addr;
};

/* The node's address is local unless it was configured, as it is behind NAT. */
static bool is_local(const struct listener *listener, const struct glbp_addr *addr)
{
    const struct glbp_config *config = listener->config;
    return glbp_addr_is_loopback(addr) ||
           (!config->transport.advertise_set && glbp_addr_cmp(addr, &config->own) == 0) ||
           glbp_ifaces_find(listener->ifaces, addr) != NULL;
}

/* A listener on [::] also accepts IPv4, but one on 0.0.0.0 accepts no IPv6. */
static bool accepts_address(const struct listener *listener, const struct glbp_addr *to)
{
    if (!glbp_addr_is_any(listener->addr))
        return glbp_addr_cmp(listener->addr, to) == 0;
    return (glbp_addr_is_v4(to) || !glbp_addr_is_v4(listener->addr)) && is_local(listener, to);
}

static bool accepts_host(const struct listener *listener, const char *host)
{
    static const struct glbp_addr loopback_v4 = {.ip = {[10] = 0xff, 0xff, 127, 0, 0, 1}};
    static const struct glbp_addr loopback_v6 = {.ip = {[15] = 1}};
    if (strcasecmp(host, "localhost") == 0)
        return accepts_address(listener, &loopback_v4) || accepts_address(listener, &loopback_v6);
    struct glbp_addr to;
    if (!glbp_value_is_address(host, &to))
        return false;
    if (glbp_addr_is_any(&to)) /* Linux connects to loopback instead */
        to = glbp_addr_is_v4(&to) ? loopback_v4 : loopback_v6;
    return accepts_address(listener, &to);
}

/* Returns the port of a URL of any scheme, or -1. Unlike glbp_url_split(), this needs no memory,
 * whose lack would otherwise hide a clash. */
static int split_url(const char *url, char ret_host[GLBP_HOST_SIZE])
{
    const char *authority = strstr(url, "://");
    if (authority == NULL)
        return -1;
    authority += strlen("://");
    char endpoint[GLBP_HOST_SIZE];
    (void)snprintf(endpoint, sizeof(endpoint), "%.*s", (int)strcspn(authority, "/?#"), authority);
    int port;
    if (glbp_value_endpoint(endpoint, ret_host, &port) != NULL)
        return -1;
    if (port >= 0)
        return port;
    return strncasecmp(url, "https:", strlen("https:")) == 0 ? HTTPS_PORT : HTTP_PORT;
}

static enum glbp_clash compare_url(const struct listener *listener, const char *url,
                                   enum glbp_clash if_accepted)
{
    char host[GLBP_HOST_SIZE];
    if (split_url(url, host) != listener->addr->port)
        return GLBP_CLASH_NONE;
    return accepts_host(listener, host) ? if_accepted : GLBP_CLASH_NUMBER;
}

static bool uses_tcp(const struct glbp_check_config *check)
{
    return glbp_check_traits(check->kind).connects && check->unix_path == NULL;
}

/* Until the host has an address, one that comes late looks like one behind NAT. If `advertise`
 * arrives later than another address, it still does: the agent then takes a free port, and warns
 * until it is restarted. */
static bool awaits_address(const struct listener *listener)
{
    const struct glbp_ifaces *ifaces = listener->ifaces;
    return glbp_addr_is_any(listener->addr) && ifaces->n > 0 &&
           glbp_ifaces_best(ifaces, NULL, true) == NULL &&
           glbp_ifaces_best(ifaces, NULL, false) == NULL;
}

/* A `url` is what clients use, so even one with a local address may be mapped to another port. */
static enum glbp_clash compare_group(const struct listener *listener,
                                     const struct glbp_group_section *group)
{
    enum glbp_clash strongest = compare_url(
        listener, group->core.url, group->url_default ? GLBP_CLASH_PORT : GLBP_CLASH_NUMBER);
    if (strongest == GLBP_CLASH_NUMBER && group->url_default && awaits_address(listener))
        strongest = GLBP_CLASH_UNDECIDED;
    for (size_t i = 0; i < group->checks_n; i++) {
        if (!uses_tcp(&group->checks[i]))
            continue;
        enum glbp_clash clash = compare_url(listener, group->checks[i].target, GLBP_CLASH_CHECK);
        strongest = MAX(strongest, clash);
    }
    return strongest;
}

enum glbp_clash glbp_clash_find(const struct glbp_config *config, const struct glbp_ifaces *ifaces,
                                const struct glbp_addr *listen)
{
    const struct listener listener = {.config = config, .ifaces = ifaces, .addr = listen};
    enum glbp_clash strongest = GLBP_CLASH_NONE;
    for (size_t i = 0; i < config->groups_n; i++) {
        enum glbp_clash clash = compare_group(&listener, &config->groups[i]);
        strongest = MAX(strongest, clash);
    }
    return strongest;
}

bool glbp_clash_leaves_port(enum glbp_clash clash, bool was_taken)
{
    return clash >= GLBP_CLASH_UNDECIDED || (clash != GLBP_CLASH_NONE && was_taken);
}
