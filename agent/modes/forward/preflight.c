#include "agent/modes/forward/preflight.h"

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <poll.h>
#include <string.h>
#include <sys/syscall.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/log.h"
#include "agent/modes/forward/netlink.h"
#include "agent/modes/forward/ownership.h"

#define PROBES         3
#define PROBE_GAP_MS   100
#define FEW_ADDRESSES  4  /* their holder can respond to probes and stay within its ARP budget */
#define PROBE_ATTEMPTS 40 /* a new interface needs about 2 s before it can send IPv6 */

struct survey {
    const struct glbp_host *host;
    bool pending[GLBP_GROUPS_MAX * GLBP_ADDRESSES_MAX]; /* to be probed */
    bool claimed[GLBP_GROUPS_MAX * GLBP_ADDRESSES_MAX]; /* by a forwarder; needs no more probes */
    bool conflict;
    glbp_link_packet_fn *on_claim;
    void *ctx;
};

bool glbp_preflight_has_capability(unsigned capability)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    return syscall(SYS_capget, &header, sets) == 0 &&
           (sets[capability / 32].effective & (1U << capability % 32)) != 0;
}

static bool require(unsigned capability, const char *name)
{
    if (glbp_preflight_has_capability(capability))
        return true;
    glbp_log(LOG_ERR, "FORWARD",
             "missing capability %s; run this as root, or use glbpd-forward.service", name);
    return false;
}

/* Checks that the capabilities apply to this network, by opening a packet socket. Capabilities
 * count only in the network namespaces that their user namespace owns. */
static bool controls_network(void)
{
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool refused = fd < 0 && errno == EPERM;
    if (fd >= 0)
        close(fd);
    if (refused)
        glbp_log(LOG_ERR, "FORWARD",
                 "CAP_NET_ADMIN and CAP_NET_RAW do not apply to this network, as in a rootless "
                 "container on its host's network; run the forwarder on the host, or in a "
                 "container without a user namespace");
    return !refused;
}

bool glbp_preflight_privileges(void)
{
    bool admin = require(CAP_NET_ADMIN, "CAP_NET_ADMIN");
    return require(CAP_NET_RAW, "CAP_NET_RAW") && admin && controls_network();
}

/* Detects a user namespace by its uid_map: only the initial one maps all 4294967295 user IDs. */
void glbp_preflight_explain_container(void)
{
    char map[64] = "";
    int fd = open("/proc/self/uid_map", O_RDONLY | O_CLOEXEC);
    bool mapped =
        fd >= 0 && read(fd, map, sizeof(map) - 1) > 0 && strstr(map, "4294967295") == NULL;
    if (fd >= 0)
        close(fd);
    if (mapped)
        glbp_log(LOG_ERR, "FORWARD",
                 "this is an unprivileged container: relaying needs nftables rules that change the "
                 "TTL, which recent kernels forbid in a user namespace; run the forwarder in a "
                 "privileged container or a virtual machine");
}

static bool open_link(struct glbp_interface *link, const struct glbp_addr *own)
{
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(own, text);
    int result = glbp_link_open(link, own);
    if (result == -ENODEV || result == -EMEDIUMTYPE)
        glbp_log(LOG_ERR, "FORWARD",
                 "the agent's address %s is not on an Ethernet interface; set transport.advertise "
                 "to this host's address in the subnet of the virtual addresses",
                 text);
    else if (result != 0)
        glbp_log(LOG_ERR, "FORWARD", "cannot find the interface of %s: %s", text,
                 strerror(-result));
    return result == 0;
}

