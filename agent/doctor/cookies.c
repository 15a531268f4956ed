/* Which hosts can share a cookie. */
#include "agent/doctor/cookies.h"

#include <string.h>

#include "agent/base/url.h"
#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"

#define RENAME "On a live site, also rename the cookie, or browsers keep the old one beside it"

static bool is_ip_address(const char *host)
{
    struct glbp_addr addr;
    return host[0] == '[' || glbp_addr_parse(host, strlen(host), &addr);
}

/* The longest end of `domain` that is a domain of `host` too, or NULL. An IP address has no parts,
 * and browsers refuse a top-level domain. */
static const char *widen(const char *domain, const char *host)
{
    if (strcasecmp(domain, host) == 0)
        return domain;
    if (is_ip_address(domain) || is_ip_address(host))
        return NULL;
    for (; strchr(domain, '.') != NULL; domain = strchr(domain, '.') + 1)
        if (strcasecmp(host, domain) == 0 || glbp_url_is_subdomain(host, domain, strlen(domain)))
            return domain;
    return NULL;
}

bool glbp_cookies_share_domain(const char *one, const char *other)
{
    struct glbp_url a, b;
    return glbp_url_split(one, &a) == 0 && glbp_url_split(other, &b) == 0 &&
           widen(a.host, b.host) != NULL;
}

/* A wider Domain than that which the gateways share with the page would send the cookie to other
 * sites. For bff-1.shop.example.com and shop.example.com, it is shop.example.com. */
void glbp_cookies_advise_domain(json_t *findings, const json_t *gateways, const char *origin,
                                const char *where, const char *cookie)
{
    struct glbp_url own, other;
    if (glbp_url_split(where, &own) != 0)
        return;

    /* A gateway under another domain has a finding of its own. */
    const char *domain = own.host;
    bool is_only_host = true;
    for (size_t i = 0; i < json_array_size(gateways); i++) {
        if (glbp_url_split(glbp_fmt_text(json_array_get(gateways, i), "url"), &other) != 0)
            continue;
        const char *wider = widen(domain, other.host);
        domain = wider != NULL ? wider : domain;
        is_only_host &= strcasecmp(own.host, other.host) == 0;
    }
    if (is_only_host) /* browsers ignore the port */
        return;
    domain = glbp_url_split(origin, &other) == 0 ? widen(domain, other.host) : NULL;

    int name_len = (int)strcspn(cookie, "=");
    if (is_ip_address(own.host))
        glbp_doctor_add_finding(
            findings, where,
            "other gateways do not get its cookie %.*s, and no Domain covers an IP address: "
            "give the gateways DNS names under the site's domain, or send a token in a header",
            name_len, cookie);
    else
        glbp_doctor_add_finding(
            findings, where, "other gateways do not get its cookie %.*s: set Domain=%s. " RENAME,
            name_len, cookie, domain != NULL ? domain : " to the domain that they share");
}
