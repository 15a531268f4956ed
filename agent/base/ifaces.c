#include "agent/base/ifaces.h"

#include <errno.h>
#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "agent/base/addr.h"

#define DUMP_TRIES 16
#define DUMP_SIZE  32768 /* the largest netlink dump message */

static unsigned prefix_of(const struct glbp_addr *addr, const struct sockaddr *mask)
{
    struct glbp_addr bits;
    unsigned prefix = 0;
    /* A point-to-point address may come without a mask: a subnet of one. */
    if (mask == NULL || !glbp_addr_from_sockaddr(mask, &bits))
        return 128;
    if (glbp_addr_is_v4(addr))
        memset(bits.ip, 0xff, 12);
    while (prefix < 128 && (bits.ip[prefix / 8] & (0x80 >> prefix % 8)) != 0)
        prefix++;
    return prefix;
}

static void fill(struct glbp_iface *item, const struct ifaddrs *ifa)
{
    const unsigned up = IFF_UP | IFF_RUNNING; /* set up, and a carrier: a pulled cable is down */
    memset(item, 0, sizeof(*item));
    strncpy(item->name, ifa->ifa_name, sizeof(item->name) - 1);
    item->index = if_nametoindex(ifa->ifa_name);
    item->up = (ifa->ifa_flags & up) == up;
    item->loopback = (ifa->ifa_flags & IFF_LOOPBACK) != 0;
    item->has_addr = ifa->ifa_addr != NULL && glbp_addr_from_sockaddr(ifa->ifa_addr, &item->addr);
    if (item->has_addr)
        item->prefix = prefix_of(&item->addr, ifa->ifa_netmask);
}

static enum glbp_iface_grade grade_of(const struct glbp_iface *item, unsigned flags)
{
    bool v4 = glbp_addr_is_v4(&item->addr);
    if (!v4 && (flags & (IFA_F_TEMPORARY | IFA_F_TENTATIVE | IFA_F_DADFAILED)) != 0)
        return GLBP_GRADE_UNUSABLE;
    if (glbp_addr_needs_scope(&item->addr) ||
        (v4 && item->addr.ip[12] == 169 && item->addr.ip[13] == 254))
        return GLBP_GRADE_LINK_LOCAL;
    if ((flags & (IFA_F_SECONDARY | IFA_F_DEPRECATED)) != 0 ||
        (item->prefix == 128 && (flags & IFA_F_PERMANENT) != 0))
        return GLBP_GRADE_FLOATING;
    return (flags & IFA_F_NODAD) != 0 ? GLBP_GRADE_NO_DAD : GLBP_GRADE_STABLE;
}

/* On a point-to-point link IFA_ADDRESS is the other end, and IFA_LOCAL this one. */
static int on_attribute(const struct nlattr *attribute, void *data)
{
    const struct nlattr **local = data;
    uint16_t type = mnl_attr_get_type(attribute);
    if (type == IFA_LOCAL || (type == IFA_ADDRESS && *local == NULL))
        *local = attribute;
    return MNL_CB_OK;
}

static int on_address(const struct nlmsghdr *message, void *data)
{
    struct glbp_ifaces *ifaces = data;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    const struct nlattr *local = NULL;
    (void)mnl_attr_parse(message, sizeof(*header), on_attribute, &local);
    struct glbp_addr addr = {.ip = {[10] = 0xff, [11] = 0xff}};
    size_t len = header->ifa_family == AF_INET ? 4 : sizeof(addr.ip);
    if (local == NULL || mnl_attr_get_payload_len(local) != len)
        return MNL_CB_OK;
    memcpy(addr.ip + sizeof(addr.ip) - len, mnl_attr_get_payload(local), len);
    for (size_t i = 0; i < ifaces->n; i++) {
        struct glbp_iface *item = &ifaces->items[i];
        if (item->index == header->ifa_index && glbp_addr_cmp(&item->addr, &addr) == 0)
            item->grade = grade_of(item, header->ifa_flags);
    }
    return MNL_CB_OK;
}

