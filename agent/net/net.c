/* Keeps the sockets open on the current local address, and reports the state of the link. */
#include "agent/net/inside.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"

const struct glbp_group_config *glbp_net_fastest(const struct glbp_config *config)
{
    const struct glbp_group_config *first = &config->groups[0].core;
    for (size_t i = 1; i < config->groups_n; i++) {
        if (config->groups[i].core.hello_ms < first->hello_ms)
            first = &config->groups[i].core;
    }
    return first;
}

static uint32_t hello_ms(const struct glbp_config *config)
{
    return glbp_net_fastest(config)->hello_ms;
}

#define PEERLESS_TICKS 2
#define AWAITED_MS     3000 /* a running peer has responded long before */

static void log_reason(struct glbp_net *net, const char *why)
{
    if (strcmp(net->why, why) == 0)
        return;
    memcpy(net->why, why, strlen(why) + 1);
    if (why[0] != '\0')
        glbp_log(LOG_WARNING, "NOSOCKET", "%s", why);
}

/* ---- Sockets. ---- */

static void receive(struct glbp_net *net, const uint8_t *bytes, size_t len,
                    const struct glbp_addr *from, const struct glbp_addr *to, bool multicast)
{
    net->counters.received++;
    uint64_t now_ms = glbp_clock_mono_ms();
    if (glbp_unicast_heard(&net->unicast, from, multicast, now_ms))
        glbp_local_address_reached(&net->memory, multicast ? &net->binding.own : to, now_ms);
    if (net->multicast_sock == NULL || !glbp_dedup_is_duplicate(&net->dedup, bytes, len, multicast))
        net->callbacks.on_datagram(net->callbacks.ctx, bytes, len, from);
}

static void on_unicast(void *ctx, const uint8_t *bytes, size_t len, const struct glbp_addr *from,
                       const struct glbp_addr *to)
{
    receive(ctx, bytes, len, from, to, false);
}

static void on_multicast(void *ctx, const uint8_t *bytes, size_t len, const struct glbp_addr *from,
                         const struct glbp_addr *to)
{
    receive(ctx, bytes, len, from, to, true);
}

/* The interval of the periodic check, which finds changes that the kernel did not report. */
#define CHECK_MS 10000

static void on_tick(uv_timer_t *timer);

static void check_in(struct glbp_net *net, uint64_t wait_ms)
{
    glbp_clock_timer(&net->tick, on_tick, wait_ms);
}

void glbp_net_check_soon(struct glbp_net *net)
{
    check_in(net, hello_ms(net->config));
}

static void on_broken(void *ctx)
{
    struct glbp_net *net = ctx;
    net->must_reopen = true;
    check_in(net, 0);
}

static void close_sockets(struct glbp_net *net)
{
    for (int family = GLBP_V4; family < GLBP_FAMILIES; family++) {
        glbp_udp_close(net->unicast_socks[family]);
        net->unicast_socks[family] = NULL;
        net->tried[family] = false;
    }
    glbp_udp_close(net->multicast_sock);
    net->multicast_sock = NULL;
    net->open = false;
}

enum glbp_family glbp_net_family(const struct glbp_addr *addr)
{
    return glbp_addr_is_v4(addr) ? GLBP_V4 : GLBP_V6;
}

int glbp_net_open_unicast(struct glbp_net *net, enum glbp_family family)
{
    struct glbp_addr local = net->binding.listen;
    if (net->unicast_socks[family] != NULL)
        return 0;
    /* Try once per tick or reopening, or a host without IPv6 would retry for every datagram. */
    if (net->tried[family])
        return UV_EAFNOSUPPORT;
    net->tried[family] = true;
    if (family != glbp_net_family(&local)) {
        if (!glbp_addr_is_any(&local))
            return UV_EAFNOSUPPORT;
        memset(local.ip, 0, sizeof(local.ip));
        if (family == GLBP_V4)
            local.ip[10] = local.ip[11] = 0xff;
    }
    return glbp_udp_open(net->loop, &local, &net->unicast_callbacks, &net->unicast_socks[family]);
}

/* Multicast uses the same port as unicast. The port is bound exclusively first, so that a second
 * agent fails to start, and is shared only for this one bind. */
static int open_multicast(struct glbp_net *net)
{
    const struct glbp_local_address *binding = &net->binding;
    struct glbp_udp *unicast = net->unicast_socks[glbp_net_family(&binding->group)];
    int result = unicast == NULL ? 0 : glbp_udp_share_port(unicast, true);
    if (result == 0)
        result =
            glbp_udp_open_multicast(net->loop, &binding->group, binding->index, &binding->source,
                                    binding->ttl, &net->multicast_callbacks, &net->multicast_sock);
    if (result == 0 && unicast != NULL)
        result = glbp_udp_share_port(unicast, false);
    return result;
}

