#include "agent/http/clients.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/random.h>

#include "agent/base/addr.h"

#define COUNTS 65536

int glbp_clients_init(struct glbp_clients *clients, unsigned limit)
{
    clients->limit = limit;
    clients->counts = calloc(COUNTS, sizeof(*clients->counts));
    if (getrandom(&clients->seed, sizeof(clients->seed), 0) != sizeof(clients->seed))
        clients->seed = (uintptr_t)clients;
    return clients->counts != NULL ? 0 : -1;
}

void glbp_clients_fini(struct glbp_clients *clients)
{
    free(clients->counts);
}

static size_t place_of(const struct glbp_clients *clients, const struct glbp_addr *client)
{
    uint64_t halves[2];
    memcpy(halves, client->ip, sizeof(halves));
    if (!glbp_addr_is_v4(client))
        halves[1] = 0;
    uint64_t hash = clients->seed;
    for (int i = 0; i < 4; i++) { /* twice, so that each bit reaches the lowest ones */
        hash = (hash ^ halves[i % 2]) * UINT64_C(0x9e3779b97f4a7c15);
        hash ^= hash >> 32;
    }
    return hash % COUNTS;
}

bool glbp_clients_is_full(const struct glbp_clients *clients, const struct glbp_addr *client)
{
    return clients->limit != 0 &&
           atomic_load(&clients->counts[place_of(clients, client)]) >= clients->limit;
}

unsigned glbp_clients_enter(struct glbp_clients *clients, const struct glbp_addr *client)
{
    size_t place = place_of(clients, client);
    if (atomic_fetch_add(&clients->counts[place], 1) < clients->limit || clients->limit == 0)
        return (unsigned)place + 1;
    atomic_fetch_sub(&clients->counts[place], 1);
    return 0;
}

void glbp_clients_leave(struct glbp_clients *clients, unsigned place)
{
    if (place != 0)
        atomic_fetch_sub(&clients->counts[place - 1], 1);
}

bool glbp_is_proxy(const struct glbp_config *config, const struct glbp_addr *addr)
{
    for (size_t i = 0; i < config->http.proxies_n; i++)
        if (glbp_addr_within(addr, &config->http.proxies[i].addr, config->http.proxies[i].bits))
            return true;
    return false;
}

struct glbp_addr glbp_peer_of(struct MHD_Connection *connection)
{
    struct glbp_addr peer = {.port = 0};
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    if (info != NULL && info->client_addr != NULL)
        (void)glbp_addr_from_sockaddr(info->client_addr, &peer);
    return peer;
}

/* A proxy may append a field of its own to those that the client sent: the last one counts. */
static enum MHD_Result on_field(void *cls, enum MHD_ValueKind kind, const char *name,
                                const char *value)
{
    const char **last = cls;
    (void)kind;
    if (value != NULL && strcasecmp(name, "X-Forwarded-For") == 0)
        *last = value;
    return MHD_YES;
}

/* "203.0.113.7", "2001:db8::7", and as some write them "203.0.113.7:4711", "[2001:db8::7]:4711". */
static bool read_address(const char *text, size_t len, struct glbp_addr *ret)
{
    const char *colon = memchr(text, ':', len);
    const char *end = len > 0 && text[0] == '[' ? memchr(text, ']', len) : NULL;
    if (end != NULL)
        return glbp_addr_parse(text + 1, (size_t)(end - text) - 1, ret);
    if (colon != NULL && memchr(colon + 1, ':', len - (size_t)(colon - text) - 1) == NULL)
        len = (size_t)(colon - text);
    return glbp_addr_parse(text, len, ret);
}

struct glbp_addr glbp_client_of(struct MHD_Connection *connection, const struct glbp_config *config)
{
    struct glbp_addr client = glbp_peer_of(connection);
    const char *list = NULL;
    if (!glbp_is_proxy(config, &client))
        return client;
    MHD_get_connection_values(connection, MHD_HEADER_KIND, on_field, &list);
    size_t end = list != NULL ? strlen(list) : 0;
    while (end > 0 && glbp_is_proxy(config, &client)) {
        size_t begin = end;
        while (begin > 0 && list[begin - 1] != ',')
            begin--;
        size_t first = begin + strspn(list + begin, " \t");
        size_t last = end;
        while (last > first && (list[last - 1] == ' ' || list[last - 1] == '\t'))
            last--;
        struct glbp_addr named = {.port = 0};
        if (!read_address(list + first, last > first ? last - first : 0, &named))
            break;
        client = named;
        end = begin > 0 ? begin - 1 : 0;
    }
    return client;
}