/* This host's address of one IP version on an interface, or a placeholder if it has none. */
static void address_on(const char *interface, bool v4, char ret[GLBP_ADDR_TEXT_SIZE])
{
    (void)snprintf(ret, GLBP_ADDR_TEXT_SIZE, "ADDRESS");
    struct ifaddrs *list;
    if (getifaddrs(&list) != 0)
        return;
    for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
        struct glbp_addr addr;
        if (strcmp(at->ifa_name, interface) == 0 && at->ifa_addr != NULL &&
            glbp_addr_from_sockaddr(at->ifa_addr, &addr) && glbp_addr_is_v4(&addr) == v4) {
            glbp_addr_text(&addr, ret);
            break;
        }
    }
    freeifaddrs(list);
}

static void explain_other_link(int level, const struct glbp_interface *link, const char *other,
                               const char *text)
{
    char own[GLBP_ADDR_TEXT_SIZE];
    address_on(other, glbp_addr_is_v4(&link->own), own);
    glbp_log(level, "FORWARD",
             "%s is on the link of %s, but the agent uses %s; set transport.advertise to %s, do "
             "likewise on the other hosts, use those addresses in any transport.listen and "
             "transport.peers, and restart glbpd",
             text, other, link->name, own);
}

static void explain_off_link(const struct glbp_interface *link, const struct glbp_addr *addr,
                             const char *text)
{
    char other[IF_NAMESIZE];
    if (if_indextoname(glbp_netlink_link_of(addr), other) == NULL) {
        glbp_log(LOG_ERR, "FORWARD",
                 "%s is not a host address on the link of %s, the agent's interface; choose an "
                 "unused address in its subnet, or if the router delivers it on that link, add "
                 "this route on every host: ip route add %s dev %s",
                 text, link->name, text, link->name);
        return;
    }
    explain_other_link(LOG_ERR, link, other, text);
}

/* An address in service prevents a restart only if the agent has since moved away from its link. A
 * host that already runs like that may have both cards on one switch, so it only gets a warning:
 * its next boot is refused.
 *
 * A refusal leaves the routes, so the host stays in the ring, and connections that are relayed to
 * the agent's new address fail. Removing the routes would reset open connections, and if all hosts
 * got the same edit, it would stop a site that the router's ARP cache still keeps working. */
static bool check_address_in_service(const struct glbp_host *host, const struct glbp_addr *addr,
                                     const char *text)
{
    char other[IF_NAMESIZE];
    if (if_indextoname(glbp_netlink_better_link(addr, host->link.index), other) == NULL)
        return true;
    bool moved = glbp_host_has_moved(host);
    explain_other_link(moved ? LOG_ERR : LOG_WARNING, &host->link, other, text);
    if (moved)
        glbp_log(LOG_ERR, "FORWARD",
                 "until then, connections to %s may fail; to leave them to the other hosts, stop "
                 "glbpd-forward and run glbpctl forward --cleanup",
                 text);
    return !moved;
}

static bool check_address(struct glbp_host *host, const struct glbp_addr *addr,
                          enum glbp_route_kind route)
{
    struct glbp_interface *link = &host->link;
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, text);
    int result = glbp_link_watch(link, addr);
    if (result != 0)
        glbp_log(LOG_ERR, "FORWARD", "cannot listen for %s on %s: %s", text, link->name,
                 strerror(-result));
    else if (glbp_addr_is_v4(addr) && !glbp_addr_is_v4(&link->own))
        glbp_log(LOG_ERR, "FORWARD",
                 "%s is an IPv4 address, but the agent uses IPv6; switch transport to IPv4", text);
    else if (route == GLBP_ROUTE_LOCAL)
        glbp_log(LOG_ERR, "FORWARD",
                 "%s is already assigned to this host; remove it from its interface, or choose an "
                 "unused address",
                 text);
    else if (route == GLBP_ROUTE_VIRTUAL)
        return check_address_in_service(host, addr, text);
    else if (route != GLBP_ROUTE_ON_LINK)
        explain_off_link(link, addr, text);
    else
        return true;
    return false;
}