/* getifaddrs() omits the flags of addresses. Returns 0 or UV_E*. */
static int read_grades(struct glbp_ifaces *ifaces)
{
    struct mnl_socket *netlink = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (netlink == NULL)
        return uv_translate_sys_error(errno);
    _Alignas(struct nlmsghdr) char buffer[DUMP_SIZE];
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
    request->nlmsg_type = RTM_GETADDR;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    (void)mnl_nlmsg_put_extra_header(request, sizeof(struct ifaddrmsg));
    ssize_t progress = mnl_socket_sendto(netlink, request, request->nlmsg_len);
    while (progress > 0) {
        progress = mnl_socket_recvfrom(netlink, buffer, sizeof(buffer));
        if (progress > 0)
            progress = mnl_cb_run(buffer, (size_t)progress, 0, 0, on_address, ifaces);
    }
    int result = progress < 0 ? uv_translate_sys_error(errno) : 0;
    (void)mnl_socket_close(netlink);
    return result;
}

int glbp_ifaces_read(struct glbp_ifaces *ifaces)
{
    struct ifaddrs *list;
    size_t n = 0;
    if (getifaddrs(&list) != 0)
        return uv_translate_sys_error(errno);
    for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next)
        n++;
    struct glbp_iface *items = calloc(n + 1, sizeof(*items));
    if (items == NULL) {
        freeifaddrs(list);
        return UV_ENOMEM;
    }
    n = 0;
    for (const struct ifaddrs *ifa = list; ifa != NULL; ifa = ifa->ifa_next)
        fill(&items[n++], ifa);
    freeifaddrs(list);
    int result = UV_EINTR; /* the addresses changed during the dump */
    for (int i = 0; i < DUMP_TRIES && result == UV_EINTR; i++)
        result = read_grades(&(struct glbp_ifaces){.n = n, .items = items});
    if (result != 0) {
        free(items);
        return result;
    }
    free(ifaces->items);
    ifaces->items = items;
    ifaces->n = n;
    return 0;
}

void glbp_ifaces_fini(struct glbp_ifaces *ifaces)
{
    free(ifaces->items);
    ifaces->items = NULL;
    ifaces->n = 0;
}

const struct glbp_iface *glbp_ifaces_find(const struct glbp_ifaces *ifaces,
                                          const struct glbp_addr *addr)
{
    const struct glbp_iface *loopback = NULL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        /* Two links may have one link-local address. */
        if (item->has_addr && glbp_addr_cmp(&item->addr, addr) == 0 &&
            (addr->scope == 0 || addr->scope == item->index))
            return item;
        /* 127.0.0.2 is listed nowhere, and still local. */
        if (item->loopback && glbp_iface_covers(item, addr))
            loopback = item;
    }
    return loopback;
}

const struct glbp_iface *glbp_ifaces_named(const struct glbp_ifaces *ifaces, const char *name,
                                           bool v4)
{
    const struct glbp_iface *first = NULL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        if (strcmp(item->name, name) != 0)
            continue;
        if (item->has_addr && glbp_addr_is_v4(&item->addr) == v4)
            return item;
        if (first == NULL)
            first = item;
    }
    return first;
}

const struct glbp_iface *glbp_ifaces_best(const struct glbp_ifaces *ifaces, const char *name,
                                          bool v4)
{
    const struct glbp_iface *best = NULL;
    enum glbp_iface_grade to_beat = name != NULL ? GLBP_GRADE_UNUSABLE : GLBP_GRADE_LINK_LOCAL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        bool wanted =
            name != NULL ? strcmp(item->name, name) == 0 : !glbp_addr_is_loopback(&item->addr);
        if (wanted && item->up && item->grade > to_beat && glbp_addr_is_v4(&item->addr) == v4) {
            best = item;
            to_beat = item->grade;
        }
    }
    return best;
}

const struct glbp_iface *glbp_ifaces_stable(const struct glbp_ifaces *ifaces,
                                            const struct glbp_iface *entry)
{
    const struct glbp_iface *best = entry;
    for (size_t i = 0; i < ifaces->n && !entry->loopback; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        bool same_subnet = entry->prefix == 128
                               ? glbp_addr_is_v4(&item->addr) == glbp_addr_is_v4(&entry->addr)
                               : glbp_iface_covers(entry, &item->addr);
        if (item->index == entry->index && item->grade > best->grade && same_subnet)
            best = item;
    }
    return best->grade != GLBP_GRADE_UNUSABLE ? best : NULL;
}

bool glbp_iface_covers(const struct glbp_iface *iface, const struct glbp_addr *addr)
{
    return iface->has_addr && glbp_addr_within(addr, &iface->addr, iface->prefix);
}
