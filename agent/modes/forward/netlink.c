#include "agent/modes/forward/netlink.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/base/addresses.h"

#define LOOPBACK_INDEX 1
#define ROUTES_MAX     (GLBP_GROUPS_MAX * GLBP_ADDRESSES_MAX)

struct request {
    alignas(struct nlmsghdr) char bytes[256];
};

struct kernel_route {
    struct rtmsg head;
    struct glbp_addr destination;
    unsigned interface;
    bool has_gateway;
};

struct route_list {
    size_t n;
    struct glbp_addr items[ROUTES_MAX];
};

static struct nlmsghdr *begin(struct request *request, uint16_t type, uint16_t flags,
                              const void *head, size_t head_size)
{
    memset(request, 0, sizeof(*request));
    struct nlmsghdr *message = mnl_nlmsg_put_header(request->bytes);
    message->nlmsg_type = type;
    message->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
    memcpy(mnl_nlmsg_put_extra_header(message, head_size), head, head_size);
    return message;
}

int glbp_netlink_exchange(int bus, const struct nlmsghdr *message, mnl_cb_t callback, void *ctx)
{
    struct mnl_socket *netlink = mnl_socket_open2(bus, SOCK_CLOEXEC);
    if (netlink == NULL)
        return -errno;
    int state =
        mnl_socket_sendto(netlink, message, message->nlmsg_len) < 0 ? MNL_CB_ERROR : MNL_CB_OK;
    while (state == MNL_CB_OK) {
        alignas(struct nlmsghdr) char bytes[8192];
        ssize_t len = mnl_socket_recvfrom(netlink, bytes, sizeof(bytes));
        state = len < 0 ? MNL_CB_ERROR : mnl_cb_run(bytes, (size_t)len, 0, 0, callback, ctx);
    }
    int result = state == MNL_CB_ERROR ? -errno : 0;
    mnl_socket_close(netlink);
    return result;
}

static int exchange(const struct nlmsghdr *message, mnl_cb_t callback, void *ctx)
{
    return glbp_netlink_exchange(NETLINK_ROUTE, message, callback, ctx);
}

static struct nlmsghdr *begin_route(struct request *request, uint16_t type, uint16_t flags,
                                    struct rtmsg head, const struct glbp_addr *addr)
{
    size_t len = glbp_addr_is_v4(addr) ? 4 : 16;
    head.rtm_family = glbp_addr_is_v4(addr) ? AF_INET : AF_INET6;
    head.rtm_dst_len = (uint8_t)(8 * len);
    struct nlmsghdr *message = begin(request, type, flags, &head, sizeof(head));
    mnl_attr_put(message, RTA_DST, len, addr->ip + sizeof(addr->ip) - len);
    return message;
}

static int read_route_attribute(const struct nlattr *attribute, void *ctx)
{
    struct kernel_route *route = ctx;
    uint16_t type = mnl_attr_get_type(attribute);
    size_t len = mnl_attr_get_payload_len(attribute);
    if (type == RTA_DST && (len == 4 || len == 16))
        memcpy(route->destination.ip + 16 - len, mnl_attr_get_payload(attribute), len);
    else if (type == RTA_OIF)
        route->interface = mnl_attr_get_u32(attribute);
    else if (type == RTA_GATEWAY || type == RTA_VIA)
        route->has_gateway = true;
    return MNL_CB_OK;
}

static int read_route(const struct nlmsghdr *message, void *ctx)
{
    struct kernel_route *route = ctx;
    *route = (struct kernel_route){.destination.ip = {[10] = 0xff, [11] = 0xff}};
    memcpy(&route->head, mnl_nlmsg_get_payload(message), sizeof(route->head));
    return mnl_attr_parse(message, sizeof(route->head), read_route_attribute, route);
}

static bool is_virtual(const struct kernel_route *route)
{
    return route->head.rtm_type == RTN_LOCAL && route->head.rtm_protocol == GLBP_ROUTE_PROTOCOL;
}

static bool is_on_link(const struct kernel_route *route)
{
    return route->head.rtm_type == RTN_UNICAST && !route->has_gateway;
}

static int find_route(const struct glbp_addr *addr, struct kernel_route *ret)
{
    struct request request;
    struct rtmsg head = {.rtm_flags = RTM_F_FIB_MATCH};
    return exchange(begin_route(&request, RTM_GETROUTE, 0, head, addr), read_route, ret);
}

unsigned glbp_netlink_link_of(const struct glbp_addr *addr)
{
    struct kernel_route route = {.interface = 0};
    if (find_route(addr, &route) != 0 || !is_on_link(&route))
        return 0;
    return route.interface;
}

/* The prefix length of the route by which the address is a neighbour on the interface, or -1. */
static int prefix_on_link(const struct glbp_addr *addr, unsigned interface)
{
    struct request request;
    struct rtmsg head = {.rtm_flags = RTM_F_FIB_MATCH};
    struct nlmsghdr *message = begin_route(&request, RTM_GETROUTE, 0, head, addr);
    mnl_attr_put_u32(message, RTA_OIF, interface);
    struct kernel_route route = {.interface = 0};
    bool found = exchange(message, read_route, &route) == 0 && route.interface == interface;
    return found && is_on_link(&route) ? route.head.rtm_dst_len : -1;
}

