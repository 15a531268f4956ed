/* Matches URLs against the source lists of CSP Level 3. Where a browser or the standard allows more
 * than the others, so does this file. */
#include "agent/doctor/csp.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define SPACE      " \t\n\f\r"
#define HTTP_PORT  80
#define HTTPS_PORT 443

/* A part of a text, without a NUL at its end. */
struct span {
    const char *at;
    size_t len;
};

/* ---- Text. ---- */

static bool equals(struct span span, const char *text)
{
    return span.len == strlen(text) && strncasecmp(span.at, text, span.len) == 0;
}

/* Removes `prefix` from the span. Returns false if the span does not begin with it. */
static bool take(struct span *span, const char *prefix)
{
    size_t len = strlen(prefix);
    if (span->len < len || memcmp(span->at, prefix, len) != 0)
        return false;
    span->at += len;
    span->len -= len;
    return true;
}

/* Removes and returns what precedes the first of the `delimiters`. */
static struct span take_until(struct span *span, const char *delimiters)
{
    struct span part = {span->at, 0};
    while (part.len < span->len && strchr(delimiters, span->at[part.len]) == NULL)
        part.len++;
    span->at += part.len;
    span->len -= part.len;
    return part;
}

/* Removes and returns the next word, which is empty at the end. */
static struct span take_word(struct span *span)
{
    while (span->len > 0 && strchr(SPACE, span->at[0]) != NULL) {
        span->at++;
        span->len--;
    }
    return take_until(span, SPACE);
}

static bool is_plain_ascii(struct span span)
{
    for (size_t i = 0; i < span.len; i++)
        if ((span.at[i] < ' ' || span.at[i] > '~') && strchr(SPACE, span.at[i]) == NULL)
            return false;
    return true;
}

/* Whether it consists of labels with letters, digits and hyphens. */
static bool is_name(struct span name)
{
    char last = '.';
    for (size_t i = 0; i < name.len; last = name.at[i++])
        if (name.at[i] == '.' ? last == '.'
                              : !isalnum((unsigned char)name.at[i]) && name.at[i] != '-')
            return false;
    return last != '.';
}

/* Returns 0 if the text is no port. */
static unsigned port_of(struct span text)
{
    unsigned port = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (!isdigit((unsigned char)text.at[i]) || port > UINT16_MAX)
            return 0;
        port = port * 10 + (unsigned)(text.at[i] - '0');
    }
    return port <= UINT16_MAX ? port : 0;
}

/* ---- Sources. ---- */

/* A scheme also allows its secure variant. In the standard, ws and wss allow HTTP requests too. */
static bool scheme_allows(struct span scheme, const struct glbp_url *target)
{
    return equals(scheme, "http") || equals(scheme, "ws") ||
           (target->https && (equals(scheme, "https") || equals(scheme, "wss")));
}

/* Browsers let port 80 stand for 443 too, so that a site can move to HTTPS. */
static bool port_allows(unsigned port, const struct glbp_url *target)
{
    return port == target->port || (port == HTTP_PORT && target->port == HTTPS_PORT);
}

static bool self_allows(const struct glbp_url *page, const struct glbp_url *target)
{
    return strcasecmp(page->host, target->host) == 0 && (target->https || !page->https) &&
           port_allows(page->port, target);
}

/* `source` is HOST[:PORT][/PATH]. Any path may be the API's, so the path is ignored. */
static bool host_may_allow(struct span scheme, struct span source, const struct glbp_url *target)
{
    struct span host = take_until(&source, ":/");
    bool has_port = take(&source, ":");
    struct span port = take_until(&source, "/");
    bool any_host = equals(host, "*"), any_port = equals(port, "*");
    bool subdomains = take(&host, "*.");
    if ((!any_host && !is_name(host)) || (has_port && !any_port && port_of(port) == 0))
        return true; /* malformed */

    bool host_matches = subdomains ? glbp_url_is_subdomain(target->host, host.at, host.len)
                                   : equals(host, target->host);
    bool port_matches =
        has_port ? port_allows(port_of(port), target) : glbp_url_has_default_port(target);
    return scheme_allows(scheme, target) && (any_host || host_matches) &&
           (any_port || port_matches);
}

static bool may_allow(struct span source, const struct glbp_url *page,
                      const struct glbp_url *target)
{
    if (equals(source, "*"))
        return true;
    if (equals(source, "'self'"))
        return self_allows(page, target);
    if (source.at[0] == '\'' && source.at[source.len - 1] == '\'')
        return false; /* no other keyword, nonce or hash allows a request */

    struct span rest = source, scheme = take_until(&rest, ":");
    if (is_name(scheme) && equals(rest, ":"))
        return scheme_allows(scheme, target);
    if (is_name(scheme) && take(&rest, "://"))
        return host_may_allow(scheme, rest, target);
    const char *implied = page->https ? "https" : "http";
    return host_may_allow((struct span){implied, strlen(implied)}, source, target);
}

/* ---- Policies. ---- */

/* Finds the sources of the first directive with this name. Browsers ignore any further one. */
static bool find_directive(struct span policy, const char *name, struct span *ret_sources)
{
    do {
        struct span directive = take_until(&policy, ";");
        if (equals(take_word(&directive), name)) {
            *ret_sources = directive;
            return true;
        }
    } while (take(&policy, ";"));
    return false;
}

static bool policy_blocks(struct span policy, const struct glbp_url *page,
                          const struct glbp_url *target)
{
    struct span sources;
    if (!is_plain_ascii(policy)) /* browsers drop different parts of such a policy */
        return false;
    if (!find_directive(policy, "connect-src", &sources) &&
        !find_directive(policy, "default-src", &sources))
        return false;
    for (struct span source; (source = take_word(&sources)).len > 0;)
        if (may_allow(source, page, target))
            return false;
    return true;
}

bool glbp_csp_blocks(const char *policies, const struct glbp_url *page,
                     const struct glbp_url *target)
{
    if (!is_name((struct span){target->host, strlen(target->host)}))
        return false;
    /* In the standard, that directive changes the URL before any policy sees it. */
    if (!target->https && strcasestr(policies, "upgrade-insecure-requests") != NULL)
        return false;

    struct span rest = {policies, strlen(policies)};
    do {
        if (policy_blocks(take_until(&rest, ","), page, target))
            return true;
    } while (take(&rest, ","));
    return false;
}
