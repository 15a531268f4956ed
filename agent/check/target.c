/* Splits a request's URL, and formats its resolved addresses for libcurl. */
#include "agent/check/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/ifaces.h"
#include "agent/base/libcurl.h"
#include "agent/base/url.h"

static bool is_localhost(const char *host)
{
    static const char tail[] = ".localhost";
    size_t len = strlen(host);
    if (strcasecmp(host, "localhost") == 0)
        return true;
    return len >= sizeof(tail) && strcasecmp(host + len - (sizeof(tail) - 1), tail) == 0;
}

static bool is_address(const char *host)
{
    struct glbp_addr addr;
    return host[0] == '[' || glbp_addr_parse(host, strlen(host), &addr);
}

/* Compares only the first labels, since either name may lack its domain. */
static bool is_own_name(const char *host)
{
    char own[GLBP_NAME_SIZE] = "";
    size_t len = strcspn(host, ".");
    return gethostname(own, sizeof(own) - 1) == 0 && strcspn(own, ".") == len &&
           strncasecmp(host, own, len) == 0;
}

bool glbp_target_is_local(const struct glbp_target *target)
{
    const char *host = target->host + (target->host[0] == '[');
    struct glbp_addr addr;
    if (!glbp_addr_parse(host, strcspn(host, "]"), &addr))
        return is_localhost(host) || is_own_name(host);
    struct glbp_ifaces ifaces = {.n = 0};
    bool is_local = glbp_addr_is_loopback(&addr) ||
                    (glbp_ifaces_read(&ifaces) == 0 && glbp_ifaces_find(&ifaces, &addr) != NULL);
    glbp_ifaces_fini(&ifaces);
    return is_local;
}

/* Literal addresses need no lookup, and libcurl resolves localhost internally. */
static bool needs_lookup(const struct glbp_target *target)
{
    return !is_address(target->host) &&
           !(is_localhost(target->host) && glbp_curl_resolves_localhost());
}

int glbp_target_init(struct glbp_target *target, const char *url)
{
    static const char tcp[] = "tcp://";
    static const char tls[] = "tls://";
    static const char http[] = "http://";

    memset(target, 0, sizeof(*target));
    target->connect_only =
        strncmp(url, tcp, sizeof(tcp) - 1) == 0 || strncmp(url, tls, sizeof(tls) - 1) == 0;
    if (target->connect_only)
        url = strstr(url, "//") + 2;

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

/* Copies the DNS name of a Host header without its port. Returns false if it holds none. */
static bool name_in(const char *host_header, char ret[GLBP_NAME_SIZE])
{
    size_t len = strspn(host_header, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                     "0123456789.-_");
    bool numeric = strspn(host_header, "0123456789.") == len; /* or empty */
    if (numeric || len >= GLBP_NAME_SIZE || strchr(": \t", host_header[len]) == NULL)
        return false;
    memcpy(ret, host_header, len);
    ret[len] = '\0';
    return true;
}

/* Puts `name` into an HTTPS URL that still connects to the target's host. */
static int rename_host(struct glbp_target *target, const char *name, const char *path)
{
    char route[sizeof(":::") + sizeof(target->host) + sizeof(target->port)];
    snprintf(route, sizeof(route), "::%s:%s", target->host, target->port);
    target->connect_to = curl_slist_append(NULL, route);
    char *url;
    if (target->connect_to == NULL ||
        asprintf(&url, "https://%s:%s%s", name, target->port, path) < 0)
        return UV_ENOMEM;
    free(target->url);
    target->url = url;
    return 0;
}

int glbp_target_set_server_name(struct glbp_target *target, const char *host_header)
{
    char name[GLBP_NAME_SIZE];
    if (host_header == NULL || !is_address(target->host) || !name_in(host_header, name))
        return 0;
    struct glbp_url parts;
    if (glbp_url_split(target->url, &parts) != 0)
        return UV_ENOMEM; /* the URL is valid, since glbp_target_init() has split it */
    /* Leave a link-local address with a zone unchanged, because `host` lacks the zone. */
    bool has_zone = memchr(target->url, '%', (size_t)(parts.rest - target->url)) != NULL;
    if (!parts.https || has_zone)
        return 0;
    return rename_host(target, name, parts.rest);
}

int glbp_target_add_handshake(struct glbp_target *target, const char *server_name)
{
    return rename_host(target, server_name, "");
}

void glbp_target_fini(struct glbp_target *target)
{
    free(target->url);
    target->url = NULL;
    curl_slist_free_all(target->connect_to);
    target->connect_to = NULL;
}

struct curl_slist *glbp_target_resolved(const struct glbp_target *target,
                                        const struct glbp_addr *addrs, size_t n)
{
    char line[GLBP_NAME_SIZE + sizeof(target->port) +
              GLBP_TARGET_ADDRS_MAX * (GLBP_ADDR_HOST_SIZE + 1)];
    char host[GLBP_ADDR_HOST_SIZE];
    size_t len = (size_t)snprintf(line, sizeof(line), "%s%s:%s:", glbp_curl_expiring_prefix(),
                                  target->host, target->port);
    for (size_t i = 0; i < n && i < GLBP_TARGET_ADDRS_MAX; i++)
        len += (size_t)snprintf(line + len, sizeof(line) - len, "%s%s", i == 0 ? "" : ",",
                                glbp_addr_host(&addrs[i], host));
    return curl_slist_append(NULL, line);
}