unsigned glbp_netlink_better_link(const struct glbp_addr *addr, unsigned interface)
{
    /* A default route without a gateway has the length 0, and tells nothing about the address. */
    if (prefix_on_link(addr, interface) > 0)
        return 0;
    struct if_nameindex *all = if_nameindex();
    if (all == NULL)
        return 0;
    const struct if_nameindex *at = all;
    while (at->if_index != 0 && prefix_on_link(addr, at->if_index) <= 0)
        at++;
    unsigned found = at->if_index;
    if_freenameindex(all);
    return found;
}

enum glbp_route_kind glbp_netlink_lookup(const struct glbp_addr *addr, unsigned interface)
{
    struct kernel_route route = {.interface = 0};
    int result = find_route(addr, &route);
    if (result == -EMFILE || result == -ENFILE || result == -ENOMEM || result == -ENOBUFS)
        return GLBP_ROUTE_UNKNOWN;
    if (route.head.rtm_type == RTN_LOCAL)
        return is_virtual(&route) ? GLBP_ROUTE_VIRTUAL : GLBP_ROUTE_LOCAL;
    if (is_on_link(&route) && route.interface == interface)
        return GLBP_ROUTE_ON_LINK;
    return GLBP_ROUTE_ELSEWHERE;
}

/* Looks up an address that is reserved for documentation, which only a default route covers. */
bool glbp_netlink_has_default_route(bool v4)
{
    static const struct glbp_addr far_v4 = {.ip = {[10] = 0xff, 0xff, 198, 51, 100, 1}};
    static const struct glbp_addr far_v6 = {.ip = {0x20, 0x01, 0x0d, 0xb8, 0xff, 0xff, [15] = 1}};
    struct kernel_route route = {.interface = 0};
    return find_route(v4 ? &far_v4 : &far_v6, &route) != -ENETUNREACH;
}

static int change_route(uint16_t type, uint16_t flags, const struct glbp_addr *addr)
{
    struct request request;
    struct rtmsg head = {.rtm_table = RT_TABLE_LOCAL,
                         .rtm_protocol = GLBP_ROUTE_PROTOCOL,
                         .rtm_scope = RT_SCOPE_HOST,
                         .rtm_type = RTN_LOCAL};
    struct nlmsghdr *message = begin_route(&request, type, flags, head, addr);
    mnl_attr_put_u32(message, RTA_OIF, LOOPBACK_INDEX);
    return exchange(message, NULL, NULL);
}

int glbp_netlink_add_route(const struct glbp_addr *addr)
{
    int result = change_route(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, addr);
    return result == -EEXIST ? 0 : result;
}

static int collect_route(const struct nlmsghdr *message, void *ctx)
{
    struct route_list *list = ctx;
    struct kernel_route route;
    int state = read_route(message, &route);
    if (is_virtual(&route) && route.head.rtm_table == RT_TABLE_LOCAL && list->n < ROUTES_MAX)
        list->items[list->n++] = route.destination;
    return state;
}

int glbp_netlink_prune_routes(const struct glbp_addr *keep, size_t n)
{
    struct request request;
    struct rtmsg head = {.rtm_family = AF_UNSPEC};
    struct route_list list = {.n = 0};
    int result = exchange(begin(&request, RTM_GETROUTE, NLM_F_DUMP, &head, sizeof(head)),
                          collect_route, &list);
    for (size_t i = 0; i < list.n && result == 0; i++) {
        bool kept = false;
        for (size_t k = 0; k < n; k++)
            kept |= glbp_addr_cmp(&keep[k], &list.items[i]) == 0;
        if (!kept)
            result = change_route(RTM_DELROUTE, 0, &list.items[i]);
    }
    return result;
}

int glbp_netlink_set_link_local(unsigned interface, const struct glbp_addr *addr, bool present)
{
    struct request request;
    struct ifaddrmsg head = {.ifa_family = AF_INET6,
                             .ifa_prefixlen = 64,
                             .ifa_flags = IFA_F_NODAD,
                             .ifa_index = interface};
    struct ifa_cacheinfo lifetimes = {.ifa_prefered = 0, .ifa_valid = UINT32_MAX};
    struct nlmsghdr *message = begin(&request, present ? RTM_NEWADDR : RTM_DELADDR,
                                     present ? NLM_F_CREATE | NLM_F_EXCL : 0, &head, sizeof(head));
    mnl_attr_put(message, IFA_LOCAL, sizeof(addr->ip), addr->ip);
    mnl_attr_put(message, IFA_CACHEINFO, sizeof(lifetimes), &lifetimes);
    int result = exchange(message, NULL, NULL);
    return result == (present ? -EEXIST : -EADDRNOTAVAIL) ? 0 : result;
}

int glbp_netlink_set_ipv4(unsigned interface, uint16_t setting, uint32_t value)
{
    struct request request;
    struct ifinfomsg head = {.ifi_index = (int)interface};
    struct nlmsghdr *message = begin(&request, RTM_SETLINK, 0, &head, sizeof(head));
    struct nlattr *families = mnl_attr_nest_start(message, IFLA_AF_SPEC);
    struct nlattr *ipv4 = mnl_attr_nest_start(message, AF_INET);
    struct nlattr *settings = mnl_attr_nest_start(message, IFLA_INET_CONF);
    mnl_attr_put_u32(message, setting, value);
    mnl_attr_nest_end(message, settings);
    mnl_attr_nest_end(message, ipv4);
    mnl_attr_nest_end(message, families);
    return exchange(message, NULL, NULL);
}
