/* Finds out whether the site's own address leads to a single host of the pool. */
#include "agent/base/addr.h"
#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"
#include "agent/doctor/resolve.h"

enum overlap { OVERLAP_NONE, OVERLAP_SOME, OVERLAP_ALL };

/* How many of the site's addresses belong to this URL. Loopback never counts: it is a trial on one
 * machine, or an entry in /etc/hosts that hides the DNS record. */
static enum overlap overlap_with(const struct addrinfo *site, const char *url)
{
    struct addrinfo *gateway = glbp_doctor_resolve(url);
    if (gateway == NULL)
        return OVERLAP_NONE;
    bool any = false, all = true;
    for (; site != NULL; site = site->ai_next) {
        struct glbp_addr addr;
        bool shared = glbp_addr_from_sockaddr(site->ai_addr, &addr) &&
                      !glbp_addr_is_loopback(&addr) && glbp_doctor_has_address(gateway, &addr);
        any = any || shared;
        all = all && shared;
    }
    freeaddrinfo(gateway);
    return all ? OVERLAP_ALL : any ? OVERLAP_SOME : OVERLAP_NONE;
}

/* Returns the gateway that has all of the site's addresses while no other has any, or NULL. */
static const json_t *only_host(const struct addrinfo *site, const json_t *gateways)
{
    const json_t *gateway, *found = NULL;
    size_t i;
    json_array_foreach(gateways, i, gateway)
    {
        enum overlap overlap = overlap_with(site, glbp_fmt_text(gateway, "url"));
        if (overlap == OVERLAP_NONE)
            continue;
        if (overlap == OVERLAP_SOME || found != NULL)
            return NULL;
        found = gateway;
    }
    return found;
}

/* Only a note, because a DNS record that follows the pool may hold one host's address too. */
void glbp_doctor_site(json_t *notes, const json_t *gateways, const char *origin)
{
    struct addrinfo *site = json_array_size(gateways) > 1 ? glbp_doctor_resolve(origin) : NULL;
    if (site == NULL)
        return;
    const json_t *gateway = only_host(site, gateways);
    freeaddrinfo(site);
    if (gateway != NULL)
        glbp_doctor_add_finding(notes, origin,
                                "the page depends on one host, %s, unless DNS moves it. Give the "
                                "site an address that survives any host, as "
                                "docs/modes/setup.md describes",
                                glbp_fmt_text(gateway, "id"));
}