/* Opens all the sockets that the local address needs, or none. */
static int open_sockets(struct glbp_net *net)
{
    const struct glbp_local_address *binding = &net->binding;
    int result = glbp_net_open_unicast(net, glbp_net_family(&binding->listen));
    /* By convention "::" also receives IPv4. A kernel without IPv4 is no error. */
    if (result == 0 && glbp_net_family(&binding->listen) == GLBP_V6)
        (void)glbp_net_open_unicast(net, GLBP_V4);
    if (result == 0 && binding->multicast)
        result = open_multicast(net);
    if (result != 0) {
        close_sockets(net);
        return result;
    }
    net->open = true;
    net->cut_off = false;
    net->failing_since_ms = 0;
    return 0;
}

/* ---- The unicast set. ---- */

static bool is_own(void *ctx, const struct glbp_addr *addr)
{
    const struct glbp_net *net = ctx;
    const struct glbp_addr *listen = &net->config->transport.listen;
    if (glbp_addr_same_endpoint(addr, &net->binding.own) || glbp_addr_same_endpoint(addr, listen))
        return true;
    if (!glbp_addr_is_any(listen) || addr->port != listen->port)
        return false;
    /* Listening on every address, this agent would hear itself at any of them. */
    const struct glbp_iface *iface = glbp_ifaces_find(&net->ifaces, addr);
    return iface != NULL && (iface->loopback || glbp_addr_cmp(&iface->addr, addr) == 0);
}

static void build_unicast(struct glbp_net *net)
{
    glbp_unicast_build(&net->unicast, is_own, net);
    if (net->unicast.set_n > 0)
        net->peerless_ticks = 0;
}

static const char no_peers[] =
    "no peers: transport.peers names no other node that has an address, and transport.multicast is "
    "off; set one of them";

static bool has_no_peers(const struct glbp_net *net)
{
    return net->open && !net->config->transport.multicast && net->unicast.set_n == 0;
}

/* Logs once when there have been no destinations for two ticks. The delay allows for name
 * lookups. */
static void warn_if_no_peers(struct glbp_net *net)
{
    if (!has_no_peers(net) || ++net->peerless_ticks != PEERLESS_TICKS)
        return;
    glbp_log(LOG_ERR, "NOSOCKET", "%s", no_peers);
}

/* ---- The link. ---- */

/* True for errors of an address or interface that is just appearing or disappearing, for example
 * during IPv6 duplicate address detection. */
static bool is_transient(int error)
{
    return error == UV_EADDRNOTAVAIL || error == UV_ENODEV || error == UV_ENXIO ||
           error == UV_ENETDOWN;
}

/* True during the first hello without an address. The sockets stay open that long, so that a DHCP
 * renewal or a network reconfiguration causes no failover. */
static bool is_brief(struct glbp_net *net)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    if (net->gone_since_ms == 0)
        net->gone_since_ms = now_ms;
    return now_ms - net->gone_since_ms < hello_ms(net->config);
}

/* Determines the local address, and opens or reopens the sockets to match. Returns 0, also while
 * there is no usable address, or UV_E*. */
static int settle(struct glbp_net *net)
{
    int result = glbp_ifaces_read(&net->ifaces);
    if (result != 0)
        return result;

    struct glbp_local_address binding;
    glbp_local_address_find(&net->memory, net->config, &net->ifaces, &net->unicast, &binding);
    if (net->open && !binding.usable && is_brief(net))
        return 0;
    net->gone_since_ms = 0;

    /* Reopen only when necessary, since closing a socket loses its pending datagrams. */
    bool moved = !glbp_local_address_eq(&net->binding, &binding);
    if (net->open && (moved || net->must_reopen)) {
        close_sockets(net);
        net->counters.reopened++;
    }
    net->must_reopen = false;

    net->binding = binding;
    net->watch.index = binding.index;
    if (moved)
        build_unicast(net);

    if (!binding.usable) {
        log_reason(net, binding.why);
        return 0;
    }
    result = net->open ? 0 : open_sockets(net);
    if (result == 0 || is_transient(result))
        log_reason(net, result == 0 ? "" : uv_strerror(result));
    return result;
}

/* Like settle(), but logs an error instead of returning it. The next tick retries. */
static void settle_or_log(struct glbp_net *net)
{
    char text[sizeof(net->why)];
    int result = settle(net);
    if (result == 0 || is_transient(result))
        return;
    snprintf(text, sizeof(text), "no socket can be opened: %s; retrying", uv_strerror(result));
    log_reason(net, text);
}

static enum glbp_link link_now(const struct glbp_net *net)
{
    if (!net->open)
        return GLBP_LINK_DOWN;
    return net->cut_off ? GLBP_LINK_CUT_OFF : GLBP_LINK_UP;
}

