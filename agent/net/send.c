/* Sends datagrams, and notices when none can leave this host. */
#include <syslog.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"
#include "agent/net/inside.h"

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

void glbp_net_send(struct glbp_net *net, const struct glbp_addr *to, const uint8_t *bytes,
                   size_t len)
{
    bool sent = false;
    bool unscoped = to->scope == 0 && glbp_addr_needs_scope(to);
    for (size_t i = 0; unscoped && i < net->unicast.set_n; i++) {
        if (glbp_addr_eq(&net->unicast.set[i].addr, to)) {
            (void)send_unicast(net, &net->unicast.set[i].addr, bytes, len);
            sent = true;
        }
    }
    if (!sent)
        (void)send_unicast(net, to, bytes, len);
}

void glbp_net_send_all(struct glbp_net *net, const uint8_t *bytes, size_t len)
{
    const struct glbp_group_config *timers = glbp_net_fastest(net->config);
    uint64_t now_ms = glbp_clock_mono_ms();
    size_t tried = 0;
    size_t sent = 0;
    /* An agent without destinations has not failed to send, and is not cut off. */
    for (size_t i = 0; i < net->unicast.set_n; i++) {
        struct glbp_destination *to = &net->unicast.set[i];
        if (!glbp_unicast_is_due(&net->unicast, to, timers, now_ms))
            continue;
        tried++;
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
