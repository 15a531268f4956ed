/* What formats and DNS make of a gateway's url. */
#include <stdlib.h>
#include <string.h>

#include "agent/render/formats.h"

bool glbp_format_endpoint(const char *url, char *ret)
{
    bool secure = strncmp(url, "https:", 6) == 0;
    const char *host = strstr(url, "://") + 3; /* the core lets no other url in */
    int len = (int)strcspn(host, "/");
    const char *name_end = host[0] == '[' ? strchr(host, ']') : host;
    bool has_port = memchr(name_end, ':', (size_t)(host + len - name_end)) != NULL;
    (void)snprintf(ret, GLBP_URL_SIZE, "%.*s%s", len, host,
                   has_port ? ""
                   : secure ? ":443"
                            : ":80");
    return secure;
}

uint16_t glbp_format_host(const char *url, char *ret)
{
    char endpoint[GLBP_URL_SIZE];
    (void)glbp_format_endpoint(url, endpoint);
    char *colon = strrchr(endpoint, ':');
    size_t bracket = endpoint[0] == '[';
    int len = (int)((size_t)(colon - endpoint) - 2 * bracket);
    (void)snprintf(ret, GLBP_URL_SIZE, "%.*s", len, endpoint + bracket);
    return (uint16_t)strtoul(colon + 1, NULL, 10);
}

struct glbp_addr glbp_format_address(const struct glbp_gateway *gateway)
{
    char host[GLBP_URL_SIZE];
    struct glbp_addr addr;
    uint16_t port = glbp_format_host(gateway->url, host);
    if (!glbp_addr_parse(host, strlen(host), &addr))
        addr = gateway->addr;
    addr.port = port;
    return addr;
}