static void report_link(struct glbp_net *net)
{
    const struct glbp_net_callbacks *callbacks = &net->callbacks;
    enum glbp_link link = link_now(net);
    const struct glbp_addr *own = link == GLBP_LINK_DOWN ? NULL : &net->binding.own;
    if (net->reported && net->reported_link == link &&
        (own == NULL || glbp_addr_eq(own, &net->reported_own)))
        return;
    if (own != NULL && net->reported_own.port != 0 && !glbp_addr_eq(own, &net->reported_own)) {
        char where[GLBP_NET_WHERE_SIZE];
        glbp_net_where(net, where);
        glbp_log(LOG_NOTICE, "CONFIG", "the address of this node is now %s", where);
    }
    net->reported = true;
    net->reported_link = link;
    if (own != NULL)
        net->reported_own = *own;
    callbacks->on_link(callbacks->ctx, link, own);
}

/* An overlay network gets its address first and its routes a little later, and the watch ignores
 * such routes. So after a change the checks are a hello apart, and their interval then doubles. */
static void schedule_check(struct glbp_net *net)
{
    bool waits = !net->open || net->gone_since_ms != 0 || net->failing_since_ms != 0 ||
                 (has_no_peers(net) && net->peerless_ticks < PEERLESS_TICKS);
    uint64_t soon_ms = hello_ms(net->config);
    uint64_t unchanged_ms = glbp_clock_mono_ms() - net->changed_ms;
    check_in(net, waits ? soon_ms : MIN(MAX(soon_ms, unchanged_ms), CHECK_MS));
}

static void on_tick(uv_timer_t *timer)
{
    struct glbp_net *net = timer->data;
    memset(net->tried, 0, sizeof(net->tried));
    settle_or_log(net);
    warn_if_no_peers(net);
    /* No destination has accepted anything for a whole hello. */
    net->cut_off = net->failing_since_ms != 0 &&
                   glbp_clock_mono_ms() - net->failing_since_ms >= hello_ms(net->config);
    report_link(net);
    schedule_check(net);
}

static void on_change(void *ctx, bool lost)
{
    struct glbp_net *net = ctx;
    net->changed_ms = glbp_clock_mono_ms();
    net->must_reopen = net->must_reopen || lost;
    settle_or_log(net);
    build_unicast(net); /* zones and this host's addresses may have changed */
    report_link(net);
    schedule_check(net);
}

/* ---- Calls from the agent. ---- */

bool glbp_net_drain(struct glbp_net *net)
{
    bool drained = true;
    /* A callback may close the sockets, so check each one just before reading it. */
    if (net->multicast_sock != NULL)
        drained = glbp_udp_read(net->multicast_sock);
    for (int family = GLBP_V4; family < GLBP_FAMILIES; family++) {
        if (net->unicast_socks[family] != NULL)
            drained = glbp_udp_read(net->unicast_socks[family]) && drained;
    }
    return drained;
}

/* New peers may show that a tunnel was the wrong choice of address. */
static void on_peers_changed(struct glbp_net *net)
{
    build_unicast(net);
    const struct glbp_iface *chosen = glbp_ifaces_find(&net->ifaces, &net->memory.address);
    if (chosen != NULL && chosen->tunnel)
        check_in(net, 0);
}

void glbp_net_learn(struct glbp_net *net, const struct glbp_addr *addrs, size_t n)
{
    bool keyed = net->config->auth.keys_n > 0 && net->config->auth.mode != GLBP_AUTH_PERMISSIVE;
    /* Before the first datagram, the addresses can only be from the state file. */
    if (glbp_unicast_learn(&net->unicast, addrs, n, keyed || net->counters.received == 0))
        on_peers_changed(net);
}

bool glbp_net_is_verified(const struct glbp_net *net, const struct glbp_addr *addr)
{
    return glbp_unicast_is_verified(&net->unicast, addr);
}

void glbp_net_resolved(struct glbp_net *net, const char *host, const struct glbp_addr *addrs,
                       size_t n)
{
    glbp_unicast_resolved(&net->unicast, host, addrs, n);
    on_peers_changed(net);
}

bool glbp_net_known_source(const struct glbp_net *net, const struct glbp_addr *addr)
{
    if (glbp_unicast_has_peer(&net->unicast, addr))
        return true;
    for (size_t i = 0; net->binding.multicast && i < net->ifaces.n; i++) {
        const struct glbp_iface *iface = &net->ifaces.items[i];
        if (iface->index == net->binding.index && glbp_iface_covers(iface, addr))
            return true;
    }
    return false;
}

struct glbp_net_problems glbp_net_problems(const struct glbp_net *net)
{
    return (struct glbp_net_problems){
        .socket_error = net->why[0] != '\0' ? net->why : NULL,
        .no_peers = has_no_peers(net) && net->peerless_ticks >= PEERLESS_TICKS,
        .filtered = net->filtered_ms != 0 && glbp_clock_mono_ms() <= net->filtered_ms + CHECK_MS,
    };
}

