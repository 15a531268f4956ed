/* Sends datagrams, and notices when none can leave this host. */
#include <syslog.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"
#include "agent/net/inside.h"
#include "agent/net/ration.h"

/* Counts the result of a send. Returns false if it suggests that the host is cut off. EPERM from a
 * local firewall does not: routes and clients' access may be fine, so it is treated like packet
 * loss. */
static bool has_way_out(struct glbp_net *net, int result)
{
    if (result == 0) {
        net->counters.sent++;
        return true;
    }
    net->counters.send_errors++;
    if (result != UV_EPERM)
        return false;
    net->filtered_ms = glbp_clock_mono_ms();
    glbp_log_limited(&net->filtered, net->filtered_ms, LOG_WARNING, "NOSOCKET", GLBP_NET_FILTERED,
                     net->config->transport.listen.port);
    return true;
}

/* For IPv6 the kernel may pick a temporary or floating source address, which peers do not know.
 * NULL: the kernel chooses. */
static const struct glbp_addr *source_for(const struct glbp_net *net, const struct glbp_addr *to)
{
    if (glbp_addr_is_v4(to) || glbp_addr_needs_scope(to) || net->config->transport.advertise_set)
        return NULL;
    const struct glbp_iface *own = glbp_ifaces_find(&net->ifaces, &net->binding.own);
    return own != NULL && glbp_iface_covers(own, to) ? &net->binding.own : NULL;
}

static bool send_unicast(struct glbp_net *net, const struct glbp_addr *to, const uint8_t *bytes,
                         size_t len)
{
    enum glbp_family family = glbp_net_family(to);
    struct glbp_addr scoped = *to;
    int result = net->open ? glbp_net_open_unicast(net, family) : UV_ENETDOWN;
    if (scoped.scope == 0 && glbp_addr_needs_scope(to))
        scoped.scope = net->binding.own.scope != 0 ? net->binding.own.scope : net->binding.index;
    if (result == 0)
        result =
            glbp_udp_send(net->unicast_socks[family], source_for(net, to), &scoped, bytes, len);
    return has_way_out(net, result);
}

static bool send_multicast(struct glbp_net *net, const uint8_t *bytes, size_t len)
{
    return has_way_out(net,
                       glbp_udp_send(net->multicast_sock, NULL, &net->binding.group, bytes, len));
}

/* Returns true, and notes the time, if the destination may get a datagram now. */
static bool take_ration(struct glbp_net *net, struct glbp_destination *to, uint32_t hold_ms,
                        uint64_t now_ms)
{
    const struct glbp_udp *udp = net->unicast_socks[glbp_net_family(&to->addr)];
    if (glbp_ration_is_silent(to, hold_ms, now_ms) &&
        !glbp_ration_allows(to, glbp_udp_send_buffer(udp), hold_ms, now_ms))
        return false;
    to->sent_ms = now_ms;
    return true;
}

void glbp_net_send(struct glbp_net *net, const struct glbp_addr *to, const uint8_t *bytes,
                   size_t len)
{
    uint32_t hold_ms = glbp_net_fastest(net->config)->hold_ms;
    uint64_t now_ms = glbp_clock_mono_ms();
    bool listed = false;
    bool unscoped = to->scope == 0 && glbp_addr_needs_scope(to);
    for (size_t i = 0; unscoped && i < net->unicast.set_n; i++) {
        struct glbp_destination *on_link = &net->unicast.set[i];
        if (!glbp_addr_eq(&on_link->addr, to))
            continue;
        listed = true;
        if (take_ration(net, on_link, hold_ms, now_ms))
            (void)send_unicast(net, &on_link->addr, bytes, len);
    }
    if (listed)
        return;
    struct glbp_destination *known = glbp_unicast_find(&net->unicast, to);
    net->unlisted.addr = *to;
    if (take_ration(net, known != NULL ? known : &net->unlisted, hold_ms, now_ms))
        (void)send_unicast(net, to, bytes, len);
}

void glbp_net_send_all(struct glbp_net *net, const uint8_t *bytes, size_t len)
{
    const struct glbp_group_config *timers = glbp_net_fastest(net->config);
    uint64_t now_ms = glbp_clock_mono_ms();
    size_t tried = 0;
    size_t sent = 0;
    size_t first = net->turn;

    /* An agent without destinations has not failed to send, and is not cut off. */
    for (size_t k = 0; k < net->unicast.set_n; k++) {
        size_t i = (first + k) % net->unicast.set_n;
        struct glbp_destination *to = &net->unicast.set[i];
        if (!glbp_unicast_is_due(&net->unicast, to, timers, now_ms))
            continue;
        tried++;
        if (!take_ration(net, to, timers->hold_ms, now_ms)) {
            sent++; /* the kernel has accepted so many datagrams that there must be a route */
            continue;
        }

        /* Silent destinations take turns, in case the buffer has no room for all of them. */
        if (glbp_ration_is_silent(to, timers->hold_ms, now_ms))
            net->turn = i + 1;
        if (to->first_sent_ms == 0)
            to->first_sent_ms = now_ms;
        sent += send_unicast(net, &to->addr, bytes, len);
    }

    if (net->multicast_sock != NULL) {
        tried++;
        sent += send_multicast(net, bytes, len);
    }

    if (sent > 0 || tried == 0) {
        net->failing_since_ms = 0;
    } else if (net->failing_since_ms == 0) {
        net->failing_since_ms = now_ms;
        glbp_net_check_soon(net);
    }
}