static void on_packet(void *ctx, const struct glbp_packet *packet)
{
    struct survey *survey = ctx;
    if (packet->kind != GLBP_PACKET_CLAIM)
        return;

    if (packet->reason != GLBP_HOLD_FOREIGN) {
        for (size_t i = 0; i < survey->host->addresses_n; i++)
            survey->claimed[i] |= glbp_addr_cmp(&survey->host->addresses[i], &packet->addr) == 0;
        survey->on_claim(survey->ctx, packet);
        return;
    }

    for (size_t i = 0; i < survey->host->addresses_n; i++) {
        if (!survey->pending[i] || glbp_addr_cmp(&survey->host->addresses[i], &packet->addr) != 0)
            continue;
        char text[GLBP_ADDR_TEXT_SIZE], mac[GLBP_MAC_TEXT_SIZE];
        glbp_addr_text(&packet->addr, text);
        glbp_packet_sender_text(packet, mac);
        glbp_log(LOG_ERR, "FORWARD",
                 "%s is in use by another machine (%s); release it there, or choose an unused "
                 "address",
                 text, mac);
        survey->pending[i] = false;
        survey->conflict = true;
    }
}

static void listen_for(struct glbp_interface *link, struct survey *survey, int duration_ms)
{
    (void)poll(NULL, 0, duration_ms);
    (void)glbp_link_receive(link, on_packet, survey);
}

/* One round. ARP probes are spaced out for switches that limit their rate (rule V4). */
static int send_probes(struct glbp_interface *link, struct survey *survey)
{
    const struct glbp_host *host = survey->host;
    int result = link->up ? 0 : -ENETDOWN;
    bool sent_arp = false;
    for (size_t i = 0; i < host->addresses_n && result == 0; i++) {
        struct glbp_packet probe = {
            .kind = GLBP_PACKET_PROBE, .addr = host->addresses[i], .reason = GLBP_HOLD_UNKNOWN};
        if (!survey->pending[i] || survey->claimed[i])
            continue;
        if (sent_arp && glbp_addr_is_v4(&probe.addr))
            listen_for(link, survey, PROBE_GAP_MS);
        sent_arp |= glbp_addr_is_v4(&probe.addr);
        result = glbp_link_send(link, probe);
    }
    return result;
}

static bool are_unused(struct glbp_interface *link, struct survey *survey)
{
    size_t v4_n = 0;
    for (size_t i = 0; i < survey->host->addresses_n; i++)
        v4_n += survey->pending[i] && glbp_addr_is_v4(&survey->host->addresses[i]);
    if (v4_n > FEW_ADDRESSES) /* the holders' announcements make most probes unnecessary */
        listen_for(link, survey, GLBP_ANNOUNCE_MS);
    int result = 0;
    for (int attempt = 0, sent = 0; attempt < PROBE_ATTEMPTS && sent < PROBES; attempt++) {
        (void)glbp_link_refresh(link);
        result = send_probes(link, survey);
        sent += result == 0;
        listen_for(link, survey, PROBE_GAP_MS);
    }
    if (result != 0)
        glbp_log(LOG_ERR, "FORWARD", "cannot check on %s whether the addresses are unused: %s",
                 link->name, strerror(-result));
    return result == 0 && !survey->conflict;
}

bool glbp_preflight_network(struct glbp_host *host, const struct glbp_addr *own,
                            glbp_link_packet_fn *on_claim, void *ctx)
{
    if (!open_link(&host->link, own))
        return false;
    struct survey survey = {.host = host, .on_claim = on_claim, .ctx = ctx};
    bool ok = true, any_new = false;
    for (size_t i = 0; i < host->addresses_n; i++) {
        enum glbp_route_kind route = glbp_netlink_lookup(&host->addresses[i], host->link.index);
        ok &= check_address(host, &host->addresses[i], route);
        /* Probes for an address that is already in service would delay or prevent a restart. */
        survey.pending[i] = route != GLBP_ROUTE_VIRTUAL;
        any_new |= survey.pending[i];
    }
    return ok && (!any_new || are_unused(&host->link, &survey));
}