const char *glbp_net_unresolved_peer(const struct glbp_net *net, const char *own_node)
{
    return glbp_unicast_unresolved(&net->unicast, own_node, glbp_clock_mono_ms());
}

bool glbp_net_next_silent_peer(const struct glbp_net *net, size_t *index,
                               struct glbp_silent_peer *ret)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    for (; *index < net->unicast.set_n; ++*index) {
        const struct glbp_destination *to = &net->unicast.set[*index];
        uint64_t since_ms = to->heard_ms != 0 ? to->heard_ms : to->first_sent_ms;
        if (since_ms == 0 || now_ms < since_ms + (to->heard_ms != 0 ? CHECK_MS : AWAITED_MS) ||
            !glbp_unicast_is_missed(&net->unicast, to, now_ms - MIN(now_ms, CHECK_MS)))
            continue;
        *ret = (struct glbp_silent_peer){
            .addr = to->addr, .heard_ms = to->heard_ms, .awaited = now_ms < since_ms + CHECK_MS};
        return true;
    }
    return false;
}

void glbp_net_where(const struct glbp_net *net, char *ret)
{
    const struct glbp_iface *iface = glbp_ifaces_find(&net->ifaces, &net->binding.source);
    if (!net->binding.usable) {
        snprintf(ret, GLBP_NET_WHERE_SIZE, "no address yet (%s)", net->binding.why);
        return;
    }
    if (!net->binding.multicast)
        iface = glbp_ifaces_find(&net->ifaces, &net->binding.own);
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&net->binding.own, text);
    snprintf(ret, GLBP_NET_WHERE_SIZE, "%s port %u%s%s%s", text, net->binding.own.port,
             iface != NULL ? " on " : "", iface != NULL ? iface->name : "",
             net->binding.multicast ? ", by multicast" : "");
}

void glbp_net_counters(const struct glbp_net *net, struct glbp_net_counters *ret)
{
    *ret = net->counters;
}

/* ---- Creation, reload and shutdown. ---- */

static void on_handle_closed(uv_handle_t *handle)
{
    struct glbp_net *net =
        handle->type == UV_TIMER ? handle->data : ((struct glbp_watch *)handle->data)->ctx;
    if (--net->closing > 0)
        return;
    glbp_unicast_fini(&net->unicast);
    glbp_ifaces_fini(&net->ifaces);
    glbp_config_unref(net->config);
    free(net);
}

void glbp_net_free(struct glbp_net *net)
{
    if (net == NULL || net->stopped)
        return;
    net->stopped = true;
    net->closing = 2;
    close_sockets(net);
    uv_close((uv_handle_t *)&net->tick, on_handle_closed);
    glbp_watch_close(&net->watch, on_handle_closed);
}

int glbp_net_new(uv_loop_t *loop, const struct glbp_config *config,
                 const struct glbp_net_callbacks *callbacks, struct glbp_net **ret)
{
    struct glbp_net *net = calloc(1, sizeof(*net));
    if (net == NULL)
        return UV_ENOMEM;
    net->loop = loop;
    net->config = glbp_config_ref(config);
    net->callbacks = *callbacks;
    net->changed_ms = glbp_clock_mono_ms(); /* at boot, one may just have happened */
    net->unicast_callbacks = (struct glbp_udp_callbacks){net, on_unicast, on_broken};
    net->multicast_callbacks = (struct glbp_udp_callbacks){net, on_multicast, on_broken};
    int result = glbp_watch_init(&net->watch, loop, on_change, net);
    if (result != 0) {
        glbp_config_unref(net->config);
        free(net);
        return result;
    }
    uv_timer_init(loop, &net->tick);
    net->tick.data = net;
    result =
        glbp_unicast_configure(&net->unicast, config->transport.peers, config->transport.peers_n);
    if (result == 0)
        result = settle(net);
    if (result != 0 && !is_transient(result))
        goto err;
    check_in(net, 0);
    *ret = net;
    return 0;

err:
    glbp_net_free(net);
    return result;
}

void glbp_net_reload(struct glbp_net *net, const struct glbp_config *config)
{
    glbp_config_unref(net->config);
    net->config = glbp_config_ref(config);
    net->peerless_ticks = 0;
    glbp_local_address_reload(&net->memory);
    if (glbp_unicast_configure(&net->unicast, config->transport.peers, config->transport.peers_n) !=
        0)
        glbp_log(LOG_ERR, "MEMORY", "out of memory: keeping the previous peers");
    build_unicast(net);
    /* Defer the check to the loop, so that on_link() does not run in the middle of the reload. */
    check_in(net, 0);
}
