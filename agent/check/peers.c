/* Schedules the lookups of peer names, with backoff after failures. */
#include "agent/check/peers.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/config/values.h"

struct glbp_peer_name {
    uv_timer_t timer; /* starts the next lookup, or limits the wait for the current one */
    struct glbp_peer_name *next;
    struct glbp_peers *peers;
    struct glbp_lookup lookup;
    bool kept;     /* mark for sweep() */
    bool reported; /* the owner has addresses for this name */
    uint64_t retry_ms;
    uint64_t begun_ms; /* start of the last lookup */
    char host[];
};

static void on_due(uv_timer_t *timer);

static void report(struct glbp_peer_name *name, const struct glbp_addr *addrs, size_t n)
{
    const struct glbp_checks_callbacks *callbacks = name->peers->callbacks;
    name->reported = true;
    callbacks->on_resolved(callbacks->ctx, name->host, addrs, n);
}

static void report_cached(struct glbp_peer_name *name)
{
    const struct glbp_addr *addrs = NULL;
    size_t n = glbp_name_cache_get(&name->peers->resolver->cache, name->host, &addrs);
    if (n > 0 && !name->reported)
        report(name, addrs, n);
}

static void on_slow(uv_timer_t *timer)
{
    report_cached(timer->data);
}

static void on_resolved(struct glbp_lookup *lookup, int error, const struct glbp_addr *addrs,
                        size_t n)
{
    struct glbp_peer_name *name = lookup->data;
    uint64_t wait_ms = GLBP_RESOLVE_MS;
    /* Log only the first failure and the recovery, because a name may be missing for days. */
    if (error == 0) {
        if (name->retry_ms > 0)
            glbp_log(LOG_NOTICE, "NOSOCKET", "peer %s resolves again", name->host);
        name->retry_ms = 0;
        report(name, addrs, n);
    } else {
        if (!glbp_lookup_found_nothing(error)) /* a removed peer's address may be reused */
            report_cached(name);
        if (name->retry_ms == 0)
            glbp_log(LOG_WARNING, "NOSOCKET", "cannot resolve peer %s: %s; retrying", name->host,
                     gai_strerror(error));
        name->retry_ms = name->retry_ms == 0 ? GLBP_RESOLVE_RETRY_MS : 2 * name->retry_ms;
        if (name->retry_ms > GLBP_RESOLVE_MS)
            name->retry_ms = GLBP_RESOLVE_MS;
        wait_ms = name->retry_ms;
    }
    glbp_clock_timer(&name->timer, on_due, wait_ms);
}

static void on_due(uv_timer_t *timer)
{
    struct glbp_peer_name *name = timer->data;
    name->begun_ms = glbp_clock_mono_ms();
    /* A lack of threads or memory is not a lookup failure, so retry without logging. */
    if (glbp_resolver_lookup(name->peers->resolver, name->host, &name->lookup, on_resolved) != 0)
        uv_timer_start(timer, on_due, GLBP_RESOLVE_RETRY_MS, 0);
    else
        glbp_clock_timer(timer, on_slow, GLBP_LOOKUP_WAIT_MS);
}

void glbp_peers_init(struct glbp_peers *peers, uv_loop_t *loop, struct glbp_resolver *resolver,
                     const struct glbp_checks_callbacks *callbacks)
{
    peers->loop = loop;
    peers->resolver = resolver;
    peers->callbacks = callbacks;
    peers->first = NULL;
}

void glbp_peers_refresh(struct glbp_peers *peers)
{
    for (struct glbp_peer_name *name = peers->first; name != NULL; name = name->next) {
        uint64_t again_ms = name->begun_ms + GLBP_RESOLVE_AGAIN_MS;
        uint64_t now_ms = glbp_clock_mono_ms();
        uint64_t wait_ms = again_ms > now_ms ? again_ms - now_ms : 0;
        if (name->lookup.entry == NULL && uv_timer_get_due_in(&name->timer) > wait_ms)
            uv_timer_start(&name->timer, on_due, wait_ms, 0);
    }
}

static struct glbp_peer_name *find(struct glbp_peers *peers, const char *host)
{
    for (struct glbp_peer_name *name = peers->first; name != NULL; name = name->next) {
        if (strcmp(name->host, host) == 0)
            return name;
    }
    return NULL;
}

static int add(struct glbp_peers *peers, const char *host)
{
    size_t size = strlen(host) + 1;
    struct glbp_peer_name *name = calloc(1, sizeof(*name) + size);
    if (name == NULL)
        return UV_ENOMEM;
    memcpy(name->host, host, size);
    name->peers = peers;
    name->lookup.data = name;
    name->kept = true;
    uv_timer_init(peers->loop, &name->timer);
    name->timer.data = name;
    uv_timer_start(&name->timer, on_due, 0, 0);
    name->next = peers->first;
    peers->first = name;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* Closes the names whose `kept` is false. */
static void sweep(struct glbp_peers *peers)
{
    struct glbp_peer_name **at = &peers->first;
    struct glbp_peer_name *name;
    while ((name = *at) != NULL) {
        if (name->kept) {
            at = &name->next;
            continue;
        }
        *at = name->next;
        glbp_lookup_cancel(&name->lookup);
        uv_close((uv_handle_t *)&name->timer, on_closed);
    }
}

static void mark_all(struct glbp_peers *peers, bool kept)
{
    for (struct glbp_peer_name *name = peers->first; name != NULL; name = name->next)
        name->kept = kept;
}

int glbp_peers_apply(struct glbp_peers *peers, const struct glbp_peer_config *configs, size_t n)
{
    struct glbp_peer_name *known = peers->first;
    mark_all(peers, false);
    for (size_t i = 0; i < n; i++) {
        struct glbp_peer_name *name = find(peers, configs[i].host);
        struct glbp_addr addr;
        if (name != NULL)
            name->kept = true;
        else if (!glbp_value_is_address(configs[i].host, &addr) && add(peers, configs[i].host) != 0)
            goto err;
    }
    sweep(peers);
    return 0;

err:
    mark_all(peers, true);
    for (struct glbp_peer_name *name = peers->first; name != known; name = name->next)
        name->kept = false; /* add() puts new ones in front */
    sweep(peers);
    return UV_ENOMEM;
}

void glbp_peers_fini(struct glbp_peers *peers)
{
    mark_all(peers, false);
    sweep(peers);
}
