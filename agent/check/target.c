/* Splits a request's URL, and formats its resolved addresses for libcurl. */
#include "agent/check/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/base/addr.h"
#include "agent/base/libcurl.h"
#include "agent/base/url.h"

/* The most addresses that one request tries. */
#define ADDRS_MAX 8

static bool is_localhost(const char *host)
{
    static const char tail[] = ".localhost";
    size_t len = strlen(host);
    if (strcasecmp(host, "localhost") == 0)
        return true;
    return len >= sizeof(tail) && strcasecmp(host + len - (sizeof(tail) - 1), tail) == 0;
}

/* Literal addresses need no lookup, and libcurl resolves localhost internally. */
static bool needs_lookup(const struct glbp_target *target)
{
    struct glbp_addr addr;
    return target->host[0] != '[' &&
           !(is_localhost(target->host) && glbp_curl_resolves_localhost()) &&
           !glbp_addr_parse(target->host, strlen(target->host), &addr);
}

int glbp_target_init(struct glbp_target *target, const char *url)
{
    static const char tcp[] = "tcp://";
    static const char http[] = "http://";
    memset(target, 0, sizeof(*target));
    target->connect_only = strncmp(url, tcp, sizeof(tcp) - 1) == 0;
    if (target->connect_only)
        url += sizeof(tcp) - 1;
    size_t size = sizeof(http) + strlen(url);
    target->url = malloc(size);
    if (target->url == NULL)
        return UV_ENOMEM;
    snprintf(target->url, size, "%s%s", target->connect_only ? http : "", url);
    struct glbp_url parts;
    int result = glbp_url_split(target->url, &parts);
    if (result == GLBP_E_FULL) {
        glbp_target_fini(target);
        return UV_ENOMEM;
    }
    if (result == 0 && strlen(parts.host) < sizeof(target->host)) {
        memcpy(target->host, parts.host, strlen(parts.host) + 1);
        snprintf(target->port, sizeof(target->port), "%u", parts.port);
        target->needs_lookup = needs_lookup(target);
    }
    return 0;
}

void glbp_target_fini(struct glbp_target *target)
{
    free(target->url);
    target->url = NULL;
}

struct curl_slist *glbp_target_resolved(const struct glbp_target *target,
                                        const struct glbp_addr *addrs, size_t n)
{
    char line[GLBP_NAME_SIZE + sizeof(target->port) + ADDRS_MAX * (GLBP_ADDR_TEXT_SIZE + 3)];
    char text[GLBP_ADDR_TEXT_SIZE];
    size_t len = (size_t)snprintf(line, sizeof(line), "%s%s:%s:", glbp_curl_expiring_prefix(),
                                  target->host, target->port);
    for (size_t i = 0; i < n && i < ADDRS_MAX; i++) {
        bool v4 = glbp_addr_is_v4(&addrs[i]);
        glbp_addr_text(&addrs[i], text);
        len += (size_t)snprintf(line + len, sizeof(line) - len, "%s%s%s%s", i == 0 ? "" : ",",
                                v4 ? "" : "[", text, v4 ? "" : "]");
    }
    return curl_slist_append(NULL, line);
}
