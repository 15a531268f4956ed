#include "agent/render/gateway.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "proto/group/pool.h"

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

uint32_t glbp_format_share(const struct glbp_table *table, const struct glbp_gateway *gateway,
                           uint32_t most)
{
    uint64_t greatest = 1;
    for (size_t i = 0; i < table->n; i++) {
        uint32_t weight = glbp_pool_weight(table, &table->gateways[i]);
        greatest = weight > greatest ? weight : greatest;
    }
    return (uint32_t)((glbp_pool_weight(table, gateway) * (uint64_t)most + greatest - 1) /
                      greatest);
}

/* Bytes that neither program allows, or that would need escapes, become "_". */
static void write_word(const char *text, size_t len, const char *others, FILE *out)
{
    for (size_t i = 0; i < len; i++) {
        bool allowed = isalnum((unsigned char)text[i]) || strchr(others, text[i]) != NULL;
        (void)fputc(allowed ? text[i] : '_', out);
    }
}

void glbp_format_labels(const char *labels, const char *prefix, FILE *out)
{
    for (const char *at = labels; *at != '\0'; at += *at == ',') {
        size_t len = strcspn(at, ",");
        size_t key_len = strcspn(at, "=,");
        if (key_len < len) {
            (void)fprintf(out, "\"%s", prefix);
            write_word(at, key_len, "_", out);
            (void)fputs("\":\"", out);
            write_word(at + key_len + 1, len - key_len - 1, "._-", out);
            (void)fputs("\",", out);
        }
        at += len;
    }
}
