/* Reads the interfaces and their addresses from the kernel, with one rtnetlink dump for each.
 * getifaddrs() will not do: it omits the flags and the interface index of an address. */
#include "agent/base/ifaces.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "agent/base/addr.h"

#define DUMP_TRIES 16
#define DUMP_SIZE  32768 /* the largest netlink dump message */

/* Docker names the bridge of each further network by its ID, as in br-3fa85f64b717. */
#define DOCKER_PREFIX "br-"
#define DOCKER_ID_LEN 12

struct ifaces_reader {
    struct glbp_ifaces list;
    size_t capacity;
    size_t links_n; /* the list begins with this many links, sorted by index */
};

static int append(struct ifaces_reader *reader, const struct glbp_iface *item)
{
    if (reader->list.n == reader->capacity) {
        size_t capacity = 2 * reader->capacity + 16;
        struct glbp_iface *items = realloc(reader->list.items, capacity * sizeof(*items));
        if (items == NULL) {
            errno = ENOMEM;
            return MNL_CB_ERROR;
        }
        reader->list.items = items;
        reader->capacity = capacity;
    }
    reader->list.items[reader->list.n++] = *item;
    return MNL_CB_OK;
}

static int by_index(const void *a, const void *b)
{
    unsigned left = ((const struct glbp_iface *)a)->index;
    unsigned right = ((const struct glbp_iface *)b)->index;
    return (left > right) - (left < right);
}

static void copy_name(struct glbp_iface *item, const struct nlattr *name)
{
    snprintf(item->name, sizeof(item->name), "%.*s", mnl_attr_get_payload_len(name),
             mnl_attr_get_str(name));
}

static int on_link_attribute(const struct nlattr *attribute, void *item)
{
    if (mnl_attr_get_type(attribute) != IFLA_IFNAME)
        return MNL_CB_OK;
    copy_name(item, attribute);
    return MNL_CB_STOP;
}

static bool begins_with(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* Knows the runtimes' default names. The link's type would not do: a LAN may be on a bridge too. */
static bool is_guest_bridge(const char *name)
{
    static const char *const prefixes[] = {"docker", "podman", "nerdctl", "cni",
                                           "lxcbr",  "lxdbr",  "incusbr", "virbr"};
    for (size_t i = 0; i < countof(prefixes); i++)
        if (begins_with(name, prefixes[i]))
            return true;
    return begins_with(name, DOCKER_PREFIX) &&
           strspn(name + strlen(DOCKER_PREFIX), "0123456789abcdef") == DOCKER_ID_LEN;
}

static int on_link(const struct nlmsghdr *message, void *reader)
{
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    const unsigned up = IFF_UP | IFF_RUNNING;
    struct glbp_iface item = {
        .index = (unsigned)header->ifi_index,
        .up = (header->ifi_flags & up) == up,
        .loopback = (header->ifi_flags & IFF_LOOPBACK) != 0,
        .tunnel = (header->ifi_flags & (IFF_POINTOPOINT | IFF_NOARP)) != 0,
    };
    (void)mnl_attr_parse(message, sizeof(*header), on_link_attribute, &item);
    item.guest_bridge = is_guest_bridge(item.name);
    return append(reader, &item);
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

static int on_address_attribute(const struct nlattr *attribute, void *data)
{
    struct glbp_iface *item = data;
    uint16_t type = mnl_attr_get_type(attribute);
    size_t len = mnl_attr_get_payload_len(attribute);
    if (type == IFA_LABEL)
        copy_name(item, attribute);
    /* On a point-to-point link IFA_ADDRESS is the other end, and IFA_LOCAL this one. */
    bool local = type == IFA_LOCAL || (type == IFA_ADDRESS && !item->has_addr);
    if (local && (len == 4 || len == sizeof(item->addr.ip))) {
        item->addr = (struct glbp_addr){.ip = {[10] = 0xff, [11] = 0xff}};
        memcpy(item->addr.ip + sizeof(item->addr.ip) - len, mnl_attr_get_payload(attribute), len);
        item->has_addr = true;
    }
    return MNL_CB_OK;
}

static int on_address(const struct nlmsghdr *message, void *data)
{
    struct ifaces_reader *reader = data;
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    struct glbp_iface item = {.index = header->ifa_index};
    const struct glbp_iface *link =
        bsearch(&item, reader->list.items, reader->links_n, sizeof(item), by_index);
    /* A link that was created between the two dumps appears in the next read. */
    if (link == NULL || (header->ifa_family != AF_INET && header->ifa_family != AF_INET6))
        return MNL_CB_OK;
    item = *link;
    (void)mnl_attr_parse(message, sizeof(*header), on_address_attribute, &item);
    if (!item.has_addr)
        return MNL_CB_OK;
    item.addr.scope = glbp_addr_needs_scope(&item.addr) ? item.index : 0;
    item.prefix = header->ifa_prefixlen + (header->ifa_family == AF_INET ? 96U : 0U);
    item.grade = grade_of(&item, header->ifa_flags);
    return append(reader, &item);
}

/* Passes each object of a dump to `callback`. Returns 0, UV_EINTR if the objects changed during the
 * dump, or another UV_E*. */
static int dump(uint16_t type, size_t header_size, mnl_cb_t callback, struct ifaces_reader *reader)
{
    struct mnl_socket *netlink = mnl_socket_open2(NETLINK_ROUTE, SOCK_CLOEXEC);
    if (netlink == NULL)
        return uv_translate_sys_error(errno);
    alignas(struct nlmsghdr) char buffer[DUMP_SIZE];
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
    request->nlmsg_type = type;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    (void)mnl_nlmsg_put_extra_header(request, header_size);
    if (type == RTM_GETLINK)
        mnl_attr_put_u32(request, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
    ssize_t progress = mnl_socket_sendto(netlink, request, request->nlmsg_len);
    while (progress > 0) {
        progress = mnl_socket_recvfrom(netlink, buffer, sizeof(buffer));
        if (progress > 0)
            progress = mnl_cb_run(buffer, (size_t)progress, 0, 0, callback, reader);
    }
    int result = progress < 0 ? uv_translate_sys_error(errno) : 0;
    (void)mnl_socket_close(netlink);
    return result;
}

static int read_once(struct ifaces_reader *reader)
{
    reader->list.n = 0;
    int result = dump(RTM_GETLINK, sizeof(struct ifinfomsg), on_link, reader);
    if (result != 0 || reader->list.items == NULL)
        return result;
    reader->links_n = reader->list.n;
    qsort(reader->list.items, reader->links_n, sizeof(*reader->list.items), by_index);
    return dump(RTM_GETADDR, sizeof(struct ifaddrmsg), on_address, reader);
}

int glbp_ifaces_read(struct glbp_ifaces *ifaces)
{
    struct ifaces_reader reader = {.capacity = 0};
    int result = UV_EINTR;
    for (int i = 0; i < DUMP_TRIES && result == UV_EINTR; i++)
        result = read_once(&reader);
    if (result != 0) {
        free(reader.list.items);
        return result;
    }
    free(ifaces->items);
    *ifaces = reader.list;
    return 0;
}
